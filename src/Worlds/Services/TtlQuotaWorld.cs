using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Services;

/// <summary>A client that doesn't wait for responses writes below <c>/q</c>, which has a hard quota, while the leader
/// deletes znodes whose time to live is over. A new leader loads a snapshot, and may lose proposals.</summary>
/// <remarks>Only the leader is simulated, because it decides all of this alone.</remarks>
internal sealed record TtlQuotaWorld : IWorld<TtlQuotaWorld>
{
    private const int Ask = 0, Commit = 1, Check = 2, Tick = 3, Elect = 4;
    private const int TtlMs = 1;
    private const string Root = "/q", Timed = "/q/t", Plain = "/q/p", Limits = Quota.Folder + Root + Quota.Limits;

    [Rule("COORD-INV-32")]
    private static readonly Invariant<ObservedStep> HardLimitsHold = new("COORD-INV-32",
        "no transaction raises the usage of a subtree above its hard limit",
        seen => (seen.Before.Committed.Tree.Quotas[Root].Used, seen.Step.State.Committed.Tree.Quotas[Root])
                is var (before, (_, hard, used))
            && used.Count <= Math.Max(before.Count, hard.Count) && used.Bytes <= Math.Max(before.Bytes, hard.Bytes));

    [Rule("COORD-INV-33")]
    private static readonly Invariant<ObservedStep> ExpiredZnodesGo = new("COORD-INV-33",
        "a leader without outstanding writes proposes, at its next check, to delete a znode whose time to live is over",
        seen => seen is not { Input: AlarmFired check, Before.Leadership.Outstanding.Count: 0 }
            || seen.Before.Committed.Tree.Find(Timed)?.Stat is not { NumChildren: 0 } stat
            || check.At.WallMs <= stat.MtimeMs + TtlMs
            || seen.Step.Effects.Any(e => e is Propose { Transaction.Operation: DeleteContainer { Path: Timed } }));

    private static readonly CreateRequest CreateTimed =
        Requests.Create(Timed, CreateMode.PersistentWithTtl) with { TtlMs = TtlMs };

    private static readonly WriteRequest[] Writes =
    [
        CreateTimed, Requests.Set(Timed, "x"), Requests.Create(Timed + "/child"), Requests.Create(Plain, data: "x"),
        Requests.Multi(CreateTimed, Requests.Create(Plain), Requests.Create(Timed + "/child")),
        new DeleteRequest(Plain, -1), Requests.Set(Limits, "countHardLimit=2;byteHardLimit=0"),
    ];

    public static IReadOnlyList<string> Kinds { get; } = ["ask", "commit", "check", "!tick", "!elect"];

    public static IReadOnlyList<string> Goals { get; } =
    [
        "a znode expired", "a proposed write kept an expired znode", "a quota is full", "a quota refused a write",
        "a lowered limit is below the usage",
    ];

    public Broken? Broken { get; private init; }

    public ulong Reached { get; private init; }

    public IReadOnlyList<string> Trail { get; private init; } = [];

    private ServerNode Leader { get; init; } = null!;

    private ServiceHistory History { get; init; } = ServiceHistory.New;

    private ImmutableArray<Delivered> Proposals => Leader.Proposals;

    private (int Requests, int Ticks, int Elections) Left { get; init; }

    private long WallMs { get; init; }

    private Moment Now => new(0, WallMs);

    private ConnectionId Connection => new(Leader.State.Epoch);

    public static TtlQuotaWorld Start(
        Func<Settings, Server> make, int requests = 3, int ticks = 2, int elections = 1)
    {
        var core = make(new(new(1)) { AllowsTtl = true, EnforcesQuotas = true });
        var data = ServiceState.Initial;
        foreach (var path in (string[])[Root, Quota.Folder + Root, Limits])
        {
            var text = Requests.Bytes(path == Limits ? "countHardLimit=3;byteHardLimit=1" : "");
            data = data.Apply(data.LastZxid + 1, new(
                new(SessionId.None, new(1), ConnectionId.None, 0, 0),
                new Create(path, text, AclList.Open, 0, false))).State;
        }
        var world = new TtlQuotaWorld { Leader = ServerNode.Start(core, data), Left = (requests, ticks, elections) };
        return world.Lead(epoch: 1);
    }

