using System.Globalization;
using System.Text.RegularExpressions;

namespace Reference.Checking;

/// <summary>Says how a sequence diagram shows an event of a run.</summary>
public enum RunEventKind
{
    /// <summary>A message, which the diagram shows as an arrow between two nodes.</summary>
    Message,

    /// <summary>Something that happened at a single node, for example a write to its disk.</summary>
    Note,

    /// <summary>A fault, for example a crash or a broken connection.</summary>
    Fault,

    /// <summary>A step in which a deliberate bug took effect: the correct state machine would have done something
    /// else.</summary>
    Difference,
}

/// <summary>One event of a run, with a description that people can read.</summary>
/// <param name="Move">The number of the <c>Move</c> that caused the event, counted from 1.</param>
/// <param name="Kind">How a diagram shows the event.</param>
/// <param name="Node">The node where the event happened, counted from 1, or 0 for all nodes.</param>
/// <param name="From">The node that sent the message, or the node at the other end of the connection. 0 for other
/// events.</param>
/// <param name="Text">What happened, in one line.</param>
/// <param name="Rules">The rules that were applied.</param>
public sealed partial record RunEvent(int Move, RunEventKind Kind, int Node, int From, string Text,
    ImmutableArray<string> Rules)
{
    /// <summary>The short label of this event in drawings, or null if drawings omit the event.</summary>
    /// <remarks>The label of a message is its name, such as "PROPOSE 1.1". Any other label says what the node does,
    /// such as "commits 1.1".</remarks>
    public string? Brief { get; init; }

    /// <summary>Returns the diagram entries for one step of a simulation. A simulation that implements <c>INarrator</c>
    /// supplies its own entries. For other simulations, the entries are parsed from the step's text
    /// description.</summary>
    public static IEnumerable<RunEvent> OfStep<TWorld>(TWorld before, Move move, TWorld after, int number)
        where TWorld : class, IWorld<TWorld> =>
        after is INarrator<TWorld> narrator
            ? narrator.Tell(before, move, number)
            : OfTrail(after.Trail, move.Owner + 1, number);

    /// <summary>Turns lines of text into events for a diagram. For example, the line <c>1→2 PING</c> becomes a message
    /// from node 1 to node 2.</summary>
    public static IEnumerable<RunEvent> OfTrail(IEnumerable<string> trail, int node, int move)
    {
        foreach (var line in trail)
        {
            if (Arrow().Match(line) is { Success: true } arrow)
                yield return new(move, RunEventKind.Message, Number(arrow.Groups[2]), Number(arrow.Groups[1]),
                    arrow.Groups[3].Value, []);
            else yield return new(move, RunEventKind.Note, node, 0, line, []);
        }

        static int Number(Group digits) => int.Parse(digits.Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"^(\d+)→(\d+) (.*)$")]
    private static partial Regex Arrow();
}

/// <summary>Implement this interface if your simulation can describe its events in more detail than <c>IWorld.Trail</c>
/// does. Diagrams then show the more detailed description.</summary>
public interface INarrator<TSelf>
{
    /// <summary>Describes what an event did. The parameter <c>before</c> is the simulation before the event, and this
    /// object is the simulation after the event.</summary>
    IEnumerable<RunEvent> Tell(TSelf before, Move move, int number);

    /// <summary>Facts that show why an invariant is broken. Ideally, these are two facts that can't both be true in a
    /// correct system.</summary>
    ImmutableArray<string> Facts { get; }
}
