namespace Reference.Broker.Connections;

/// <summary>Limits the number and the total size of the unfinished requests of one connection. At the limit, the broker
/// stops reading from the connection.</summary>
public sealed class RequestBudget(int requests, long bytes)
{
    private readonly object _gate = new();
    private int _requests;
    private long _bytes;
    private TaskCompletionSource? _room;

    /// <summary>Whether the connection has no unfinished requests.</summary>
    public bool IsUnused
    {
        get
        {
            lock (_gate) return _requests == 0;
        }
    }

    /// <summary>Waits until the connection has room for another request. Both the number and the total size of its
    /// unfinished requests are limited.</summary>
    public ValueTask WaitForRoomAsync()
    {
        lock (_gate)
        {
            if (_requests < requests && _bytes < bytes) return ValueTask.CompletedTask;
            _room = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return new(_room.Task);
        }
    }

    /// <summary>Counts a new request and its size in bytes towards the connection's limits.</summary>
    public void Take(int size)
    {
        lock (_gate)
        {
            _requests++;
            _bytes += size;
        }
    }

    /// <summary>Notes that a request of the given size has finished, so that it no longer counts towards the
    /// connection's limits.</summary>
    public void Release(int size)
    {
        TaskCompletionSource? room = null;
        lock (_gate)
        {
            _requests--;
            _bytes -= size;
            if (_requests < requests && _bytes < bytes) (room, _room) = (_room, null);
        }
        room?.SetResult();
    }
}
