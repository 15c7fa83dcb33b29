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
    /// <summary>Says why the condition does no harm while all rules are on. Null if it doesn't look harmful.</summary>
    public string? WhySafe { get; private init; }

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

    private static Condition TwoLeadingServers => Shown("two-leaders", "two servers lead",
        p => Count(p, NodeRole.Leader) >= 2,
        "Both believe that they lead, but only a quorum can commit, and any two quorums share a server. Once that "
        + "server has promised the newer epoch, it ignores the older leader, which can then commit nothing new.");

    private static Condition[] OnPictures(string area) => area switch
    {
        Areas.Zab =>
        [
            TwoLeadingServers,
            Shown("down", "a server is down", p => Count(p, NodeRole.Down) >= 1,
                "A quorum has each committed write on disk, and nothing is committed without a quorum."),
            Shown("first-on-one-disk", "write 1.1 is on one disk only", p => Copies(p, "1.1") == 1,
                "A write is committed only when a quorum has it on disk. Until then, nobody relies on it."),
            .. OnLogs("write", "servers", "A server acknowledges a write only when it is on disk."),
        ],
        Areas.Replicas or Areas.Controllers =>
        [
            Shown("two-leaders", "two brokers lead", p => Count(p, NodeRole.Leader) >= 2,
                "They lead different epochs, and the older one hasn't heard the news. It can commit nothing new, "
                + "because it must wait for the new leader, which no longer fetches from it."),
            Shown("down", "a broker is down", p => Count(p, NodeRole.Down) >= 1,
                "Every in-sync replica has all committed records, so any of them can lead."),
            Shown("isr-of-one", "the ISR has one replica", p => p.Nodes.Count(n => n.IsInIsr == true) == 1,
                "This replica has all committed records. While the ISR is smaller than min.insync.replicas, nothing "
                + "more is committed."),
            Shown("leader-outside-isr", "a broker leads although it isn't in the ISR",
                p => p.Nodes.Any(n => n is { Role: NodeRole.Leader, IsInIsr: false }),
                "It has been replaced, and hasn't heard the news. ZooKeeper refuses its changes of the ISR, so it "
                + "can't stop waiting for followers that have moved on."),
            .. OnLogs("record", "brokers", "Kafka relies on copies rather than disks: the whole ISR has a committed "
                + "record, and a broker that may have lost records doesn't count as in sync."),
        ],
        Areas.Service => [TwoLeadingServers],
        Areas.Groups =>
        [
            Shown("down", "a member is down", p => Count(p, NodeRole.Down) >= 1,
                "Its session will expire, and the others will go on from the offsets that it has committed."),
        ],
        _ => [],
    };

    private static Condition[] OnLogs(string entry, string nodes, string whyMemoryIsSafe) =>
    [
        Shown("only-in-memory", $"a {entry} is only in memory",
            p => p.Nodes.SelectMany(n => Log(n.Memory)).Any(text => Copies(p, text) == 0), whyMemoryIsSafe),
        Shown("logs-differ", $"two {nodes} each have a {entry} that the other one lacks",
            p => p.Nodes.Any(one => p.Nodes.Any(other => HasMore(one, other) && HasMore(other, one))),
            $"At least one of the two isn't committed. Before it follows a leader, each of the {nodes} deletes what "
            + "this leader doesn't have."),
    ];

    private static Condition Shown(string id, string text, Func<Picture, bool> shows, string whySafe) =>
        new(id, text) { Wanted = new(Shows: shows), WhySafe = whySafe };

    private static int Count(Picture picture, NodeRole role) => picture.Nodes.Count(node => node.Role == role);

    private static int Copies(Picture picture, string entry) => picture.Nodes.Count(n => Log(n.Disk).Contains(entry));

    private static bool HasMore(NodePicture one, NodePicture other) =>
        Log(one.Disk.Concat(one.Memory)).Except(Log(other.Disk.Concat(other.Memory))).Any();

    private static IEnumerable<string> Log(IEnumerable<Block> blocks) =>
        blocks.Where(block => block.Kind == BlockKind.Entry).Select(block => block.Text);
}
