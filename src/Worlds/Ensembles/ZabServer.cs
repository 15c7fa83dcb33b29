using System.Buffers.Binary;
using Reference.Checking;
using Reference.Worlds.Nodes;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>An event that happens at a single server.</summary>
/// <remarks>Some events use the argument <c>number</c> of <see cref="ZabServer.After"/>.</remarks>
public enum LocalMove
{
    /// <summary>The server starts, and reads the data on its disk.</summary>
    Start,

    /// <summary>The event in which the disk completes one or more of the server's pending writes, oldest
    /// first.</summary>
    /// <remarks><c>number</c> is the number of writes.</remarks>
    Persist,

    /// <summary>The event in which one of the server's timers fires.</summary>
    /// <remarks><c>number</c> identifies the alarm.</remarks>
    Alarm,

    /// <summary>The server proposes a new transaction to the other servers.</summary>
    /// <remarks><c>number</c> is the content of the transaction.</remarks>
    Propose,

    /// <summary>The server is asked to write a snapshot of its data to disk.</summary>
    Snapshot,

    /// <summary>The server has finished writing its snapshot to disk.</summary>
    SnapshotDone,

    /// <summary>The server crashes. Some of its unfinished writes may be on disk nevertheless.</summary>
    /// <remarks><c>number</c> says how many pending writes survive. A value above the count of pending writes means
    /// that they are all lost, together with the page cache.</remarks>
    Crash,

    /// <summary>The server crashes, and loses all data on its disk.</summary>
    LoseDisk,

    /// <summary>The simulation appoints a leader without an election.</summary>
    /// <remarks><c>number</c> is the index of the leader.</remarks>
    Appoint,

    /// <summary>The server notices that its disk has finished no write for too long.</summary>
    Overdue,

    /// <summary>The leader proposes a reconfig.</summary>
    /// <remarks><c>number</c> is the index of the new voters in the world's list of possible reconfigs.</remarks>
    Change,
}

/// <summary>A message that a server sends to another server. If the message is null, the server closes the connection
/// instead.</summary>
public readonly record struct LinkEffect(int Peer, Message? Message);

/// <summary>The result of an event at a single server.</summary>
/// <param name="Next">The server after the event.</param>
/// <param name="Core">The step of the server's state machine, or null if it took no step.</param>
/// <param name="Links">The messages that the server sent and the connections that it closed, in order.</param>
/// <param name="LostWrites">The number of writes that a crash removed.</param>
public sealed record LocalStep(ZabServer Next, (NodeState Before, Input Input, Step<NodeState, Effect> Step)? Core,
    ImmutableArray<LinkEffect> Links, int LostWrites = 0)
{
    /// <summary>A bit for each alarm that the step has set.</summary>
    internal int SetAlarms { get; init; }
}

