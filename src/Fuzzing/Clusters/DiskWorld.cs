using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Specifications.Events;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Clusters;

/// <summary>Runs a controller over replicas whose disks lose records, come back older, fill up or go offline, and
/// restores ZooKeeper from a backup. The controller's choices are judged by the records that the replicas really have.
/// </summary>
internal sealed class DiskWorld(Rules rules) : OnePartitionWorld<DiskWorld>(rules), IWorld<DiskWorld>
{
    private const string ElectsByLog = "the log that contains all others leads", Waits = "logs have diverged",
        NoticesRestore = "a replica knows a later epoch than ZooKeeper", FullLeads = "a full replica leads",
        OutvotesOldDisk = "an election outvotes an old disk";

    private static readonly ImmutableArray<RandomEvent<DiskWorld>> Events =
    [
        new("the leader replicates", w => w.Replicate(), w => w.CanAppend),
        new("retention deletes a record", w => w.ApplyRetention(w.Dice.AnyIn(w.Replicas)), w => w.CanAppend),
        new("a broker restarts", w => w.Restart([w.Dice.AnyIn(w.Replicas)], damages: false)),
        new("all brokers restart", w => w.Restart(w.Replicas, damages: false)),
        new("a broker dies", w => w.Kill(w.Dice.AnyIn(w.Replicas))),
        new("disks lose records", w => w.Restart(w.Dice.OneIn(2) ? w.Replicas : w.Dice.SomeOf(w.Replicas), true)),
        new("a disk is copied", w => w.CopyDisk(w.Dice.AnyIn(w.Replicas))),
        new("a disk comes back older", w => w.PutDiskBack(), w => w._copy is not null),
        new("the wait for reports ends", w => w.EndWaits(), w => w.Node.Alarms.Any(alarm => alarm is ReportsDue)),
        new("a disk fills up or fails", w => w.FillOrFailFolder(w.Dice.AnyIn(w.Replicas))),
        new("full disks get room", w => w.FreeDisks()),
        new("ZooKeeper is backed up", w => w._backup = w.Stored),
        new("!ZooKeeper is restored", w => w.Restore(), w => w._backup is not null),
        new("!an operator accepts the loss", w => w.ElectUncleanly(), w => HasNoCandidate(w.Stored!)),
    ];

    private ImmutableDictionary<BrokerId, SimulatedLog> _logs = [];

    /// <summary>The real state of each replica's log directory, and the last that its broker has reported.</summary>
    private ImmutableDictionary<BrokerId, FolderState> _folders = [], _reported = [];

    /// <summary>The leader's log at the last commit.</summary>
    private SimulatedLog _committed = new();

    /// <summary>How many disks have come back older since all replicas have had all records. ZooKeeper's counts too.
    /// </summary>
    private int _oldDisks;

    /// <summary>Whether anything worse has happened since then.</summary>
    private bool _mayLose;

