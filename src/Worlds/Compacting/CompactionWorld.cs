using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Compacting;

/// <summary>What is written in a <see cref="CompactionWorld"/>, and what else may happen.</summary>
/// <param name="Name">What the writes are about.</param>
/// <param name="Writes">The log as it would be without compaction.</param>
internal sealed record CompactionSetup(string Name, ImmutableArray<Written> Writes)
{
    /// <summary>The rules of broker 3 if it is a legacy broker, or else null.</summary>
    public CoreClass? Legacy { get; init; }

    /// <summary>The invariants to check, or none for all.</summary>
    public ImmutableArray<string> Checks { get; init; } = [];

    public override string ToString() => $"compaction: 3 replicas{(Legacy is null ? "" : ", one of them legacy")}, "
        + $"{Name}, 1 absence, 1 new leader, 1 restart";
}

/// <summary>Simulates three real replicas that each compact their own log, while broker 3 is outside the ISR for a
/// while. It fetches one batch at a time, with any pauses, so the others may forget at any point of a copy.</summary>
/// <remarks>An oracle plays the controller, and a write reaches the whole ISR in one event.</remarks>
internal sealed partial record CompactionWorld : IWorld<CompactionWorld>
{
    private const int Write = 0, Fetch = 1, Compact = 2, Leave = 3, Elect = 4, Restart = 5;
    private const int Absentee = 2, LagMs = 50, LongAfterMs = 2 * LagMs;
    private const ulong Forgotten = 1, Returned = 2;

    [Rule("REPL-INV-26")]
    private static readonly Property ReplicasTellOneStory = new("REPL-INV-26",
        "each in-sync replica gives a reader the last value of each key, and the true fate of each transaction");

    private static readonly BrokerSet All = [new(1), new(2), new(3)];

    [NotInFingerprint("the same in every state of a run")]
    private CompactionSetup _setup;
    [NotInFingerprint("the same in every state of a run")]
    private ImmutableArray<Replica> _cores;
    private ImmutableArray<Broker> _brokers;
    private int _written, _leader, _epoch = -1;
    private bool _isAbsent, _hasLeft, _hasRestarted;
    [NotInFingerprint("a run ends when the model refuses a step")]
    private Objection? _objection;

    private CompactionWorld(CompactionSetup setup, Rules rules)
    {
        (_setup, _cores) = (setup, CoresOf(setup, rules));
        var state = _cores[0].Recover(ReplicaLog.Empty, new(MinInSync: 2), cleanly: true);
        _brokers = [.. All.Select(_ => new Broker(state, CompactedLog.Empty, new(0, 1)))];
    }

    public static IReadOnlyList<string> Kinds { get; } =
        ["write", "fetch", "compact", "!leave the ISR", "!new leader", "!restart"];

    public static IReadOnlyList<string> Goals { get; } =
        ["a tombstone or a marker is removed", "the absent replica is in sync again"];

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken { get; private init; }

    [NotInFingerprint("it says how a state was reached, not what may come next")]
    public ulong Reached { get; private init; }

    public IReadOnlyList<string> Trail => [];

    private IEnumerable<int> InSync => Enumerable.Range(0, _isAbsent ? Absentee : All.Count);

    public static CompactionWorld Start(CompactionSetup setup, Rules rules) =>
        new CompactionWorld(setup, rules).Appoint(leader: 0);

    public void Moves(List<Move> moves)
    {
        if (_written < _setup.Writes.Length) moves.Add(new(Write, _leader));
        if (_isAbsent) moves.Add(new(Fetch, Absentee));
        for (var at = 0; at < _brokers.Length; at++)
            foreach (var forgets in MayForget(at) ? (int[])[0, 1] : [0])
                if (Compacted(at, forgets == 1).Log.Entries.Length < _brokers[at].Log.Entries.Length)
                    moves.Add(new(Compact, at, 0, forgets));
        if (!_hasLeft) moves.Add(new(Leave, Absentee));
        if (_leader == 0 && _isAbsent) moves.Add(new(Elect, 1));
        for (var at = 0; at < _brokers.Length && _isAbsent && !_hasRestarted; at++) moves.Add(new(Restart, at));
    }

