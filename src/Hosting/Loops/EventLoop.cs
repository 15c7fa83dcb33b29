namespace Reference.Hosting;

/// <summary>Handles the items of a queue one after another. After each batch of items, the loop calls a flush function,
/// for example to send all new messages together.</summary>
/// <remarks>The state that the items change belongs to the loop. A class with such state calls
/// <see cref="AssertInside"/> before it uses the state. Other threads give the loop an item, or read an immutable
/// snapshot that the loop has published.</remarks>
/// <param name="name">The name of the loop, for error messages.</param>
/// <param name="capacity">The number of items that may wait. If the inbox is full,
/// <see cref="MessageQueue{T}.PostAsync"/> waits for room.</param>
/// <param name="handle">Handles one item.</param>
/// <param name="flush">Runs after each batch, for example to send the batch's messages in one write.</param>
/// <param name="runsInline">Whether an idle loop handles an item on the thread that posted it.</param>
public sealed class EventLoop<T>(string name, int capacity, Action<T> handle, Action flush, bool runsInline = true)
{
    /// <summary>The event loop's input queue. Posted items wait here until the event loop handles them.</summary>
    public MessageQueue<T> Inbox { get; } = new(capacity, runsInline);

    /// <summary>An object with which other classes can check that their code runs on this event loop.</summary>
    public LoopScope Scope { get; } = new(name);

    /// <summary>How many items that arrive during a batch are still handled on its thread. If all items are brief, a
    /// few of them cost less than a thread switch.</summary>
    internal int ExtraItems { get; init; }

    /// <inheritdoc cref="LoopScope.AssertInside"/>
    public void AssertInside() => Scope.AssertInside();

    /// <summary>Handles items until the inbox is closed and empty. If handling an item throws an exception, the loop
    /// ends with this exception.</summary>
    public async Task RunAsync()
    {
        var extra = 0;
        while (await Inbox.DrainAsync().ConfigureAwait(false) is { } batch)
        {
            Handle(batch);

            // The thread that posted the item has run this batch, so an idle loop responds without a thread switch.
            // If more items wait, the loop continues on another thread and returns this one.
            var waiting = Inbox.Count;
            if (waiting > 0 && (extra += waiting) <= ExtraItems) continue;
            extra = 0;
            if (waiting > 0) await Task.Yield();
        }
    }

    private void Handle(List<T> batch)
    {
        using var inside = Scope.Enter();
        foreach (var item in batch)
        {
            LoopBudget.Renew();
            handle(item);
        }
        LoopBudget.Renew();
        flush();
    }
}

/// <summary>Lets a class check that its methods are called from inside a certain event loop. Only code inside the loop
/// is allowed to use the loop's state.</summary>
/// <param name="loop">The name of the loop, for error messages.</param>
public sealed class LoopScope(string loop)
{
    // An idle loop borrows the thread that posts an item, and this thread may be in the middle of another loop's item.
    // So each thread remembers only the innermost loop.
    [ThreadStatic]
    private static LoopScope? _innermost;

    internal static bool IsInsideAny => _innermost is not null;

    internal bool IsInsideAnother => _innermost is { } innermost && innermost != this;

    /// <summary>Marks the current thread as running inside the event loop until the returned object is disposed. The
    /// caller must dispose the object on the same thread.</summary>
    public Section Enter()
    {
        var outer = _innermost;
        _innermost = this;
        return new(outer);
    }

    /// <summary>Throws an exception if the calling code doesn't run on the event loop.</summary>
    /// <exception cref="InvalidOperationException">The calling code doesn't run inside the loop.</exception>
    public void AssertInside()
    {
        if (_innermost != this) Refuse();
    }

    private void Refuse() => throw new InvalidOperationException(
        $"only the loop of {loop} may do this. Other code must give the loop an item, or read a published snapshot");

    /// <summary>Marks the current thread as running inside an event loop, until this object is disposed.</summary>
    /// <param name="outer">The loop to which this thread returns afterwards, or null.</param>
    public readonly struct Section(LoopScope? outer) : IDisposable
    {
        /// <inheritdoc/>
        public void Dispose() => _innermost = outer;
    }
}
