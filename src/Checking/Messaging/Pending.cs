namespace Reference.Checking.Messaging;

/// <summary>The kinds of <see cref="Move"/> in a protocol's simulation. From <c>Crash</c> on they are faults.
/// <c>Repeat</c> delivers a message and leaves a copy in flight.</summary>
internal enum NetworkMove { Deliver, Timer, Restart, Crash, Lose, Repeat }

/// <summary>An event that is still to come: the arrival of a message, a timer, or the restart of a node that is down.
/// Each object is one event, however alike two of them are.</summary>
internal sealed class Pending(NetworkMove kind, int node, int from, Known? message, Interval due)
{
    public NetworkMove Kind => kind;

    public int Node => node;

    /// <summary>The sender of a message. For other events, the node itself.</summary>
    public int From => from;

    public Known? Message => message;

    /// <summary>The real time from the step that caused this event until the event happens.</summary>
    public Interval Due => due;

    /// <summary>The time to which a timer was set.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>The same for all events with an equal node, sender and message.</summary>
    public int Number { get; init; }

    /// <summary>Without time, how many messages went the same way before this one.</summary>
    public int Serial { get; init; }

    /// <summary>With time, whether this message has arrived before.</summary>
    public bool IsCopy { get; init; }

    public ulong HashUnder(Renaming renaming)
    {
        var hash = new Fingerprint(message is null ? 0 : renaming.Message(message).Hash);
        hash.Add(renaming.Node(node) << 16 | renaming.Node(from));
        hash.Add((int)(IsCopy ? NetworkMove.Repeat : kind));
        hash.Add(Duration.Ticks);
        return hash.Value;
    }

    /// <summary>Returns how long after an older timer this one fires, or null if that is open. The timers of a node
    /// share its clock, so drift can't make a timer overtake an older one that is no longer.</summary>
    /// <param name="older">An event that was pending when this one was added.</param>
    /// <param name="isOfSameStep">Whether one step has caused both events.</param>
    /// <param name="drift">The drift of the clock.</param>
    public Interval? GapAfter(Pending older, bool isOfSameStep, double drift)
    {
        if (kind != NetworkMove.Timer || older.Kind != NetworkMove.Timer || older.Node != node) return null;
        if (older.Duration > Duration) return null;

        var gap = Interval.Of(Duration - older.Duration, drift);
        return isOfSameStep ? gap : gap with { Max = Interval.Forever };
    }
}