    public CompactionWorld? After(Move move)
    {
        List<Move> possible = [];
        Moves(possible);
        if (!possible.Contains(move)) return null;
        var next = move.Kind switch
        {
            Write => OnWrite(),
            Fetch => Copy(Absentee).JoinIfLevel(),
            Compact => OnCompact(move.Owner, move.Detail == 1),
            Leave => (this with { _isAbsent = true, _hasLeft = true }).Appoint(_leader),
            Elect => Appoint(move.Owner),
            _ => OnRestart(move.Owner),
        };
        if (next._objection is { } objection) return next with { Broken = objection.Broken };
        return next.Fault is var (harm, _, what)
            ? next with { Broken = ReplicasTellOneStory.Broken(harm, what).Broken }
            : next;
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.AddAll(_brokers);
        foreach (var number in (int[])[_written, _leader, _epoch]) f.Add(number);
        foreach (var flag in (bool[])[_isAbsent, _hasLeft, _hasRestarted]) f.Add(flag);
        return f.Value;
    }

    /// <summary>Compares the in-sync replicas with the log that nobody has compacted, once all is written.</summary>
    private (Harm Kind, int Broker, string What)? Fault
    {
        get
        {
            if (_written < _setup.Writes.Length) return null;
            CompactedLog truth = new([.. _setup.Writes.Select((write, at) => write with { Offset = at })]);
            foreach (var at in InSync)
            {
                var log = _brokers[at].Log;
                foreach (var record in log.Entries.Where(entry => entry.Kind == WriteKind.InTransaction))
                    if (log.FateOf(record) is var fate && fate != truth.FateOf(record))
                        return (Harm.Altered, at, $"broker {at + 1} " + fate switch
                        {
                            WriteKind.Commit => "shows a record whose transaction was aborted",
                            WriteKind.Abort => "hides a record whose transaction was committed",
                            _ => "holds back its readers for a transaction that has ended",
                        });
                foreach (var key in truth.Entries.Select(entry => entry.Key))
                    if (log.ValueOf(key) != truth.ValueOf(key))
                        return (Harm.WentBack, at, $"broker {at + 1} has the wrong value of {(char)key}");
            }
            return null;
        }
    }

    private static ImmutableArray<Replica> CoresOf(CompactionSetup setup, Rules rules) =>
    [
        .. All.Select((id, at) => (at == Absentee && setup.Legacy is { } legacy ? Rules.Correct.With(legacy) : rules)
            .New<Replica>(id, (long)LagMs)),
    ];

    private CompactionWorld OnWrite()
    {
        var write = _setup.Writes[_written] with { Offset = _written, Epoch = new(_epoch) };
        var world = (this with { _written = _written + 1 }).Take(_leader, new ProduceReceived(0, 1, Acks.None));
        var leader = world._brokers[_leader];
        return world.With(_leader, leader with { Log = new(leader.Log.Entries.Add(write)) }).Replicate();
    }

    /// <summary>Each follower in the ISR fetches three times: the record, its acknowledgement, the high watermark.
    /// </summary>
    private CompactionWorld Replicate() => Enumerable.Repeat(InSync.Where(at => at != _leader), 3)
        .SelectMany(round => round).Aggregate(this, (world, at) => world.Copy(at));

    private CompactionWorld Copy(int at)
    {
        var (from, epoch) = (_brokers[at].State.Log.End, new LeaderEpoch(_epoch));
        var world = Take(_leader, new FetchReceived(new(at + 1), new(1), epoch, from, 0));
        var (leader, follower) = (world._brokers[_leader], world._brokers[at]);
        Written[] sent = [.. leader.Log.Entries.Where(entry => entry.Offset >= from).Take(1)];
        var hasGap = sent is [var first] && first.Offset > from;
        var response = new FetchAnswered(epoch, from, ReplicaError.None,
            leader.State.HighWatermark, 0, [.. sent.Select(one => new Batch(one.Epoch, one.Offset, one.Offset))])
        {
            FirstGap = hasGap ? from : long.MaxValue,
            Horizon = leader.Horizon,
        };
        var step = _cores[at].Take(follower.State, response);
        world = world.Judged(at, response, step);
        follower = follower with { State = step.State };
        if (step.Effects.Any(effect => effect is TruncateFully)) follower = follower with { Log = CompactedLog.Empty };
        if (!step.Effects.Any(effect => effect is AppendFetched)) return world.With(at, follower);
        follower = follower with { Log = new(follower.Log.Entries.AddRange(sent)) };
        return world.With(at, hasGap ? follower.Forgetting(step.State.Log.End) : follower);
    }

