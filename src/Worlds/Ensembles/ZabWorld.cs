using Reference.Checking;
using Reference.Models;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>A simulated ensemble that runs the real code of ZAB. Connections can break, servers can crash, and disks
/// can lose writes.</summary>
/// <remarks><paramref name="Observed"/> records the past events that the invariants need. In a simulation without
/// elections, <paramref name="Round"/> counts the appointed leaders, and <paramref name="Leader"/> is the index of the
/// latest one. The other numbers say how many more events of each kind may happen.</remarks>
public sealed partial record ZabWorld(
    ZabSetup Setup, ImmutableArray<ZabServer> Servers, Links Links,
    int Crashes, int Breaks, int Proposals, int Snapshots, EnsembleHistory Observed,
    int Round = 0, int Leader = -1, int TimeOuts = ZabSetup.Unbounded, int LostDisks = 0)
    : IWorld<ZabWorld>, IDiffersFromServers
{
    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds => ZabMoves.Kinds;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } =
        [.. EnsembleHistory.Goals.Select(g => g.Name), "lost unsynced writes"];

    /// <inheritdoc/>
    public Broken? Broken { get; private init; }

    /// <inheritdoc/>
    public ulong Reached { get; internal init; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail { get; private init; } = [];

    /// <summary>A record of what the servers did during the latest simulated event. There is one item for each input
    /// that a server handled, such as a message or a timeout. The record is used only to explain the event to the
    /// user.</summary>
    [NotInFingerprint("it is for people")]
    public ImmutableArray<EnsembleHistory> Steps { get; private init; } = [];

    /// <summary>The history of the run up to an invariant violation. It is used only to explain the violation to the
    /// user.</summary>
    [NotInFingerprint("it is for people")]
    public EnsembleHistory? BrokenAt { get; private init; }

    /// <summary>The index of the server that must take the next step, or −1 if any server can take the next
    /// step.</summary>
    [NotInFingerprint("a state in which only one server may move isn't stored")]
    public int Turn { get; private init; } = -1;

    /// <inheritdoc/>
    public bool IsPassing => Turn >= 0;

    /// <summary>Creates a simulated ensemble. With <see cref="ZabScope.Detailed"/>, all servers are down at first.
    /// Otherwise, only the servers in <see cref="ZabSetup.LateServers"/> are down.</summary>
    public static ZabWorld Start(ZabSetup setup)
    {
        var servers = Enumerable.Range(0, setup.Servers)
            .Select(i => ZabServer.With(setup.Disks.IsDefaultOrEmpty ? Durable.New : setup.Disks[i]));
        var world = new ZabWorld(setup, [.. servers], Links.None(setup.Servers),
            setup.Crashes, setup.Breaks, setup.Proposals, setup.Snapshots, HistoryOf(setup))
        {
            TimeOuts = setup.TimeOuts,
            LostDisks = setup.LostDisks,
        };
        if (setup.Scope == ZabScope.Detailed) return setup.AllowsChanges ? world.Healed() : world;
        for (var i = 0; i < setup.Servers; i++)
            if (!setup.LateServers.Contains(i)) world = world.After(new(ZabMoves.Restart, i))!;
        if (setup is { AllowsChanges: true, Scope: ZabScope.Oracle }) world = world.UnderFirstLeader();
        return world with { Reached = 0, Trail = [] };
    }

    /// <summary>Elects a leader before the run begins. Otherwise few random runs would get as far as a
    /// reconfig.</summary>
    private ZabWorld Healed() => Healing.Heal(this).World with
    {
        Crashes = Crashes,
        Breaks = Breaks,
        Proposals = Proposals,
        Snapshots = Snapshots,
        Trail = [],
    };

    private ZabWorld UnderFirstLeader()
    {
        // A sole voter needs no appointment. It re-elects itself after a restart, so the others may join it again.
        var isAlone = Setup.Members.Count == 1;
        var world = isAlone ? this with { Round = 1, Leader = 0 } : After(new(ZabMoves.Appoint, 0))!;
        for (List<Move> moves = []; ; moves.Clear())
        {
            (world = world with { Turn = -1 }).Moves(moves);
            moves.RemoveAll(move => move.Kind is not (ZabMoves.Follow or ZabMoves.Deliver or ZabMoves.Persist));
            if (moves is []) break;
            world = world.After(moves[0])!;
        }
        return isAlone ? world with { Servers = [.. world.Servers.Select(s => s with { Joined = false })] } : world;
    }

    IEnumerable<string> IDiffersFromServers.Differences =>
    [
        .. Omitted.If(Setup.Scope == ZabScope.Oracle, Omitted.Election, Omitted.Heartbeats),
        .. Omitted.If(Setup.Scope == ZabScope.Election, Omitted.LaterPhases, Omitted.ResentVotes),
        .. Omitted.If(Setup.Scope == ZabScope.Full, Omitted.Heartbeats, Omitted.ResentVotes, Omitted.Timeouts),
        .. Omitted.If(Setup is { ReplacesVotes: true, Reduced: true }, Omitted.StaleVotes),
    ];

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        var frame = new Frame(this);
        ZabMoves.Moves(ref frame, moves);
    }

    /// <inheritdoc/>
    public ZabWorld? After(Move move)
    {
        var frame = new Frame(this);
        return ZabMoves.Take(ref frame, move) ? frame.World() : null;
    }

    internal ZabWorld WithOverdueWrite(int i)
    {
        var frame = new Frame(this);
        frame.Do(i, LocalMove.Overdue, 0);
        return frame.World();
    }

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        foreach (var server in Servers) server.AddTo(ref f);
        Links.AddTo(ref f);
        f.Add(new ZabBudgets(Crashes, Breaks, Proposals, Snapshots, Round, Leader, TimeOuts, LostDisks).Packed);
        if (Setup.Scope != ZabScope.Detailed) Observed.AddTo(ref f);
        return f.Value;
    }

    /// <summary>Creates the <c>EnsembleHistory</c> for a new run. The new history contains only what is on the servers'
    /// disks.</summary>
    public static EnsembleHistory HistoryOf(ZabSetup setup)
    {
        var observed = EnsembleHistory.New([.. Enumerable.Range(1, setup.Servers - setup.Observers)
            .Select(i => new NodeId(i))]);
        observed = observed with { HasRounds = setup.Peers.All(peer => peer is FastLeaderElection) };
        if (setup.Disks.IsDefaultOrEmpty) return observed;
        for (var i = 0; i < setup.Servers; i++)
            observed = observed with { Disks = observed.Disks.SetItem(new(i + 1), setup.Disks[i]) };
        return observed;
    }

    /// <summary>Returns the first invariant that a server's last step breaks, or null. This method checks only
    /// invariants about a single server.</summary>
    public static Broken? Check(ZabSetup setup, int i, NodeState before, Input input, Step<NodeState, Effect> step) =>
        Check(setup, i, before, input, step, synced: null);

    internal static Broken? Check(
        ZabSetup setup, int i, NodeState before, Input input, Step<NodeState, Effect> step, History? synced)
    {
        var after = step.State;
        foreach (var invariant in NodeState.Invariants)
            if (setup.Checks(invariant.Rule) && !invariant.Holds(after))
                return new(invariant.Rule, invariant.Claim, $"server {i + 1}: {after}");
        foreach (var invariant in NodeState.StepInvariants)
            if (setup.Checks(invariant.Rule) && !invariant.Holds((before, after)))
                return new(invariant.Rule, invariant.Claim, $"server {i + 1}: {before} became {after}");
        var taken = new TakenStep(new(i + 1), before, input, step, setup.Members);
        foreach (var invariant in TakenStep.Invariants)
            if (setup.Checks(invariant.Rule) && !invariant.Holds(taken))
                return new(invariant.Rule, invariant.Claim, $"server {i + 1}: {before} became {after} on {input}");
        return setup.Refuses(i, before, input, step, synced) is { } refusal
            ? new(ZabJudge.Invariant, ZabJudge.Claim, $"server {i + 1} on {input}: {refusal}")
            : null;
    }

    /// <summary>Checks the invariants that involve several servers. Returns the first one that is violated after the
    /// latest step, or null.</summary>
    public static Broken? Check(ZabSetup setup, int i, EnsembleHistory observed, NodeState after)
    {
        foreach (var invariant in EnsembleHistory.Invariants)
            if (setup.Checks(invariant.Rule) && !invariant.Holds(observed))
                return new(invariant.Rule, invariant.Claim, $"after server {i + 1} became {after}");
        return null;
    }

    /// <summary>Returns a bit mask of the coverage goals, such as "a transaction is committed", that a simulated run
    /// has reached so far. Bit i stands for <c>Goals[i]</c>.</summary>
    public static ulong GoalsOf(EnsembleHistory observed, ulong reached = 0)
    {
        for (var goal = 0; goal < EnsembleHistory.Goals.Length; goal++)
            if ((reached >> goal & 1) == 0 && EnsembleHistory.Goals[goal].Reached(observed)) reached |= 1ul << goal;
        return reached;
    }

    /// <summary>The bit mask for the coverage goal "a server loses unfinished disk writes in a crash". A simulated run
    /// sets one bit for each goal that it reaches.</summary>
    public static ulong LostWritesGoal => 1ul << EnsembleHistory.Goals.Length;

    /// <summary>Removes the parts of a run's history that no invariant needs any more. This reduces the number of
    /// different states that the explorer must visit.</summary>
    /// <remarks>With <see cref="ZabScope.Detailed"/>, nothing is removed. A simulation without elections needs no
    /// record of votes. Once a quorum has accepted an epoch on disk, the leaders of earlier epochs are forgotten. No
    /// server can gain a quorum in those epochs without first violating another invariant.</remarks>
    public static EnsembleHistory Prune(ZabScope scope, EnsembleHistory observed)
    {
        if (scope == ZabScope.Detailed) return observed;
        var accepted = observed.Members.Select(id => observed.Disks[id].AcceptedEpoch).Order().ToArray();
        var minEpoch = accepted[(accepted.Length - 1) / 2]; // a quorum has this epoch or a later one on disk
        return observed with
        {
            Latest = null,
            Deliveries = [],
            OwnVotes = scope == ZabScope.Oracle ? observed.OwnVotes.Clear() : observed.OwnVotes,
            PromisedLeaders =
                observed.PromisedLeaders.RemoveRange(observed.PromisedLeaders.Keys.Where(e => e < minEpoch)),
            Established = observed.Established.RemoveRange(observed.Established.Keys.Where(e => e < minEpoch)),
        };
    }

    /// <summary>A mutable copy of a simulated ensemble. The simulation changes this copy while it carries out one
    /// event.</summary>
    internal struct Frame(ZabWorld origin) : ITimedFrame
    {
        private readonly ZabServer[] _servers = [.. origin.Servers];
        private Links _links = origin.Links;
        private EnsembleHistory _observed = origin.Observed;
        private Broken? _broken = origin.Broken;
        private ulong _reached = origin.Reached;
        private IReadOnlyList<string> _trail = [];
        private ImmutableArray<EnsembleHistory> _steps = [];
        private EnsembleHistory? _brokenAt = origin.BrokenAt;

        public readonly ZabSetup Setup => origin.Setup;

        public ZabBudgets Budgets { get; set; } = new(origin.Crashes, origin.Breaks, origin.Proposals, origin.Snapshots,
            origin.Round, origin.Leader, origin.TimeOuts, origin.LostDisks);

        public int Turn { get; set; } = origin.Turn;

        public bool AffectsOthers { get; set; }

        public int SetAlarms { get; private set; }

        public readonly bool IsBroken => _broken is not null;

        public readonly ZabServer Server(int i) => _servers[i];

        public readonly Link Link(int a, int b) => _links.Between(a, b);

        public void Deliver(int to, int from)
        {
            (_links, var packet) = _links.Take(from, to);
            if (packet is not Packet.Carries) AffectsOthers = true;
            var input = InputOf(packet, from);
            var step = _servers[to].Take(Setup, to, input);
            Apply(to, step, () => input is Received r ? $"{from + 1}→{to + 1} {r.Message}" : $"{to + 1} {input}");
        }

        public readonly bool OnlyWrites(int to, int from)
        {
            var input = InputOf(_links.Take(from, to).Packet, from);
            return ZabMoves.OnlyWrites(_servers[to], _servers[to].Take(Setup, to, input));
        }

        public void Do(int i, LocalMove move, int number)
        {
            var server = _servers[i];
            var step = server.After(Setup, i, move, number);
            Apply(i, step, () => move switch
            {
                LocalMove.Persist => $"{i + 1} disk: {string.Join(", ", server.Pending.Take(number))}",
                LocalMove.Propose => $"{i + 1} proposes transaction {number}",
                LocalMove.Change => $"{i + 1} proposes the voters {step.Next.State!.Durable.History.Members}",
                LocalMove.Alarm => $"{i + 1} alarm {(Alarm)number}",
                LocalMove.Overdue => $"{i + 1} disk: overdue",
                LocalMove.Start => $"{i + 1} starts with {server.Disk}",
                LocalMove.Snapshot => $"{i + 1} is asked for a snapshot",
                LocalMove.SnapshotDone => $"{i + 1} disk: snapshot {server.Snapshot!.Value.Zxid}",
                LocalMove.Appoint =>
                    number == i ? $"the oracle names {i + 1} as leader" : $"{i + 1} joins {number + 1}",
                LocalMove.LoseDisk when step.Next.Disk.IsRestored => $"{i + 1} crashes and is restored from a backup",
                LocalMove.LoseDisk => $"{i + 1} crashes and loses its disk",
                LocalMove.Crash when number > server.Pending.Count =>
                    $"{i + 1} loses power, and data that it had read but not synced; on disk: {step.Next.Disk}",
                _ when step.LostWrites > 0 =>
                    $"{i + 1} crashes, and loses {string.Join(", ", server.Pending.Skip(number))}; "
                    + $"on disk: {step.Next.Disk}",
                _ => $"{i + 1} crashes; on disk: {step.Next.Disk}",
            });
        }

        public readonly void SetJoined(int i, bool joined) => _servers[i] = _servers[i] with { Joined = joined };

        public void OnLink(int a, int b, LinkMove move, int detail)
        {
            _links = _links.With(a, b, After(_links.Between(a, b), move, detail));
            if (move == LinkMove.Crash) return;
            _trail = _trail.And(() => $"{a + 1}—{b + 1} link {(move == LinkMove.Connect ? "up" : "breaks")}");
        }

        public readonly ZabWorld World() => origin with
        {
            Servers = [.. _servers],
            Links = _links,
            Observed = _observed,
            Broken = _broken,
            Reached = _reached,
            Trail = _trail,
            Steps = _steps,
            BrokenAt = _brokenAt,
            Crashes = Budgets.Crashes,
            Breaks = Budgets.Breaks,
            Proposals = Budgets.Proposals,
            Snapshots = Budgets.Snapshots,
            Round = Budgets.Round,
            Leader = Budgets.Leader,
            TimeOuts = Budgets.TimeOuts,
            LostDisks = Budgets.LostDisks,
            Turn = Turn,
        };

        /// <summary>Carries out the effects of a server's latest step, by sending its messages and closing connections.
        /// Then checks all invariants.</summary>
        private void Apply(int i, LocalStep local, Func<string> line)
        {
            (_servers[i], SetAlarms) = (local.Next, SetAlarms | local.SetAlarms);
            foreach (var (peer, message) in local.Links)
                _links = message is null ? _links.Close(i, peer)
                    : _links.With(i, peer, Setup.Send(_links.Between(i, peer), Links.End(i, peer), message));
            if (local.LostWrites > 0) _reached |= LostWritesGoal;
            if (local.Core is not var (before, input, step))
            {
                _trail = _trail.And(line);
                return;
            }
            _trail = _trail.And(step.Ignored is null ? line : Ignored(line, step.Ignored));
            var observed = _observed.After(new(i + 1), before, input, step);
            _steps = _steps.Add(observed);
            _broken ??= Check(Setup, i, before, input, step, local.Next.Synced)
                ?? Check(Setup, i, observed, step.State);
            if (_broken is not null) _brokenAt ??= observed;
            _reached = GoalsOf(observed, _reached);
            var kept = Prune(Setup.Scope, observed);
            var isReduced = Setup is { Scope: ZabScope.Oracle, Reduced: true };
            if (isReduced) AffectsOthers |= ZabMoves.AffectsOthers(local, Differs(kept, _observed));
            _observed = kept;
        }

        private static Func<string> Ignored(Func<string> line, string why) => () => $"{line()} (ignored: {why})";
    }

    private static bool Differs(EnsembleHistory one, EnsembleHistory other) =>
        Reference.Kernel.Fingerprint.Of(one) != Reference.Kernel.Fingerprint.Of(other);

    /// <summary>Returns the input that a server's state machine gets when a packet arrives.</summary>
    public static Input InputOf(Packet packet, int from) => packet switch
    {
        Packet.Up => new Connected(new(from + 1)),
        Packet.Down => new Disconnected(new(from + 1)),
        Packet.Carries c => new Received(new(from + 1), (Message)c.Message),
    };

    /// <summary>Returns the state of a connection after an event.</summary>
    public static Link After(Link link, LinkMove move, int detail) => move switch
    {
        LinkMove.Connect => link.Connect(),
        LinkMove.Break => link.Break((detail & 1) != 0, (detail & 2) != 0),
        _ => link.Crash(detail & 1, (detail & 2) != 0),
    };
}
