using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;
using MetadataKey = Reference.Replication.Controllers.MetadataKey;

namespace Reference.Worlds.Clusters;

/// <summary>The replicas. A follower's request and its response are one event.</summary>
internal sealed partial record TimedCluster
{
    private ReplicaState ReplicaOf(int i) => _replicas[i].Value.State;

    /// <summary>The parts of a leader's state whose change completes a delayed fetch.</summary>
    private static (ReplicaPhase, LeaderEpoch, long, long) NewsOf(ReplicaState s) =>
        (s.Phase, s.EnteredEpoch, s.Log.End, s.HighWatermark);

    private ReplicaStep StepReplica(int i, ReplicaInput input, FetchReply? fetched = null)
    {
        var before = _replicas[i].Value;
        var (node, step, breach) = _cores.Take(i, _replicas[i], input, fetched);
        (_replicas, _breach) = (_replicas.SetItem(i, node), _breach ?? breach);
        if (!step.ToStore.IsEmpty)
            Set(i, _brokers[i] with { ReplicaRequests = _brokers[i].ReplicaRequests.AddRange(step.ToStore) });
        if (node.Value.Request != before.Request)
            Set(i, _brokers[i] with { IsFetchHeld = false, IsFetchLost = false, FetchAge = 0 });
        foreach (var answer in step.ToProducers) AnswerClient(i, answer);
        if (NewsOf(before.State) == NewsOf(node.Value.State) && step.ToProducers.IsEmpty) return step;

        for (var follower = 0; follower < TimedClusterSetup.Size; follower++)
            if (AskedBy(follower) == i) Set(follower, _brokers[follower] with { IsFetchHeld = false });
        CheckReplicas(i, before);
        return step;
    }

    private void AskLeader(int i)
    {
        var (leader, request, broker) = (AskedBy(i), _replicas[i].Value.Request, _brokers[i]);
        var isReached = LinkOf(i, leader) == Link.Open && !broker.IsFetchLost;
        var unreached = isReached ? broker.Unreached.Remove(Id(leader)) : broker.Unreached.Add(Id(leader));
        Set(i, broker with { Unreached = unreached, FetchAge = 0, IsFetchLost = false });
        var epoch = (request as Fetch)?.LeaderEpoch ?? ((AskEpochEnd)request!).LeaderEpoch;
        if (!isReached) StepReplica(i, new LeaderUnreachable(epoch));
        else if (request is Fetch fetch) FetchFrom(leader, i, fetch);
        else if (request is AskEpochEnd ask)
        {
            var found = _cores.Replicas[leader].EpochEndOffset(ReplicaOf(leader), ask.LeaderEpoch, ask.Epoch);
            StepReplica(i, new EpochEndAnswered(ask.LeaderEpoch, ask.Epoch, found.Error, found.End));
        }
        if (_brokers[i].IsFetchLost) Set(i, _brokers[i] with { Unreached = broker.Unreached });
        if (_replicas[i].Value.Request == request) Set(i, _brokers[i] with { IsFetchHeld = true });
    }

    private void FetchFrom(int leader, int i, Fetch fetch)
    {
        var received = new FetchReceived(Id(i), _brokers[i].Registration.Epoch, fetch.LeaderEpoch, fetch.From, NowMs)
        {
            Registered = _brokers[leader].Epochs[i],
        };
        if (StepReplica(leader, received).ToFollower is not { } answer) return;
        var reply = FetchReply.Of(_replicas[leader].Value.Disk, answer);
        if (reply.Records.Count > 0 && LosesRecords(leader, i)) Set(i, _brokers[i] with { IsFetchLost = true });
        else StepReplica(i, reply.Answer, reply);
    }

    private void FireReplicaTimer(int i, ReplicaAlarm alarm)
    {
        Set(i, _brokers[i] with { DueAlarms = _brokers[i].DueAlarms.Remove(alarm) });
        if (alarm == ReplicaAlarm.LagCheck && HasSession(i)) LookForSuccessor(i);
        StepReplica(i, new AlarmFired(alarm, NowMs));
    }

    private void LookForSuccessor(int i)
    {
        var fetching = ReplicaOf(i).Lead?.Followers.Where(f => f.FetchedMs > LongAgoMs).Select(f => f.Broker) ?? [];
        if (Replica.MayBeDeposed(ReplicaOf(i), BrokerSet.Of(fetching))
            && _cores.Replicas[i].CommandAfter(ReplicaOf(i), Stored!) is { } stop) StepReplica(i, stop);
    }

    private void ServeReplicaOf(int i)
    {
        var request = _brokers[i].ReplicaRequests[0];
        Set(i, _brokers[i] with { ReplicaRequests = _brokers[i].ReplicaRequests.RemoveAt(0) });
        StepReplica(i, request is WriteIsr write ? StoreIsr(i, write)
            : new StateRead(((ReadState)request).LeaderEpoch, Stored));
    }

    private ReplicaInput StoreIsr(int i, WriteIsr write)
    {
        var isJoinerGone = write.Joiner != BrokerId.None
            && Store.Read(MetadataKey.Broker(write.Joiner)).Node?.Czxid != write.JoinerEpoch.Value;
        var note = BrokerZnodes.IsrNote(Partition, Stored!.Version);
        return !isJoinerGone && Transact(BrokerZnodes.IsrWrite(Partition, Id(i), write), note)
            ? new IsrWritten(write.LeaderEpoch, Stored.Version)
            : new IsrWriteFailed(write.LeaderEpoch);
    }
}
