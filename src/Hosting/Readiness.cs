using System.Threading.Tasks.Sources;

namespace Reference.Hosting;

/// <summary>Whether it is worth trying to read from a socket, or to write to it. One caller at a time may wait.
/// </summary>
internal sealed class Readiness : IValueTaskSource
{
    private readonly object _gate = new();
    private ManualResetValueTaskSourceCore<bool> _waiter;
    private bool _isReady, _staysReady, _isAwaited;

    /// <summary>Waits until the socket is ready, and uses that up.</summary>
    public ValueTask TakeAsync()
    {
        lock (_gate)
        {
            _isAwaited = !(_isReady || _staysReady);
            _isReady = false;
            if (!_isAwaited) return ValueTask.CompletedTask;
            _waiter.Reset();
            return new(this, _waiter.Version);
        }
    }

    /// <param name="inline">Whether a waiting caller continues on this thread.</param>
    /// <param name="forGood">Whether the connection has ended, so that no further event will come.</param>
    public void Set(bool inline, bool forGood = false)
    {
        lock (_gate)
        {
            _staysReady |= forGood;
            _isReady = !_isAwaited;
            if (_isReady) return;
            _isAwaited = false;
        }
        _waiter.RunContinuationsAsynchronously = !inline;
        _waiter.SetResult(true);
    }

    void IValueTaskSource.GetResult(short token) => _waiter.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _waiter.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token,
        ValueTaskSourceOnCompletedFlags flags) => _waiter.OnCompleted(continuation, state, token, flags);
}