    private CompactionWorld JoinIfLevel() => _brokers[Absentee].State.Log.End < _written ? this
        : (this with { _isAbsent = false, Reached = Reached | Returned }).Appoint(_leader);

    private bool MayForget(int at) => _cores[at].MayForgetBelow(
        _brokers[at].State, CompactableUpTo(at), _setup.Legacy is null ? [] : [new(Absentee + 1)], LongAfterMs);

    /// <summary>The last entry is in the last segment, which is never compacted.</summary>
    private int CompactableUpTo(int at) => (int)Math.Min(_brokers[at].Log.FirstOpen ?? int.MaxValue,
        Math.Min(_brokers[at].State.HighWatermark, _brokers[at].State.Log.End - 1));

    private Broker Compacted(int at, bool forgets)
    {
        var log = _brokers[at].Log.Compact(_cores[at], CompactableUpTo(at), forgets, out var below);
        return (below > 0 ? _brokers[at].Forgetting(below) : _brokers[at]) with { Log = log };
    }

    private CompactionWorld OnCompact(int at, bool forgets)
    {
        var compacted = Compacted(at, forgets);
        var reached = compacted.Horizon == _brokers[at].Horizon ? Reached : Reached | Forgotten;
        return With(at, compacted) with { Reached = reached };
    }

    private CompactionWorld OnRestart(int at)
    {
        var (broker, state) = (_brokers[at], _brokers[at].State);
        var restarted = _cores[at].Recover(state.Log, state.Settings, cleanly: true);
        return (With(at, broker.Forgetting(state.Log.End) with { State = restarted }) with { _hasRestarted = true })
            .Appoint(_leader);
    }

    /// <summary>Begins a leader epoch, in which each follower compares its log at once.</summary>
    private CompactionWorld Appoint(int leader)
    {
        var (world, epoch) = (this with { _leader = leader, _epoch = _epoch + 1 }, new LeaderEpoch(_epoch + 1));
        var isr = BrokerSet.Of(InSync.Select(at => new BrokerId(at + 1)));
        var order = new LeaderAndIsrReceived(new(new(leader + 1), epoch, isr, [], 1, epoch.Value), All, 0);
        for (var at = 0; at < _brokers.Length; at++) world = world.Take(at, order);
        for (var at = 0; at < _brokers.Length; at++)
            while (world._brokers[at].State is { Phase: ReplicaPhase.Truncating, AskedEpoch: var asked })
            {
                var (error, end) = _cores[leader].EpochEndOffset(world._brokers[leader].State, epoch, asked);
                world = world.Take(at, new EpochEndAnswered(epoch, asked, error, end));
            }
        return world.Replicate();
    }

    private CompactionWorld Take(int at, ReplicaInput input)
    {
        var step = _cores[at].Take(_brokers[at].State, input);
        var log = _brokers[at].Log.Entries.RemoveAll(entry => entry.Offset >= step.State.Log.End);
        return Judged(at, input, step).With(at, _brokers[at] with { State = step.State, Log = new(log) });
    }

    private CompactionWorld Judged(int at, ReplicaInput input, Step<ReplicaState, ReplicaEffect> step) =>
        ProvedModels.RefusesCopy(_cores[at], _brokers[at].State, input, step, _setup.Checks) is { } why
            ? this with { _objection = _objection ?? Objection.Of(why, $"Broker {at + 1}", at + 1) }
            : this;

    private CompactionWorld With(int at, Broker broker) => this with { _brokers = _brokers.SetItem(at, broker) };

    private sealed partial record Broker(ReplicaState State, CompactedLog Log, Horizon Horizon) : IFingerprinted
    {
        public Broker Forgetting(long below) =>
            this with { Horizon = new(Math.Max(Horizon.Offset, below), Horizon.Version + 1) };
    }
}
