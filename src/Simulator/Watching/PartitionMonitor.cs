using Reference.Broker.Cluster;
using Reference.Broker.Settings;
using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Wire.Protocol;
using AlarmFired = Reference.Replication.Replicas.AlarmFired;

namespace Reference.Deterministic.Watching;

/// <summary>Observes the replicas on all brokers and the partitions' znodes, and checks that committed records are and
/// stay on every replica that must have them. A record is identified by its offset and leader epoch.</summary>
internal sealed class PartitionMonitor(Action<Broken> report) : InvariantMonitor(report)
{
    private readonly Dictionary<PartitionId, Partition> _partitions = [];
    private readonly Dictionary<string, TopicAssignment> _assignments = [];
    private MetadataStore _store = MetadataStore.Empty;

    /// <summary>The znodes after the latest transaction.</summary>
    public ZnodeTreeVersion Tree { get; private set; } = new(null);

    /// <summary>The highest high watermark of each partition.</summary>
    public SeenEnds Ends { get; private set; } = SeenEnds.None;

    /// <summary>Receives the id of a broker that begins to lead a partition, or to change its ISR.</summary>
    public Action<int, PartitionId> Changing { get; init; } = (_, _) => { };

    /// <summary>Returns the observer for a replica that a broker has opened.</summary>
    public IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect> Of(BrokerSettings broker, PartitionId id,
        ReplicaState first)
    {
        if (!_partitions.TryGetValue(id, out var partition)) _partitions[id] = partition = new(this, id);
        var replica =
            new ReplicaObserver(partition, new(broker.BrokerId), new(broker.ReplicaLagTimeMaxMs)) { State = first };
        partition.Copies.Add(replica);
        return replica;
    }

    /// <summary>Returns the id of the leader that the ensemble has stored for a partition, or −1.</summary>
    public int LeaderOf(PartitionId id) => StateOf(id)?.Leader.Value ?? -1;

    /// <summary>Returns the end of that leader's log.</summary>
    public long? EndOf(PartitionId id) =>
        _partitions[id].Copies.FindLast(copy => copy.Broker.Value == LeaderOf(id))?.State.Log.End;

    /// <summary>Returns the name of the topic with an id, or an empty one.</summary>
    public string NameOf(Guid id) => _assignments.FirstOrDefault(topic => topic.Value.Id == id.ToTopicUuid()).Key ?? "";

    public bool IsRegistered(int broker) => Tree.Find($"/brokers/ids/{broker}") is not null;

    /// <summary>Takes the changes of the transaction that an ensemble server has just applied.</summary>
    public void Committed(Coordination.ServerState server)
    {
        (var before, var entries, Tree) = (_store, _store.Entries, Tree.Add(server.Committed.Tree));
        foreach (var change in server.LastApplied!.Changes)
            if (change.Path.Split('/') is ["", "brokers", "topics", var topic])
                Assign(topic, server.Committed.Tree.Find(change.Path));
            else if (KeyOf(change.Path) is { } key)
                entries = server.Committed.Tree.Find(change.Path) is not { } znode ? entries.Remove(key)
                    : entries.SetItem(key, new(ZnodeJson.Read(key, znode.Data.Span.ToArray(), znode.Version),
                        znode.Version, znode.Czxid, Owner: 0));
        if (entries == before.Entries) return;
        _store = before with { Entries = entries };
        var what = $"a change of {server.LastApplied.Changes[0].Path}";
        Check(MetadataStore.Invariants, _store, "the ensemble", what);
        Check(MetadataStore.StepInvariants, (before, _store), "the ensemble", what);
        foreach (var partition in _partitions.Values) partition.CheckIsr();
    }

    private PartitionState? StateOf(PartitionId id) =>
        (_store.Read(MetadataKey.Partition(id)).Node?.Value as PartitionEntry)?.State;

    private void Assign(string topic, Coordination.Node? znode)
    {
        if (!_assignments.Remove(topic, out var before)) before = new([]);
        if (znode is not { Data.Length: > 0 }) return;
        var now = _assignments[topic] =
            (TopicAssignment)ZnodeJson.Read(MetadataKey.Topic(topic), znode.Data.Span.ToArray(), znode.Version);
        foreach (var (index, (old, replicas)) in before.Partitions.Zip(now.Partitions).Index())
            _partitions.GetValueOrDefault(new(topic, index))?.CheckMove(old, replicas);
    }

