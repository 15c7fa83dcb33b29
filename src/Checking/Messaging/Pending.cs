namespace Reference.Checking.Messaging;

/// <summary>The kinds of <see cref="Move"/> in a simulation with time.</summary>
internal enum TimedMove { Deliver, Timer, Restart, Crash, Lose }

/// <summary>An event that is still to come: the arrival of a message, a timer, or the restart of a node that is down.
/// Each object is one event, however alike two of them are.</summary>
internal sealed class Pending(TimedMove kind, int node, int from, Known? message, Interval due)
{
    public TimedMove Kind => kind;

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

    /// <summary>Returns how long after an older timer this one fires, or null if that is open. The timers of a node
    /// share its clock, so drift can't make a timer overtake an older one that is no longer.</summary>
    /// <param name="older">An event that was pending when this one was added.</param>
    /// <param name="isOfSameStep">Whether one step has caused both events.</param>
    /// <param name="drift">The drift of the clock.</param>
    public Interval? GapAfter(Pending older, bool isOfSameStep, double drift)
    {
        if (kind != TimedMove.Timer || older.Kind != TimedMove.Timer || older.Node != node) return null;
        if (older.Duration > Duration) return null;

        var gap = Interval.Of(Duration - older.Duration, drift);
        return isOfSameStep ? gap : gap with { Max = Interval.Forever };
    }
}
