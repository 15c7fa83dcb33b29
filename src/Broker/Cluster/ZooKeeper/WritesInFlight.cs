namespace Reference.Broker.Cluster;

/// <summary>Tracks the changes of ISRs and of settings that this broker is writing to ZooKeeper.</summary>
internal sealed class WritesInFlight
{
    private readonly Queue<Task> _writes = [];

    /// <summary>Notes that a ZooKeeper write is in flight. The caller must dispose the returned object when the write
    /// has succeeded or failed.</summary>
    public IDisposable Begin()
    {
        var write = new Write();
        lock (_writes)
        {
            while (_writes.TryPeek(out var oldest) && oldest.IsCompleted) _writes.Dequeue();
            _writes.Enqueue(write.Task);
        }
        return write;
    }

    /// <summary>Waits for the end of all writes that have begun so far.</summary>
    public Task WaitForAllAsync()
    {
        lock (_writes) return Task.WhenAll([.. _writes]);
    }

    private sealed class Write() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public void Dispose() => TrySetResult();
    }
}