    private static MetadataKey? KeyOf(string path) => path.Split('/') switch
    {
        ["", "controller"] => MetadataKey.Controller,
        ["", "controller_epoch"] => MetadataKey.ControllerEpoch,
        ["", "brokers", "topics", var topic, "partitions", var index, "state"] =>
            MetadataKey.Partition(new(topic, int.Parse(index))),
        _ => null,
    };

    /// <summary>Whether a replica has the record that <paramref name="other"/> has at an offset, or has dropped it by
    /// retention.</summary>
    private static bool Has(ReplicaState replica, ReplicaState other, long offset) =>
        offset < Math.Max(replica.Log.Start, other.Log.Start)
        || (offset < replica.Log.End && EpochAt(replica, offset) == EpochAt(other, offset));

    private static LeaderEpoch EpochAt(ReplicaState replica, long offset) =>
        replica.Log.Epochs.Entries.LastOrDefault(entry => entry.StartOffset <= offset).Epoch;

    /// <summary>A replica in one process of a broker. It keeps its last state when the process ends.</summary>
    private sealed class ReplicaObserver(Partition partition, BrokerId broker, LastFollowerFetches fetches)
        : IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>
    {
        public BrokerId Broker => broker;

        public LastFollowerFetches Fetches => fetches;

        public required ReplicaState State { get; set; }

        /// <summary>The requests with acks=all that have no response yet.</summary>
        public HashSet<long> Waiting { get; } = [];

        public void Stepped(ReplicaState before, ReplicaInput input, in Step<ReplicaState, ReplicaEffect> step) =>
            partition.Add(this, before, input, step);
    }

    /// <summary>The commit history of one partition, across all its replicas.</summary>
    private sealed class Partition(PartitionMonitor watch, PartitionId id)
    {
        /// <summary>Where each epoch's leader began it.</summary>
        private readonly Dictionary<LeaderEpoch, long> _starts = [];

        /// <summary>The state of the leader that has reached the highest high watermark, at that moment.</summary>
        private ReplicaState? _committer;

        public List<ReplicaObserver> Copies { get; } = [];

        private string Last => $"{id}: offset {_committer!.HighWatermark - 1} was committed in leader epoch "
            + $"{_committer.EnteredEpoch}";

        public void Add(
            ReplicaObserver copy, ReplicaState before, ReplicaInput input, Step<ReplicaState, ReplicaEffect> step)
        {
            var now = step.State;
            // A deleted replica keeps its last state, like one that has crashed.
            if (now.Partition is null) return;
            copy.State = now;
            if (now.Lead is { } lead) _starts.TryAdd(now.EnteredEpoch, lead.EpochStart);
            if (now.Lead is not null && before.Lead is null) watch.Changing(copy.Broker.Value, id);
            if (input is LeaderAndIsrReceived { State.Version: 0 } first)
                watch.Check([ClusterInvariants.NewPartitionsOutliveADisk],
                    (first.State, first.Replicas.Count, now.MinInSync), $"{id}", input);
            if (input is ProduceReceived { Acks: Acks.All } produce) copy.Waiting.Add(produce.Token);
            foreach (var effect in step.Effects) Add(copy, before, input, effect);
            if (now.Lead is not null && now.HighWatermark > (_committer?.HighWatermark ?? 0))
            {
                CheckLeader(copy);
                _committer = now;
                watch.Ends = watch.Ends.Report($"{id}", now.EnteredEpoch.Value, now.HighWatermark, out _);
                Copies.ForEach(CheckLeader);
                CheckIsr();
            }
            if (_committer is null) return;
            CheckLeader(copy);
            if (now.Partition.Isr.Contains(copy.Broker) && HasCommitted(before) && !HasCommitted(now))
                watch.Report(ClusterInvariants.TrustedReplicasHaveAcknowledgedRecords,
                    $"{Last}, but broker {copy.Broker} removed it when it took {input}");
            var offset = Math.Min(now.HighWatermark, _committer.HighWatermark) - 1;
            if (!Has(now, _committer, offset) && !IsGap(now, offset) && !IsGap(_committer, offset))
                watch.Report(PartitionHistory.LogsAgreeBelowTheHighWatermarks,
                    $"{Last}, but broker {copy.Broker} has another record at offset {offset}: its epochs are "
                    + $"{now.Log.Epochs}, and the leader's were {_committer.Log.Epochs}");
        }

