using Reference.Checking;
using Reference.Checking.Searching;
using Reference.Worlds.Catalog;

namespace Reference.Worlds.Playground;

/// <summary>A condition in a user's search for a simulated run. It requires either that an event happens during the
/// run, or that the run ends in a certain state.</summary>
/// <param name="Id">The name of the condition in a web address.</param>
/// <param name="Text">The condition as a phrase to display after the words "a run where".</param>
public sealed record Condition(string Id, string Text)
{
    internal Wanted Wanted { get; private init; } = new();

    internal static IReadOnlyList<Condition> In(WorldEntry world) =>
    [
        new("broken", "an invariant is broken") { Wanted = new(IsBroken: true) },
        .. OnPictures(world.Area).Where(condition => condition.Id != "down" || !RestartsAtOnce(world)),
        .. world.Goals.Select((goal, bit) =>
            new Condition(goal.Replace(' ', '-'), GoalTexts.Of(goal, world.Area)) { Wanted = new(Goals: 1ul << bit) }),
    ];

    /// <summary>Returns whether the simulation crashes and restarts a server in a single step. In such a simulation, a
    /// search never finds a state in which a server is down.</summary>
    private static bool RestartsAtOnce(WorldEntry world) =>
        world.ModelSetup?.Invoke(new(Rules.Correct, [])) is { RestartsAtOnce: true };

    private static Condition[] OnPictures(string area) => area switch
    {
        Areas.Zab =>
        [
            Shown("two-leaders", "two servers lead", p => Count(p, NodeRole.Leader) >= 2),
            Shown("down", "a server is down", p => Count(p, NodeRole.Down) >= 1),
            Shown("first-on-one-disk", "transaction 1.1 is on one disk only", p => Copies(p, "1.1") == 1),
            .. OnLogs("transaction", "servers"),
        ],
        Areas.Replicas or Areas.Controllers =>
        [
            Shown("two-leaders", "two brokers lead", p => Count(p, NodeRole.Leader) >= 2),
            Shown("down", "a broker is down", p => Count(p, NodeRole.Down) >= 1),
            Shown("isr-of-one", "the ISR has one replica", p => p.Nodes.Count(n => n.IsInIsr == true) == 1),
            Shown("leader-outside-isr", "a broker leads although it isn't in the ISR",
                p => p.Nodes.Any(n => n is { Role: NodeRole.Leader, IsInIsr: false })),
            .. OnLogs("record", "brokers"),
        ],
        Areas.Service => [Shown("two-leaders", "two servers lead", p => Count(p, NodeRole.Leader) >= 2)],
        Areas.Groups => [Shown("down", "a member is down", p => Count(p, NodeRole.Down) >= 1)],
        _ => [],
    };

    private static Condition[] OnLogs(string entry, string nodes) =>
    [
        Shown("only-in-memory", $"a {entry} is only in memory",
            p => p.Nodes.SelectMany(n => Log(n.Memory)).Any(text => Copies(p, text) == 0)),
        Shown("logs-differ", $"two {nodes} each have a {entry} that the other one lacks",
            p => p.Nodes.Any(one => p.Nodes.Any(other => HasMore(one, other) && HasMore(other, one)))),
    ];

    private static Condition Shown(string id, string text, Func<Picture, bool> shows) =>
        new(id, text) { Wanted = new(Shows: shows) };

    private static int Count(Picture picture, NodeRole role) => picture.Nodes.Count(node => node.Role == role);

    private static int Copies(Picture picture, string entry) => picture.Nodes.Count(n => Log(n.Disk).Contains(entry));

    private static bool HasMore(NodePicture one, NodePicture other) =>
        Log(one.Disk.Concat(one.Memory)).Except(Log(other.Disk.Concat(other.Memory))).Any();

    private static IEnumerable<string> Log(IEnumerable<Block> blocks) =>
        blocks.Where(block => block.Kind == BlockKind.Entry).Select(block => block.Text);
}