    public void Moves(List<Move> moves)
    {
        for (var write = 0; Left.Requests > 0 && write < Writes.Length; write++) moves.Add(new(Ask, 0, 0, write));
        if (!Proposals.IsEmpty) moves.Add(new(Commit, 0));
        moves.Add(new(Check, 0));
        if (Left.Ticks > 0) moves.Add(new(Tick, 0));
        for (var kept = 0; Left.Elections > 0 && kept <= Proposals.Length; kept++) moves.Add(new(Elect, 0, 0, kept));
    }

    public TtlQuotaWorld? After(Move move)
    {
        List<Move> possible = [];
        Moves(possible);
        if (!possible.Contains(move)) return null;
        var world = this with
        {
            Trail = move.Kind == Ask ? Lines.Of($"ask {Writes[move.Detail]}") : [move.Name(Kinds)],
        };
        return move.Kind switch
        {
            Ask => (world with { Left = Left with { Requests = Left.Requests - 1 } })
                .Take(new Requested(Connection, Left.Requests, Writes[move.Detail], Now)),
            Commit => world.CommitNext(),
            Check => world.Take(new AlarmFired(Alarm.Containers, Now)),
            Tick => world with { WallMs = WallMs + 1, Left = Left with { Ticks = Left.Ticks - 1 } },
            _ => world.ElectAnother(kept: move.Detail),
        };
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(Leader.State);
        f.Add(History);
        foreach (var proposal in Proposals) f.Add(proposal);
        f.Add(WallMs);
        f.Add(Left.Requests);
        f.Add(Left.Ticks);
        f.Add(Left.Elections);
        return f.Value;
    }

    private TtlQuotaWorld ElectAnother(int kept)
    {
        var world = Take(new Deposed());
        world = world with { Leader = Leader.Restarted(), Left = Left with { Elections = Left.Elections - 1 } };
        return Proposals.Take(kept).Aggregate(world, (w, proposal) => w.Take(proposal)).Lead(Leader.State.Epoch + 1);
    }

    /// <summary>Begins an epoch, in which the client has a new session.</summary>
    private TtlQuotaWorld Lead(int epoch) => Take(new Activated(epoch, new(1), Now))
        .Take(new ConnectRequested(new(epoch), "127.0.0.1", 0, 0, SessionId.None, Blob.None, (ulong)epoch, 0, Now))
        .CommitNext();

    private TtlQuotaWorld CommitNext() => Take(Proposals[0]);

    private TtlQuotaWorld Take(Input input)
    {
        var taken = Leader.Take(input);
        var history = History.After(new(1), Leader.State, input, taken.Step);
        return this with
        {
            Leader = taken.Next,
            History = history,
            Reached = Reached | GoalsOf(history.Latest!),
            Broken = Broken ?? StepCheck.Of(history)
                ?? StepCheck.First([HardLimitsHold, ExpiredZnodesGo], history.Latest!, input),
        };
    }

    private static ulong GoalsOf(ObservedStep seen)
    {
        var (tree, effects) = (seen.Step.State.Committed.Tree, seen.Step.Effects);
        var quota = tree.Quotas[Root];
        bool[] reached =
        [
            seen.Input is Delivered { Transaction.Operation: DeleteContainer },
            seen.Input is AlarmFired check && tree.Find(Timed) is { Children.IsEmpty: true } node
                && check.At.WallMs > node.MtimeMs + TtlMs
                && seen.Step.State.Leadership!.Proposed.Tree.Find(Timed) is not null,
            quota.Used == quota.Hard,
            effects.Any(e => e is Reply { Result: ErrorResult { Error: ErrorCode.QuotaExceeded } }),
            quota.IsAbove(quota.Hard),
        ];
        return reached.Index().Aggregate(0ul, (all, goal) => goal.Item ? all | 1ul << goal.Index : all);
    }
}