        public void CheckMove(ImmutableArray<BrokerId> before, ImmutableArray<BrokerId> after)
        {
            if (_committer is null) return;
            var promised = Math.Min(_committer.MinInSync, after.Length);
            var trusted = MoveProperties.Trusted(before, watch.StateOf(id));
            watch.Check([MoveProperties.MovesKeepAcknowledgedRecords], (trusted.Count(HadCommitted),
                after.Count(HadCommitted), promised), $"{Last}, and the ensemble", $"a move to {BrokerSet.Of(after)}");
        }

        public void CheckIsr()
        {
            if (_committer is null || watch.StateOf(id) is not { } stored
                || stored.LeaderEpoch != _committer.EnteredEpoch) return;
            foreach (var member in stored.Isr)
                if (!HadCommitted(member))
                    watch.Report(ClusterInvariants.TrustedReplicasHaveAcknowledgedRecords,
                        $"{Last}, but broker {member} is in the stored ISR {stored.Isr} without it");
        }

        private void Add(ReplicaObserver copy, ReplicaState before, ReplicaInput input, ReplicaEffect effect)
        {
            switch (input, effect)
            {
                case (_, AnswerProduce answer) when copy.Waiting.Remove(answer.Token):
                    if (answer.Error == ReplicaError.None) CheckCopies(copy.State, answer.BaseOffset);
                    break;
                case (FetchReceived fetch, AnswerFetch { Error: ReplicaError.None } answer):
                    copy.Fetches.Add(fetch, answer.UpTo);
                    if (fetch.LeaderEpoch < before.EnteredEpoch)
                        watch.Report(SeenEpochs.None.Begin($"{id}", before.EnteredEpoch.Value)
                            .Accept($"{id}", fetch.LeaderEpoch.Value, $"a Fetch of broker {fetch.Replica}")!);
                    break;
                case (_, WriteIsr write):
                    watch.Changing(copy.Broker.Value, id);
                    if (input is not AlarmFired alarm) break;
                    foreach (var removed in before.Partition!.Isr.Except(write.Isr))
                        watch.Check([FollowerUnderLoad.FollowersThatKeepUpStayInTheIsr],
                            new(copy.Fetches.KeepsUp(removed, write.LeaderEpoch, alarm.NowMs), IsRemoved: true),
                            $"{id} on broker {copy.Broker}", input);
                    break;
            }
        }

        /// <summary>A broker may have lost records in a crash, so its earlier processes count, too.</summary>
        private bool HadCommitted(BrokerId broker) =>
            Copies.Exists(copy => copy.Broker == broker && HasCommitted(copy.State));

        /// <summary>A follower that copies a compacted log lets an epoch start before its first record (REPL-FETCH-2).
        /// It has no record in between, so that epoch says nothing there.</summary>
        private bool IsGap(ReplicaState replica, long offset) =>
            offset < replica.Log.End && offset < _starts.GetValueOrDefault(EpochAt(replica, offset));

        private bool HasCommitted(ReplicaState replica) => Has(replica, _committer!, _committer!.HighWatermark - 1);

        private void CheckLeader(ReplicaObserver copy)
        {
            if (_committer is not null && copy.State is { Lead: not null } leader
                && leader.EnteredEpoch >= _committer.EnteredEpoch && !HasCommitted(leader))
                watch.Report(PartitionHistory.CommittedIsNeverLost,
                    $"{Last}, but broker {copy.Broker} leads epoch {leader.EnteredEpoch} without it");
        }

        private void CheckCopies(ReplicaState leader, long offset)
        {
            var brokers = Copies.Where(copy => Has(copy.State, leader, offset)).DistinctBy(copy => copy.Broker).Count();
            if (brokers < Math.Min(leader.MinInSync, leader.Replicas.Count))
                watch.Report(PartitionHistory.AcknowledgedRecordsAreReplicated,
                    $"{id}: offset {offset} was acknowledged when {Words.Count(brokers, "broker")} had it");
        }
    }
}
