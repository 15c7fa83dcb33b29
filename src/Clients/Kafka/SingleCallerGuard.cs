namespace Reference.Clients.Kafka;

/// <summary>Prevents concurrent calls to a consumer by refusing the second call. Two concurrent calls could return the
/// same records twice.</summary>
/// <param name="what">The name of the object, for the error message.</param>
internal sealed class SingleCallerGuard(string what)
{
    private int _running;

    /// <summary>Marks a consumer as busy, so that any concurrent call to the consumer fails. Dispose the result to mark
    /// the consumer as free again.</summary>
    /// <exception cref="InvalidOperationException">Another call is running.</exception>
    public Scope Enter() => Interlocked.Exchange(ref _running, 1) == 0
        ? new(this)
        : throw new InvalidOperationException($"{what} allows only one call at a time. Wait until the first has ended");

    /// <summary>A running call.</summary>
    public readonly struct Scope(SingleCallerGuard guard) : IDisposable
    {
        /// <inheritdoc/>
        public void Dispose() => Volatile.Write(ref guard._running, 0);
    }
}
