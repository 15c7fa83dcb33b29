using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Specifies how a leader changes the ISR in the metadata store (REPL-ISR).</summary>
internal sealed partial record ReplicaModel
{
    /// <summary>The new ISR that the leader is trying to write to the metadata store. Empty if no ISR change is
    /// pending.</summary>
    private BrokerSet _possibleMembers = [];

    /// <summary>The leader's request that the metadata store hasn't answered yet, or null.</summary>
    public ReplicaEffect? StoreRequest { get; private set; }

    private BrokerSet Isr => Partition!.Isr;

    private void TakeAsLeader(ReplicaInput input)
    {
        switch (input, StoreRequest)
        {
            case (AlarmRang { Alarm: ReplicaAlarm.LagCheck } i, _):
                Propose([.. Isr.Where(broker => KeepsUp(broker, i.NowMs))]);
                Expect(new SetAlarm(ReplicaAlarm.LagCheck));
                break;
            case (IsrWritten i, WriteIsr write) when i.LeaderEpoch == Epoch:
                LearnStored(Partition! with { Isr = write.Isr, Elr = write.Elr, Version = i.Version });
                break;
            case (IsrWriteFailed i, WriteIsr) when i.LeaderEpoch == Epoch:
                AskStore(new ReadState(Epoch));
                break;
            case (StateRead { State: { } read } i, ReadState) when i.LeaderEpoch == Epoch && read.LeaderEpoch == Epoch:
                if (read.Version < Partition!.Version) AskStore(new ReadState(Epoch));
                else LearnStored(read);
                break;
        }
    }

    private bool KeepsUp(BrokerId broker, long nowMs) => FollowerOn(broker) is not { } follower
        || follower.End == Log.End || follower.WasCaughtUpSince(nowMs - MaxLagMs);

    private bool IsLargeEnough(BrokerSet isr) => isr.Count >= Settings.MinInSync || isr.Count >= Replicas.Count;

    /// <summary>Expects the leader to write the given ISR to ZooKeeper. No write is expected if it would change
    /// nothing, or if the leader's previous request is still unanswered.</summary>
    private void Propose(BrokerSet isr, FetchReceived? joiner = null)
    {
        var known = Partition!;
        BrokerSet eligible = IsLargeEnough(isr) ? [] : [.. Candidates(known).Where(broker => !isr.Contains(broker))];
        if (StoreRequest is not null || (isr.Equals(known.Isr) && eligible.Equals(known.Elr))) return;

        _possibleMembers = isr;
        AskStore(new WriteIsr(Epoch, isr, eligible, known.ControllerEpoch, known.Version,
            joiner?.Replica ?? BrokerId.None, joiner?.BrokerEpoch ?? BrokerEpoch.Unknown));
    }

    private void AskStore(ReplicaEffect request)
    {
        StoreRequest = request;
        Expect(request);
    }

    private void LearnStored(PartitionState stored)
    {
        AdoptIfNewer(stored);
        (StoreRequest, _possibleMembers) = (null, []);
    }
}
