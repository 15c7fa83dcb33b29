namespace Reference.Testing.Machines;

/// <summary>Holds back whatever awaits it while it is closed. It starts open.</summary>
internal sealed class Gate
{
    private TaskCompletionSource? _closed;

    public bool IsOpen => Volatile.Read(ref _closed) is null;

    public Task Opened => Volatile.Read(ref _closed)?.Task ?? Task.CompletedTask;

    public void Close() =>
        Interlocked.CompareExchange(ref _closed, new(TaskCreationOptions.RunContinuationsAsynchronously), null);

    public void Open() => Interlocked.Exchange(ref _closed, null)?.SetResult();
}
