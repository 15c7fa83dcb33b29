using System.Buffers.Binary;
using Reference.Checking;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>An event that happens at a single server.</summary>
/// <remarks>Most events come with a number. The comment on each event says what the number means.</remarks>
public enum LocalMove
{
    /// <summary>The server starts, and reads the data on its disk.</summary>
    Start,

    /// <summary>One or more writes of the server reach its disk, the oldest first.</summary>
    /// <remarks>The number says how many writes.</remarks>
    Persist,

    /// <summary>An alarm of the server rings, for example because of a timeout.</summary>
    /// <remarks>The number says which alarm.</remarks>
    Alarm,

    /// <summary>The server proposes a new transaction to the other servers.</summary>
    /// <remarks>The number is the content of the transaction.</remarks>
    Propose,

    /// <summary>The server is asked to write a snapshot of its data to disk.</summary>
    Snapshot,

    /// <summary>The server has finished writing its snapshot to disk.</summary>
    SnapshotDone,

    /// <summary>The server crashes. Some of its unfinished writes may be on disk nevertheless.</summary>
    /// <remarks>The number says how many.</remarks>
    Crash,

    /// <summary>The server crashes, and loses all data on its disk.</summary>
    Lose,

    /// <summary>The simulation appoints a leader without an election.</summary>
    /// <remarks>The number is the index of the leader.</remarks>
    Named,
}

/// <summary>A message that a server sends to another server. If the message is null, the server closes the connection
/// instead.</summary>
public readonly record struct LinkEffect(int Peer, Message? Message);

/// <summary>The result of an event at a single server.</summary>
/// <param name="Next">The server after the event.</param>
/// <param name="Core">The step of the server's state machine, or null if it took no step.</param>
/// <param name="Links">The messages that the server sent and the connections that it closed, in order.</param>
/// <param name="Lost">The number of writes that a crash removed.</param>
public sealed record LocalStep(ZabServer Next, (NodeState Before, Input Input, Step<NodeState, Effect> Step)? Core,
    ImmutableArray<LinkEffect> Links, int Lost = 0);