    private (BrokerId Broker, SimulatedLog Log)? _copy;
    private PartitionState? _backup;
    private bool _acceptsLoss, _hasShownRestore;
    private long _lastCall;

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } =
        [ElectsByLog, Waits, NoticesRestore, FullLeads, OutvotesOldDisk];

    /// <summary>The replicas that can serve, as far as the controller has been told.</summary>
    private BrokerSet Usable =>
        [.. Replicas.Where(id => IsUp(id) && _reported.GetValueOrDefault(id) != FolderState.Offline)];

    private BrokerSet WithRoom => [.. Usable.Where(id => _reported.GetValueOrDefault(id) == FolderState.Working)];

    private bool CanAppend => Stored!.Leader != BrokerId.None && Works(Stored.Leader);

    protected override void Start()
    {
        CreateTopic([.. Enumerable.Range(2, Dice.AnyOf(2, 3, 3)).Select(id => new BrokerId(id))], Dice.AnyOf(1, 2));
        _logs = Replicas.ToImmutableDictionary(id => id, _ => new SimulatedLog());
        foreach (var id in Replicas.Add(Me)) Register(id, new([]));
        Connect();
        Settle();
    }

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private static bool HasNoCandidate(PartitionState state) =>
        state.Isr.Union(state.Elr).Union(state.LastKnown).IsEmpty;

    private bool IsUp(BrokerId id) => Ensemble[MetadataKey.Broker(id)] is not null;

    private bool Works(BrokerId id) => IsUp(id) && _folders.GetValueOrDefault(id) == FolderState.Working;

    private void Change(BrokerId id, Func<SimulatedLog, SimulatedLog> change) =>
        _logs = _logs.SetItem(id, change(_logs[id]));

    /// <summary>The leader appends a record. The followers that copy it are in sync.</summary>
    private void Replicate()
    {
        var (leader, epoch) = (Stored!.Leader, Stored.LeaderEpoch);
        BrokerSet copying = [leader, .. Replicas.Where(id => Works(id) && !Dice.OneIn(3))];
        Note(() => $"the replicas {copying} store a record");
        var appended = _logs[leader].Append(epoch);
        if (copying.Count >= MinInSync) _committed = appended;
        if (copying.Count >= MinInSync && Dice.OneIn(2)) appended = appended.AsCommitted();
        if (copying.Count == Replicas.Length && _mayLose) (_copy, _backup) = (null, null);      // of another history
        if (copying.Count == Replicas.Length) (_oldDisks, _mayLose) = (0, false);
        foreach (var id in copying) Change(id, _ => appended);
        ChangeIsr(copying);
        Settle();
    }

    private void CopyDisk(BrokerId id) => _copy = (id, _logs[id]);

    /// <summary>Nothing on the disk shows its age. The other brokers restart too, or some stay down.</summary>
    private void PutDiskBack()
    {
        var (old, log) = _copy!.Value;
        Change(old, _ => log);
        _mayLose |= ++_oldDisks >= MinInSync;
        Boot(old, FolderState.Working, reportsLoss: false);
        foreach (var id in Replicas.Where(id => id != old && !Dice.OneIn(4)))
            if (Dice.OneIn(3)) Ensemble = Ensemble.Remove(MetadataKey.Broker(id));
            else Boot(id, FolderState.Working, reportsLoss: false);
        Settle();
    }

    private void EndWaits()
    {
        foreach (var alarm in Node.Alarms.OfType<ReportsDue>().ToList()) Give(new AlarmFired(alarm));
        Settle();
        Require("CTRL-LEAD-11", "a partition has a leader once as many candidates run as a write needs copies",
            Stored!.Leader != BrokerId.None || Stored.Elr.Count(Usable.Contains) < MinInSync, () => $"{Stored}");
    }

    private void ApplyRetention(BrokerId id)
    {
        Note(() => $"retention deletes the oldest record of broker {id}");
        Change(id, log => log.AfterRetention());
    }

    private void Kill(BrokerId id)
    {
        Note(() => $"broker {id} dies");
        Ensemble = Ensemble.Remove(MetadataKey.Broker(id));
        Settle();
    }

    private void Restart(ImmutableArray<BrokerId> brokers, bool damages)
    {
        foreach (var id in brokers)
        {
            _mayLose |= damages;
            if (damages) Change(id, log => log.Damaged(Dice));
            Boot(id, FolderState.Working, reportsLoss: damages);
        }
        Settle();
    }

    /// <summary>A broker starts again when one of its log directories fills up or fails.</summary>
    private void FillOrFailFolder(BrokerId id)
    {
        Boot(id, Dice.AnyOf(FolderState.Full, FolderState.Full, FolderState.Offline), reportsLoss: false);
        Settle();
    }

    private void FreeDisks() => _folders = _folders.RemoveRange(
        Replicas.Where(id => _folders.GetValueOrDefault(id) == FolderState.Full));

    private void Boot(BrokerId id, FolderState folder, bool reportsLoss)
    {
        var log = _logs[id];
        Note(() => $"broker {id} starts with a {folder} directory, and {log}");
        (_folders, _reported) = (_folders.SetItem(id, folder), _reported.Remove(id));
        var lostPower = Dice.OneIn(3);
        Register(id, new([], TailKept: !lostPower)
        {
            IsRestart = true,
            Flushes = lostPower,
            Lost = new(reportsLoss ? [Partition] : []),
        });
    }

    /// <summary>If the operator marks the log directories, the brokers report the restore as a loss.</summary>
    private void Restore()
    {
        var isMarked = Dice.OneIn(3);
        _mayLose |= ++_oldDisks >= MinInSync || _backup!.Isr.Union(_backup.Elr).Count < MinInSync;
        Note(() => $"ZooKeeper is restored with {_backup}");
        Ensemble = Ensemble.Expire().Put(MetadataKey.Partition(Partition), new PartitionEntry(_backup!));
        foreach (var id in Replicas) Boot(id, FolderState.Working, reportsLoss: isMarked);
        Connect();
        Settle();
    }

    private void ElectUncleanly()
    {
        _acceptsLoss = _mayLose = true;
        Give(new HoldElections(new(++_lastCall), [Partition], All: false, Unclean: true, TimeoutMs: 1000));
        Settle();
        Require("CTRL-LEAD-9", "an unclean election finds a leader if a replica can serve",
            Usable.IsEmpty || Stored!.Leader != BrokerId.None);
        _acceptsLoss = false;
    }

    private Answered Respond(Send send) => new(send.To, send.Request.BrokerEpoch, ErrorCode.None,
        send.Request is LeaderAndIsr { Partitions: [var order] } ? [Obey(send.To, order.State)] : []);

    private PartitionAnswer Obey(BrokerId id, PartitionState state)
    {
        var folder = _folders.GetValueOrDefault(id);
        var answer = new PartitionAnswer(Partition, ErrorCode.None) { Folder = folder };
        _reported = _reported.SetItem(id, folder);
        if (folder == FolderState.Offline) return answer with { Error = ErrorCode.KafkaStorageError };
        if (state.LeaderEpoch < _logs[id].KnownEpoch)
        {
            _hasShownRestore |= Stored!.LeaderEpoch < _logs[id].KnownEpoch && !HasNoCandidate(Stored);
            return answer with { Error = ErrorCode.StaleControllerEpoch, Extent = _logs[id].Extent };
        }
        Require("CTRL-LEAD-12", "a leader has all committed records, even if one disk has come back older",
            state.Leader != id || _mayLose || _logs[id].Covers(_committed), DescribeLogs);
        Change(id, log => (state.Leader == id ? log.AsComplete() : log) with { KnownEpoch = state.LeaderEpoch });
        if (folder == FolderState.Full && state.Isr.Count > 1 && state.Isr.Contains(id))
            return answer with { Error = ErrorCode.KafkaStorageError };
        return state.Leader == BrokerId.None ? answer with { Extent = _logs[id].Extent } : answer;
    }

    protected override void Check(Input input, ControllerStep step) => Reach(NoticesRestore, _hasShownRestore);

    protected override void CheckStored(PartitionState? before, PartitionState after)
    {
        Require("CTRL-DISK-3", "once a replica reports a later epoch than ZooKeeper's, the ISR and ELR are emptied",
            !_hasShownRestore || HasNoCandidate(after));
        _hasShownRestore = false;
        if (before is null || after.Leader == BrokerId.None) return;
        if (before.Leader == after.Leader)
            Require("CTRL-DISK-4", "a follower with a working disk stays in the ISR",
                before.Isr.Except(after.Isr).All(id => !WithRoom.Contains(id) || HasReport(id)));
        Reach(OutvotesOldDisk, !_mayLose && before.Restarted.Any(id => !_logs[id].Covers(_committed)));
        if (!HasNoCandidate(before)) return;

        Require("CTRL-DISK-2", "without an intact replica, the longest log with the latest epoch leads",
            Usable.All(id => _logs[id].Recency.CompareTo(_logs[after.Leader].Recency) <= 0), DescribeLogs);
        Require("CTRL-DISK-2", "unless an operator accepts the loss, a leader has every record that any replica has",
            _acceptsLoss || ContainsAll(after.Leader), DescribeLogs);
        Reach(ElectsByLog, !_acceptsLoss);
    }

    private void Settle()
    {
        Settle(Respond);
        var state = Stored!;
        Require("CTRL-DISK-3", "the stored epoch catches up with the one that the replicas know",
            Usable.All(id => _logs[id].KnownEpoch <= state.LeaderEpoch), () => $"{state}");
        Require("CTRL-DISK-4", "a live ISR member leads, and a full replica is in the ISR only if it is alone",
            state.Leader == BrokerId.None ? !state.Isr.Except(state.Restarted).Any(Usable.Contains)
                : Usable.Contains(state.Leader)
                && (state.Isr.IsSubsetOf(WithRoom) || state.Isr.Equals(BrokerSet.Of([state.Leader]))),
            () => $"{state}, although {Usable} can serve and {WithRoom} have room");
        Reach(FullLeads, Usable.Except(WithRoom).Contains(state.Leader));
        if (!HasNoCandidate(state) || Usable.Count < Replicas.Length) return;

        var best = Replicas.GroupBy(id => (_logs[id].Recency, -_logs[id].LostBelow)).MaxBy(alike => alike.Key)!;
        Require("CTRL-DISK-2", "a partition doesn't wait for an operator if its best log contains all others",
            !best.All(ContainsAll), DescribeLogs);
        Reach(Waits, !_logs.Values.Any(log => log.HasLostEverything));
    }

    private bool HasReport(BrokerId id) =>
        Ensemble[MetadataKey.Broker(id)]?.Value is BrokerRegistration { IsAdmitted: false };

    /// <summary>A log that is gone completely may be on a disk that isn't mounted, and so have any record.</summary>
    private bool ContainsAll(BrokerId leader) => Replicas.All(id => Usable.Contains(id)
        && !_logs[id].HasLostEverything && (id == leader || _logs[leader].Covers(_logs[id])));

    private string DescribeLogs() => string.Join("; ", Replicas.Select(id => $"broker {id} has {_logs[id]}"));
}