/// <summary>A simulated server of an ensemble. It has a state machine, a disk, alarms, and the transactions that it has
/// applied.</summary>
/// <param name="State">The state of the state machine, or null while the server is down.</param>
/// <param name="Disk">The contents of the server's files. They survive a power failure if <see cref="Synced"/> is
/// null.</param>
/// <param name="DiskSnapshot">The transactions in the last snapshot on disk.</param>
/// <param name="Pending">The writes in flight to the disk. After a crash, only the first ones may be on disk.</param>
/// <param name="Alarms">The alarms that are set. Bit a stands for alarm a.</param>
/// <param name="Applied">The transactions that the service has applied.</param>
/// <param name="Snapshot">The snapshot that is in flight to the disk, or null.</param>
/// <param name="Joined">Whether the server has led or joined a leader since the simulation last appointed one.</param>
public sealed partial record ZabServer(
    NodeState? State, Durable Disk, Sequence<Entry> DiskSnapshot, Sequence<Write> Pending, int Alarms,
    Sequence<Entry> Applied, (Zxid Zxid, Sequence<Entry> Content)? Snapshot, bool Joined = false) : IFingerprinted
{
    /// <summary>The transactions that would survive a power failure, if the server's files contain unflushed writes. A
    /// crashed process can leave such writes in the page cache. Null if nothing is unflushed, because the files then
    /// survive in full.</summary>
    /// <remarks>Data that the server read from the page cache may not be on the disk yet.</remarks>
    public History? Synced { get; init; }

    /// <summary>In a world with a limit on rounds: 1, and 1 more for each time that this server has stopped leading or
    /// following since its start.</summary>
    internal int Round { get; init; } = 1;

    /// <summary>Creates a server that is stopped, with the given contents on its disk.</summary>
    public static ZabServer With(Durable disk) => new(null, disk, [], [], 0, [], null);

    /// <summary>Simulates an event at this server, and returns the resulting changes.</summary>
    public LocalStep After(ZabSetup setup, int i, LocalMove move, int number = 0)
    {
        switch (move)
        {
            case LocalMove.Persist:
                var disk = On(Node().AfterWrites(number));
                if (disk.Disk.History != Disk.History) disk = disk with { Synced = null };
                return disk.Take(setup, i, new Persisted(number));
            case LocalMove.Alarm:
                return (this with { Alarms = Alarms & ~(1 << number) }).Take(setup, i, new AlarmFired((Alarm)number));
            case LocalMove.Propose:
                return Take(setup, i, new Proposed(PayloadOf(number)));
            case LocalMove.Change:
                var version = PayloadOf((int)setup.Peers[i].NextVersion(State!).Counter);
                var change = new Payload(version.Bytes) { Members = setup.Wanted(i, State!, number) };
                return Take(setup, i, new Proposed(change));
            case LocalMove.Start:
                return (this with { State = Peer.Recover(Disk), Applied = DiskSnapshot }).Take(setup, i, new Started());
            case LocalMove.Overdue:
                return Take(setup, i, new WriteOverdue());
            case LocalMove.Snapshot:
                return Take(setup, i, new SnapshotWanted());
            case LocalMove.SnapshotDone:
                var zxid = Snapshot!.Value.Zxid;
                return On(Node().AfterSnapshot(zxid)).Take(setup, i, new SnapshotTaken(zxid));
            case LocalMove.Crash:
                if (number > Pending.Count) return new(With(Disk with { History = Synced! }), null, [], 1);
                var left = On(Node().AfterWrites(number));
                if (!setup.SyncsWhatItReads && left.Disk.History != Disk.History)
                    left = left with { Synced = Synced ?? Disk.History };
                left = left with { State = null, Pending = [], Alarms = 0, Applied = [], Snapshot = null, Round = 1 };
                return new(left, null, [], Pending.Count - number);
            case LocalMove.LoseDisk:
                return new(With(setup.DiskAfterLoss(i)), null, [], Pending.Count);
            case LocalMove.Appoint when number != i:
                var announcement = new Notification(new(new(number + 1), 0, Zxid.Zero), State!.Round, Standing.Leading)
                {
                    Members = new([new(number + 1)]) { Founders = setup.Members },
                };
                return Take(setup, i, new Received(new(number + 1), announcement));
            case LocalMove.Appoint:
                var winner = WithAllVotes(State!, i) with { Settling = setup.Peers[i].CanWin(State!) };
                return (this with { State = winner }).Take(setup, i, new AlarmFired(Alarm.ElectionSettles));
            default:
                throw new ArgumentOutOfRangeException(nameof(move), move, "there is no such event");
        }
    }

    /// <summary>Passes an input to this server's state machine. Carries out the resulting local actions, such as
    /// starting a disk write. Outgoing messages are returned to the caller.</summary>
    public LocalStep Take(ZabSetup setup, int i, Input input)
    {
        var before = State!;
        var mayCatchUp = setup.Scope == ZabScope.Oracle && before is { Leading: not null, Phase: Phase.Discovery }
            && input is Received { Message: AckEpoch };
        var step = setup.Peers[i].Take(
            mayCatchUp ? WithAllVotes(before with { IsBackingOff = true }, i) : before, input);
        if (setup.Scope == ZabScope.Oracle && input is Disconnected lost) step = KeptInOffice(before, lost.Peer, step);
        if (setup.Scope != ZabScope.Detailed) step = step with { State = Simplify(setup.Scope, step.State) };
        var (node, alarms, links) = (Node(), 0, ImmutableArray.CreateBuilder<LinkEffect>());
        foreach (var effect in step.Effects) node = node.After(effect, Send, SetAlarm);
        var next = On(node) with { State = step.State, Alarms = Alarms | alarms };
        if (setup.LimitsElections && before.Leader is not null && before.Leader != step.State.Leader)
            next = next with { Round = Round + 1 };
        return new(next, (before, input, step), links.DrainToImmutable()) { SetAlarms = alarms };

        void Send(NodeId to, Message? message)
        {
            if (message is null || IsSimulated(setup.Scope, message)) links.Add(new(to.Value - 1, message));
        }

        void SetAlarm(Alarm alarm) => alarms |= setup.Scope == ZabScope.Detailed ? 1 << (int)alarm : 0;
    }

    private PeerNode Node() => new(Disk, Pending, PeerNode.Service.Of(Applied), new(Disk.History.Base, DiskSnapshot),
        Snapshot is var (zxid, content) ? new(zxid, content) : null);

    private ZabServer On(PeerNode node) => this with
    {
        Disk = node.Disk,
        DiskSnapshot = node.Saved.Entries ?? [],
        Pending = node.Pending,
        Applied = node.Data.Entries ?? [],
        Snapshot = node.Saving is var (zxid, content) ? (zxid, content ?? []) : null,
    };

    /// <summary>The timer that can end the server's current ZAB phase by firing. Null if no such timer is
    /// running.</summary>
    /// <remarks>This is for simulations that don't record which alarms are set.</remarks>
    public Alarm? TimeOut => State switch
    {
        null => null,
        { Settling: true } => Alarm.ElectionSettles,
        { Phase: Phase.Election } => null,
        { Phase: Phase.Discovery } => Alarm.Discovery,
        { Phase: Phase.Synchronization } => Alarm.Synchronization,
        { Leading: not null } => Alarm.QuorumCheck,
        _ => Alarm.LeaderSilent,
    };

    /// <summary>Removes unimportant details from a server's state, so that the explorer has fewer states to
    /// visit.</summary>
    /// <remarks>For example, a leader forgets which followers have responded, so every quorum check fails.</remarks>
    private static NodeState Simplify(ZabScope scope, NodeState s)
    {
        if (s.Leading is { } term && term.Learners.Any(l => l.WasHeardFrom))
            s = s with
            {
                Leading = term with { Learners = [.. term.Learners.Select(l => l with { WasHeardFrom = false })] },
            };
        if (scope != ZabScope.Oracle) return s;
        return s with
        {
            Round = 0,
            Settling = false,
            SteadyVoters = [],
            IsBackingOff = false,
            Failures = 0,
            Dropouts = [],
            Ballots = ImmutableSortedDictionary<NodeId, Notification>.Empty,
            Vote = s.Phase == Phase.Election ? default : new(s.Vote.Candidate, 0, Zxid.Zero),
        };
    }

    /// <summary>An appointed leader has no votes to count, so it doesn't step down when a link breaks (ZAB-ELECT-9).
    /// That loses no run, because it can time out at any moment.</summary>
    private static Step<NodeState, Effect> KeptInOffice(NodeState before, NodeId lost, Step<NodeState, Effect> step) =>
        before.Leading is not { } term || step.State.Leading is not null
        || (term.CatchUp is not null && term.MostRecent?.Candidate == lost) ? step : new(before with
        {
            Connected = before.Connected.Remove(lost),
            Leading = term.Without(lost),
        }, []);

    private static bool IsSimulated(ZabScope scope, Message message) => scope switch
    {
        ZabScope.Oracle => message is not Notification,
        ZabScope.Election => message is Notification,
        _ => true,
    };

    /// <summary>Returns the state of an appointed leader as if all connected servers had voted for it.</summary>
    private static NodeState WithAllVotes(NodeState s, int i)
    {
        var ballot = new Notification(new(new(i + 1), 0, Zxid.Zero), s.Round, Standing.Looking);
        return s with { Vote = ballot.Vote, Ballots = s.Connected.ToImmutableSortedDictionary(id => id, _ => ballot) };
    }

    private static Payload PayloadOf(int number)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return new(bytes);
    }
}
