namespace Reference.Checking;

/// <summary>The data that is needed to draw a cluster at one moment: the nodes, and the messages in flight.</summary>
/// <param name="Nodes">The servers and clients. Every picture of a run has the same nodes in the same order.</param>
/// <param name="InFlight">The messages that were sent and haven't arrived. Older messages come first.</param>
public sealed record Picture(ImmutableArray<NodePicture> Nodes, ImmutableArray<MessageInFlight> InFlight)
{
    /// <summary>A sentence about the simulation as a whole. For example, it may give the current time.</summary>
    public string? Caption { get; init; }

    /// <summary>The links that a reader can cut one by one, with the lower node first. Only the web page draws
    /// them.</summary>
    public ImmutableArray<(int A, int B, bool IsCut)> Links { get; init; } = [];
}

/// <summary>The data that is needed to draw one server or client.</summary>
/// <param name="Name">The node's name inside a sentence, such as "server 1" or "the coordinator".</param>
/// <param name="Badge">One or two characters that label the circle that represents the node.</param>
/// <param name="Role">Decides how the node's circle looks.</param>
/// <param name="Status">The node's present activity, such as "leads epoch 1".</param>
public sealed record NodePicture(string Name, string Badge, NodeRole Role, string Status)
{
    /// <summary>The data that the node would lose in a power failure.</summary>
    public ImmutableArray<Block> Memory { get; init; } = [];

    /// <summary>The node's data that would survive a power failure: first any epoch numbers that the node has stored,
    /// and then its log entries.</summary>
    public ImmutableArray<Block> Disk { get; init; } = [];

    /// <summary>Whether the log entries in <see cref="Memory"/> are in the page cache, where they survive a kill.
    /// </summary>
    public bool HasPageCache { get; init; }

    /// <summary>What a drawing calls the place of <see cref="Memory"/>.</summary>
    public string MemoryName => !HasPageCache ? "memory"
        : Memory.Any(block => block.Kind == BlockKind.Other) ? "memory, page cache" : "page cache";

    /// <summary>Whether the node is one of a partition's in-sync replicas. Null if the node isn't a replica.</summary>
    public bool? IsInIsr { get; init; }

    /// <summary>How much of the node's session timeout is left, from 0 to 1. Null if the node has no session.</summary>
    public double? SessionLeft { get; init; }

    /// <summary>The timeout that matters in the node's present role, or null. Only the web page draws it.</summary>
    public Countdown? Timeout { get; init; }

    /// <summary>The node's side of a cut in the network. Only nodes on the same side reach each other.</summary>
    public int Side { get; init; }

    /// <summary>Whether the node has an epoch or a log entry that isn't on its disk yet.</summary>
    public bool HasUnsyncedData => Memory.Any(block => block.Kind is BlockKind.Epoch or BlockKind.Entry);
}

/// <summary>A timeout that runs down.</summary>
/// <param name="Name">Two short words, such as "leader timeout".</param>
/// <param name="Left">How much of it is left, from 0 to 1.</param>
/// <param name="Meaning">A sentence about what happens when it ends.</param>
public sealed record Countdown(string Name, double Left, string Meaning);

public enum NodeRole
{
    Leader,

    /// <summary>A server that runs and doesn't lead.</summary>
    Follower,

    Down,

    /// <summary>A running client. In the diagram of a run, only servers have a disk, so a client is drawn without
    /// one.</summary>
    Client,

    /// <summary>The whole ZooKeeper ensemble, which stores the brokers' metadata. Diagrams draw it as a single
    /// node.</summary>
    Store,
}

/// <summary>A box in a diagram that shows one piece of a server's or client's data. Examples of its text are "epoch 1"
/// for an epoch and "1.1" for a log entry.</summary>
public readonly record struct Block(BlockKind Kind, string Text);

public enum BlockKind
{
    Epoch,

    /// <summary>A log entry, drawn as a labeled box. If several servers store the same entry, their boxes have the same
    /// label.</summary>
    Entry,

    /// <summary>The high watermark, drawn as a bar between log entries. Consumers may read the entries before the
    /// bar.</summary>
    HighWatermark,

    /// <summary>A general-purpose box in a diagram. It can show a vote or a watch, for example.</summary>
    Other,

    /// <summary>Stands for the older entries of a log, which the picture leaves out.</summary>
    Older,
}

/// <summary>A message between two nodes. The nodes are counted from 1.</summary>
public sealed record MessageInFlight(int From, int To, string Text);
