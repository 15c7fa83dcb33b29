namespace Reference.Hosting;

/// <summary>The inbox of an event loop. Many threads can add items, and the loop takes all waiting items at
/// once.</summary>
/// <remarks>By default, a waiting loop continues on the thread that wakes it. An idle loop therefore responds without a
/// thread switch. A thread with several items should add all of them before it wakes the loop.</remarks>
/// <param name="capacity">The number of items that may wait. If the queue is full, <see cref="PostAsync"/> waits for
/// room.</param>
/// <param name="runsInline">Whether the loop continues on the thread that wakes it. Use false for a loop with long
/// steps, which would block that thread.</param>
public sealed class MessageQueue<T>(int capacity, bool runsInline = true)
{
    private readonly object _gate = new();
    private List<T> _waiting = [];
    private List<T> _taken = [];
    private TaskCompletionSource? _taker;
    private TaskCompletionSource? _room;
    private bool _closed;

    /// <summary>The number of waiting items.</summary>
    public int Count
    {
        get
        {
            lock (_gate) return _waiting.Count;
        }
    }

    /// <summary>Adds an item to the queue, but doesn't wake the event loop. If the queue is closed, drops the item and
    /// returns false.</summary>
    public bool Add(T item)
    {
        lock (_gate)
        {
            if (!_closed) _waiting.Add(item);
            return !_closed;
        }
    }

    /// <summary>Wakes the event loop that is waiting on this queue, unless the queue is empty.</summary>
    public void Wake()
    {
        TaskCompletionSource? taker;
        lock (_gate)
        {
            if (_taker is null || _waiting.Count == 0) return;
            (taker, _taker) = (_taker, null);
        }
        taker.SetResult();
    }

    /// <summary>Adds an item even if the queue is full, and wakes the event loop that reads the queue. Use this method
    /// for the server's own events, such as alarms.</summary>
    /// <returns>False if the queue is closed, so that the loop never gets the item.</returns>
    public bool Post(T item)
    {
        var isAdded = Add(item);
        Wake();
        return isAdded;
    }

    /// <summary>Waits until the queue isn't full. Call this method before you add an item that comes from outside, such
    /// as a client's request.</summary>
    /// <remarks>This method reserves no room, so concurrent callers can together exceed the capacity a
    /// little.</remarks>
    public ValueTask WaitForRoomAsync()
    {
        lock (_gate)
        {
            if (_waiting.Count < capacity || _closed) return ValueTask.CompletedTask;
            _room ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return new(_room.Task);
        }
    }

    /// <summary>Waits until the queue has room, adds an item, and wakes the event loop that reads the queue.</summary>
    public async ValueTask PostAsync(T item)
    {
        await WaitForRoomAsync().ConfigureAwait(false);
        Post(item);
    }

    /// <summary>Waits until the queue has items, and removes and returns all of them. Returns null if the queue is
    /// closed and empty.</summary>
    /// <remarks>The returned list is valid until the next call.</remarks>
    public async ValueTask<List<T>?> DrainAsync()
    {
        while (true)
        {
            TaskCompletionSource? room;
            Task wait;
            lock (_gate)
            {
                _taken.Clear();
                if (_waiting.Count == 0 && _closed) return null;
                if (_waiting.Count > 0) (_taken, _waiting) = (_waiting, _taken);
                else _taker =
                    new(runsInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);
                wait = _taker?.Task ?? Task.CompletedTask;
                (room, _room) = (_room, null);
            }

            room?.SetResult();
            if (_taken.Count > 0) return _taken;
            await wait.ConfigureAwait(false);
        }
    }

    /// <summary>Closes the queue. New items are dropped, but items that are already queued are still
    /// delivered.</summary>
    public void Close() => Close([]);

    /// <summary>Adds one last item to the queue and closes the queue, in one atomic step. No other item can follow, so
    /// the code that handles the last item can safely dispose the event loop's resources.</summary>
    public void Close(T last) => Close([last]);

    private void Close(ReadOnlySpan<T> last)
    {
        TaskCompletionSource? taker, room;
        lock (_gate)
        {
            if (!_closed) _waiting.AddRange(last);
            _closed = true;
            (taker, _taker) = (_taker, null);
            (room, _room) = (_room, null);
        }
        room?.SetResult();
        taker?.SetResult();
    }
}
