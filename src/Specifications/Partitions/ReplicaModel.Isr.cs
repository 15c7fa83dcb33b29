using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Models how a correct leader changes the ISR that is stored in ZooKeeper (REPL-ISR).</summary>
internal sealed partial record ReplicaModel
{
    /// <summary>The brokers that might be in the ISR while the leader is unsure what ZooKeeper has stored. For example,
    /// the leader may be waiting for ZooKeeper to confirm a new ISR. To be safe, the leader commits a record only when
    /// these brokers have it, in addition to the members of the last confirmed ISR.</summary>
    private BrokerSet _possibleIsr = [];

    /// <summary>The leader's unanswered request to ZooKeeper, or null if there is none.</summary>
    public ReplicaEffect? StoreRequest { get; private set; }

    private BrokerSet Isr => Partition!.Isr;

    private void TakeAsLeader(ReplicaInput input)
    {
        switch (input, StoreRequest)
        {
            case (AlarmFired { Alarm: ReplicaAlarm.LagCheck } i, _):
                ProposeIsr([.. Isr.Where(broker => KeepsUp(broker, i.NowMs))]);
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

    /// <summary>Specifies when the leader must write a new ISR to ZooKeeper. The write is required unless it would
    /// change nothing, or ZooKeeper hasn't answered the leader's previous request yet.</summary>
    private void ProposeIsr(BrokerSet isr, FetchReceived? joiner = null)
    {
        var known = Partition!;
        BrokerSet eligible = IsLargeEnough(isr) ? [] : [.. Candidates(known).Where(broker => !isr.Contains(broker))];
        if (StoreRequest is not null || (isr.Equals(known.Isr) && eligible.Equals(known.Elr))) return;

        _possibleIsr = isr;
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
        (StoreRequest, _possibleIsr) = (null, []);
    }
}