/// <summary>A simulated server of an ensemble. It has a state machine, a disk, alarms, and the transactions that it has
/// applied.</summary>
/// <param name="State">The state of the state machine, or null while the server is down.</param>
/// <param name="Disk">The data that is certainly on disk.</param>
/// <param name="Stored">The transactions in the last snapshot on disk.</param>
/// <param name="Pending">The writes in flight to the disk. After a crash, only the first ones may be on disk.</param>
/// <param name="Alarms">The alarms that are set. Bit a stands for alarm a.</param>
/// <param name="Service">The transactions that the service has applied.</param>
/// <param name="Snapshot">The snapshot that is in flight to the disk, or null.</param>
/// <param name="Joined">Whether the server has taken part in the present round of a simulation without
/// elections.</param>
public sealed partial record ZabServer(NodeState? State, Durable Disk, Sequence<Entry> Stored, Sequence<Write> Pending,
    int Alarms, Sequence<Entry> Service, (Zxid Zxid, Sequence<Entry> Content)? Snapshot, bool Joined = false)
    : IFingerprinted
{
    /// <summary>The transactions that would survive a power failure. Null unless the server started with unflushed data
    /// and hasn't flushed it yet.</summary>
    /// <remarks>Data that the server read from the page cache may not be on the disk yet.</remarks>
    public History? Synced { get; init; }

    /// <summary>Creates a server that is stopped, with the given contents on its disk.</summary>
    public static ZabServer With(Durable disk) => new(null, disk, [], [], 0, [], null);

    /// <summary>Simulates an event at this server, and returns the resulting changes.</summary>
    public LocalStep After(ZabSetup setup, int i, LocalMove move, int number = 0)
    {
        switch (move)
        {
            case LocalMove.Persist:
                var disk = this;
                for (var w = 0; w < number; w++) disk = Written(disk, Pending[w]);
                if (disk.Disk.History != Disk.History) disk = disk with { Synced = null };
                return (disk with { Pending = Pending.RemoveFirst(number) }).Take(setup, i, new Persisted(number));
            case LocalMove.Alarm:
                return (this with { Alarms = Alarms & ~(1 << number) }).Take(setup, i, new AlarmRang((Alarm)number));
            case LocalMove.Propose:
                return Take(setup, i, new Proposed(Numbered(number)));
            case LocalMove.Start:
                return (this with { State = Peer.Recover(Disk), Service = Stored }).Take(setup, i, new Started());
            case LocalMove.Snapshot:
                return Take(setup, i, new SnapshotWanted());
            case LocalMove.SnapshotDone:
                var (zxid, content) = Snapshot!.Value;
                return (this
                    with { Snapshot = null, Stored = content, Disk = Disk
                        with { History = Disk.History.TrimmedTo(zxid) } }).Take(setup, i, new SnapshotTaken(zxid));
            case LocalMove.Crash:
                if (number > Pending.Count) return new(With(Disk with { History = Synced! }), null, [], 1);
                var left = this;
                for (var w = 0; w < number; w++) left = Written(left, Pending[w]);
                if (!setup.SyncsWhatItReads && left.Disk.History != Disk.History)
                    left = left with { Synced = Synced ?? Disk.History };
                return new(left with { State = null, Pending = [], Alarms = 0, Service = [], Snapshot = null }, null,
                    [], Pending.Count - number);
            case LocalMove.Lose:
                return new(With(Durable.Empty), null, [], Pending.Count);
            case LocalMove.Named when number != i && !State!.HasVote:
                return (this with { State = Joining(setup, i, number) })
                    .Take(setup, i,
                        new Received(new(number + 1),
                            new Notification(new(new(number + 1), 0, Zxid.Zero), State.Round, Standing.Leading)));
            case LocalMove.Named:
                return (this with { State = Stuffed(number) }).Take(setup, i, new AlarmRang(Alarm.ElectionSettles));
            default:
                throw new ArgumentOutOfRangeException(nameof(move), move, "there is no such event");
        }
    }

    /// <summary>Passes an input to this server's state machine, and carries out those resulting effects that are local
    /// to the server.</summary>
    public LocalStep Take(ZabSetup setup, int i, Input input)
    {
        var before = State!;
        var step = setup.Peers[i].Take(before, input);
        if (setup.Grain != Grain.Whole) step = step with { State = Abstract(setup.Grain, step.State) };
        var server = this with { State = step.State };
        var links = ImmutableArray.CreateBuilder<LinkEffect>();
        foreach (var effect in step.Effects)
        {
            switch (effect)
            {
                case Send send when IsShown(setup.Grain, send.Message): links.Add(new(send.To.Value - 1, send.Message));
                break;
                case SendSnapshot snapshot: links.Add(
                    new(snapshot.To.Value - 1, new Snap(server.Service.IsEmpty ? Zxid.Zero
                        : server.Service[^1].Zxid, Content(server.Service)))); break;
                case Disconnect disconnect: links.Add(new(disconnect.Peer.Value - 1, null)); break;
                case Reference.Zab.Persist persist: server = server
                    with { Pending = server.Pending.Add(persist.Write) }; break;
                case SetAlarm alarm when setup.Grain == Grain.Whole: server = server
                    with { Alarms = server.Alarms | 1 << (int)alarm.Alarm }; break;
                case Deliver deliver: server = server
                    with { Service = server.Service.Add(new(deliver.Zxid, deliver.Txn)) }; break;
                case Restore restore: server = server with { Service = Content(restore.Content) }; break;
                case TakeSnapshot taken: server = server with { Snapshot = (taken.Zxid, server.Service) }; break;
            }
        }
        return new(server, (before, input, step), links.DrainToImmutable());
    }

    /// <summary>The timeout that applies to the server's current ZAB phase, or null if no timeout applies.</summary>
    /// <remarks>This is for simulations that don't record which alarms are set.</remarks>
    public Alarm? TimeOut => State switch
    {
        null => null,
        { Phase: Phase.Election, Settling: true } => Alarm.ElectionSettles,
        { Phase: Phase.Election } => null,
        { Phase: Phase.Discovery } => Alarm.Discovery,
        { Phase: Phase.Synchronization } => Alarm.Synchronization,
        { Leading: not null } => Alarm.QuorumCheck,
        _ => Alarm.LeaderSilent,
    };

    /// <summary>Removes unimportant details from a server's state, so that the explorer has fewer states to
    /// visit.</summary>
    /// <remarks>For example, a leader forgets which followers it has heard, so it may step down at any check.</remarks>
    private static NodeState Abstract(Grain grain, NodeState s)
    {
        if (s.Leading is { } term && term.Learners.Any(l => l.Heard))
            s = s with { Leading = term with { Learners = [.. term.Learners.Select(l => l with { Heard = false })] } };
        if (grain != Grain.Oracle) return s;
        return s
            with { Round = 0, Settling = false, Ballots = ImmutableSortedDictionary<NodeId, Notification>.Empty,
                Vote = s.Phase == Phase.Election ? default : new(s.Vote.Candidate, 0, Zxid.Zero) };
    }

    private static bool IsShown(Grain grain, Message message) => grain switch
    {
        Grain.Oracle => message is not Notification,
        Grain.Election => message is Notification,
        _ => true,
    };

    /// <summary>Returns the server's state as if the server had received enough votes to elect the given leader. Some
    /// simulations use this method to skip the election.</summary>
    /// <remarks>All servers vote for <paramref name="leader"/>, which says that it leads.</remarks>
    private NodeState Stuffed(int leader)
    {
        var vote = new Vote(new(leader + 1), 0, Zxid.Zero);
        return State! with
        {
            Vote = vote,
            Settling = true,
            Ballots = State.Connected.Add(vote.Candidate).ToImmutableSortedDictionary(id => id, Ballot),
        };

        Notification Ballot(NodeId from) =>
            new(vote, State.Round, from == vote.Candidate ? Standing.Leading : Standing.Looking);
    }

    /// <summary>Returns the state of a non-voting server after it has learned who the leader is. Simulations that skip
    /// elections use this method.</summary>
    /// <remarks>All other servers say that they have a leader.</remarks>
    private NodeState Joining(ZabSetup setup, int i, int leader) => State! with
    {
        Ballots = setup.Members.Remove(new(i + 1))
            .ToImmutableSortedDictionary(id => id,
                id =>
                new Notification(new(new(leader + 1), 0, Zxid.Zero), State.Round, id.Value == leader + 1
                    ? Standing.Leading : Standing.Following)),
    };

    /// <summary>Applies one write to a simulated server's disk, and returns the updated server.</summary>
    /// <remarks>A transaction that the snapshot already contains is skipped, as after a real restart.</remarks>
    private static ZabServer Written(ZabServer server, Write write) => write switch
    {
        Append a when a.Zxid <= server.Disk.History.Base => server,
        InstallSnapshot s => server with { Disk = server.Disk.After(write), Stored = Content(s.Content) },
        _ => server with { Disk = server.Disk.After(write) },
    };

    private static Payload Numbered(int number)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        return new(bytes);
    }

    /// <summary>Creates a snapshot of the applied transactions. The snapshot contains the zxid and the content of each
    /// transaction.</summary>
    private static Payload Content(Sequence<Entry> service)
    {
        var bytes = new byte[service.Count * 12];
        for (var e = 0; e < service.Count; e++)
        {
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(e * 12), service[e].Zxid.Value);
            service[e].Txn.Bytes.Span.CopyTo(bytes.AsSpan(e * 12 + 8));
        }
        return new(bytes);
    }

    private static Sequence<Entry> Content(Payload snapshot)
    {
        var service = Sequence<Entry>.Empty;
        for (var bytes = snapshot.Bytes; bytes.Length > 0; bytes = bytes[12..])
            service = service.Add(new(new(BinaryPrimitives.ReadInt64BigEndian(bytes.Span)), new(bytes[8..12])));
        return service;
    }
}
