namespace Reference.Worlds.Running;

/// <summary>Something that a running cluster leaves in its diagram, where time goes down and each node has a
/// line.</summary>
/// <param name="Id">Counts the marks of a run. A mark that changes, such as a message that is lost, keeps it.</param>
/// <param name="Kind">How the mark looks.</param>
/// <param name="Node">Where the mark is, counted from 1. For a message, this is the receiver.</param>
/// <param name="AtMs">The simulated time at which the mark begins.</param>
/// <param name="Text">The name of a message, or what the node does, such as "commits 1.1".</param>
public sealed record Mark(long Id, MarkKind Kind, int Node, long AtMs, string Text)
{
    /// <summary>The end of a stretch that still lasts.</summary>
    public const long Open = long.MaxValue;

    /// <summary>When a message arrives or a stretch ends.</summary>
    public long EndMs { get; init; } = AtMs;

    /// <summary>The sender of a message, or 0.</summary>
    public int From { get; init; }

    public bool IsLost { get; init; }

    /// <summary>A sentence for a reader who doesn't follow the diagram. Null for most marks.</summary>
    public string? News { get; init; }
}

public enum MarkKind
{
    Message,

    /// <summary>A message that flows even while nothing happens, such as a heartbeat.</summary>
    Routine,

    Note,

    /// <summary>A note that a write is committed.</summary>
    Commit,

    /// <summary>A note about a change of roles, such as a new leader.</summary>
    Change,

    Fault,

    /// <summary>The stretch of time in which a node is down.</summary>
    Down,

    /// <summary>The stretch of time in which a node reaches no other node.</summary>
    CutOff,
}
