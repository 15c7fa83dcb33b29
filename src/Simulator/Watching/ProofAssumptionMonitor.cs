using Reference.Broker.Cluster;
using Reference.Checking;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Zab;

namespace Reference.Deterministic.Watching;

/// <summary>Checks whether a run meets the proofs' assumptions. The models check single steps, but the assumptions are
/// about restarts and the whole cluster. It tracks all topics, including those that may lose records.</summary>
internal sealed class ProofAssumptionMonitor(Action<Broken> report)
{
    private readonly Dictionary<PartitionId, PartitionProofMonitor> _partitions = [];
    private readonly Dictionary<BrokerId, BrokerRegistration> _registrations = [];

    /// <summary>For each server that has forgotten an epoch, the other voters that had accepted one when it last
    /// started, and still have that disk.</summary>
    private readonly Dictionary<NodeId, HashSet<NodeId>> _keepers = [];

    private long _inside, _outside;

    /// <summary>The first assumption that the ensemble has broken.</summary>
    public Assumption? Broken { get; private set; }

    /// <summary>Returns the observer for a replica that a broker has opened.</summary>
    public IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect> Of(int broker, PartitionId id,
        ReplicaState first) => TermsOf(id).Open(new(broker), first);

    /// <inheritdoc cref="PartitionProofMonitor.WhyNoReplicatedLog"/>
    public Assumption? WhyNoReplicatedLog(PartitionId id) => _partitions.GetValueOrDefault(id)?.WhyNoReplicatedLog;

    /// <summary>Checks the durable state with which an ensemble server starts. See <c>MayStart</c> in
    /// Zab.System.dfy.</summary>
    public void Starting(EnsembleHistory ensemble, NodeId node, Durable found)
    {
        var (disks, known) = (ensemble.Disks, ensemble.Disks[node]);
        foreach (var voter in disks.Keys.Where(server => disks[server].HasVote)) _keepers.Remove(voter);
        var isEmptied = known.AcceptedEpoch > 0 && found is { AcceptedEpoch: 0, HasVote: false };
        if (isEmptied ? found.History.Last != default : !Keeps(found, known)) Broken ??= Assumption.DiskIsWholeOrEmpty;
        if (isEmptied)
            foreach (var keepers in _keepers.Values) keepers.Remove(node);
        if (isEmptied || _keepers.ContainsKey(node))
            _keepers[node] = [.. ensemble.Members.Where(other => other != node && disks[other].AcceptedEpoch > 0)];
        if (_keepers.Values.Any(keepers => keepers.Count == 0)) Broken ??= Assumption.EmptiedServerHasAKeeper;
    }

    /// <summary>Takes the changes of the transaction that an ensemble server has just applied.</summary>
    public void Committed(Coordination.ServerState server)
    {
        (Broken is null ? ref _inside : ref _outside)++;
        foreach (var change in server.LastApplied!.Changes)
        {
            if (!change.Path.StartsWith("/brokers/", StringComparison.Ordinal)) continue;
            var znode = server.Committed.Tree.Find(change.Path);
            switch (change.Path.Split('/'))
            {
                case [_, _, "ids", var id]:
                    Register(new(int.Parse(id)), (BrokerRegistration?)Read(MetadataKey.Broker(new(int.Parse(id)))));
                    break;
                case [_, _, "topics", var topic, "partitions", var index, "state"]:
                    var partition = new PartitionId(topic, int.Parse(index));
                    TermsOf(partition).Store(((PartitionEntry?)Read(MetadataKey.Partition(partition)))?.State);
                    break;
            }

            MetadataValue? Read(MetadataKey key) =>
                znode is null ? null : ZnodeJson.Read(key, znode.Data.Span.ToArray(), znode.Version);
        }
    }

    /// <summary>Fails the run if committed records were lost while the proofs' assumptions held. Returns how many
    /// commits met those assumptions.</summary>
    public TheoremCoverage Conclude() => TheoremCoverage.Sum(_partitions.Values.Select(terms => terms.Conclude())) with
    {
        Ensemble = CommitCounts.Of(_inside, Broken, _outside),
    };

    /// <summary>A server may have been truncating its log only for an epoch that it hadn't entered yet.</summary>
    private static bool Keeps(Durable found, Durable known) =>
        found.AcceptedEpoch >= known.AcceptedEpoch && found.CurrentEpoch >= known.CurrentEpoch
        && (found.History.Last >= known.History.Last || found.AcceptedEpoch > known.CurrentEpoch);

    private void Register(BrokerId broker, BrokerRegistration? now)
    {
        _registrations.Remove(broker, out var before);
        if (now is null) return;
        _registrations[broker] = now;
        foreach (var (id, terms) in _partitions)
            if (Reports(now, id)) terms.Suspect(broker);
            else if (before is not null && Reports(before, id)) terms.Readmit(broker);

        static bool Reports(BrokerRegistration one, PartitionId id) => one.MayLackTails || one.Lost.Contains(id);
    }

    private PartitionProofMonitor TermsOf(PartitionId id) =>
        _partitions.GetValueOrDefault(id) ?? (_partitions[id] = new(id, report));
}
