namespace Reference.Checking;

/// <summary>Implement this interface to let people step through your simulation, and choose its events by
/// hand.</summary>
public interface IPlayable<TSelf> : INarrator<TSelf> where TSelf : class
{
    /// <summary>Returns what a reader sees of the present state.</summary>
    Picture Draw();

    /// <summary>Returns the events that a reader can choose now. The list also has faults and requests that exceed the
    /// limits of the simulation.</summary>
    IEnumerable<Move> Offer();

    /// <summary>Describes an event that can happen in the present state.</summary>
    Choice Describe(Move move);

    /// <summary>Returns the simulation after an event that a reader has chosen, or null if the event can't happen.
    /// The run may exceed the limits of the simulation, and may continue after a broken invariant.</summary>
    /// <remarks>For an event that <c>IWorld.Moves</c> lists, the result is the same as that of <c>IWorld.After</c>.
    /// The result reports a broken invariant only if the invariant is false after this event.</remarks>
    TSelf? Play(Move move);

    /// <summary>Explains the invariant that the last event broke. Returns null if no invariant is broken.</summary>
    Verdict? Explain();

    /// <summary>Returns the complete state of the state machines as text, for experts.</summary>
    string Dump();

    /// <inheritdoc/>
    ImmutableArray<string> INarrator<TSelf>.Facts =>
        Explain() is { } verdict ? [$"{verdict.First}", $"{verdict.Second}"] : [];
}

/// <summary>An event that a reader can choose as the next step of a run.</summary>
/// <param name="Kind">Decides which key or button causes the event.</param>
/// <param name="Node">The node where the event happens, counted from 1. For a message, this is the receiver.</param>
/// <param name="Text">A sentence without its full stop, such as "NEWLEADER reaches server 2".</param>
/// <param name="From">The sender of the message that arrives or is lost. 0 for other events.</param>
public sealed record Choice(ChoiceKind Kind, int Node, string Text, int From = 0)
{
    /// <summary>Whether a diagram may hide this step, because the step only prepares more interesting steps.</summary>
    public bool IsRoutine { get; init; }

    public bool IsFault => Kind >= ChoiceKind.Drop;
}

public enum ChoiceKind
{
    /// <summary>An ordinary event at one node, such as a finished write or a client's request.</summary>
    Act,

    /// <summary>The oldest message from one node to another arrives.</summary>
    Deliver,

    Restart,

    /// <summary>The messages in flight from one node to another are lost.</summary>
    Drop,

    /// <summary>A process is killed. Its operating system still completes the writes that the process began.</summary>
    Stop,

    /// <summary>A machine loses power, and with it all data that isn't on disk.</summary>
    CutPower,

    EmptyDisk,

    /// <summary>Any other fault, such as a timeout or an expired session.</summary>
    OtherFault,
}

/// <summary>Explains a broken invariant with a short sentence, and two facts that contradict each other.</summary>
public sealed record Verdict(string Headline, Evidence First, Evidence Second);

/// <summary>One of the two facts that show why an invariant is broken.</summary>
/// <param name="Text">The fact as a short sentence.</param>
/// <param name="Detail">Further sentences that support the fact, or an empty text.</param>
/// <param name="Node">The node at which a reader can see the fact, counted from 1. 0 if there is no such node.</param>
/// <param name="Block">The text of the block that a picture marks. If the node lacks this block, the picture shows an
/// open slot.</param>
public sealed record Evidence(string Text, string Detail = "", int Node = 0, string? Block = null)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Text} {Detail}".TrimEnd();
}
