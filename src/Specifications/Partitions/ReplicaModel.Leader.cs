using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Specifies how a leader serves its followers, and when it commits records (REPL-FETCH, REPL-HW).</summary>
internal sealed partial record ReplicaModel
{
    public ImmutableArray<FollowerModel> Followers { get; private set; } = [];

    /// <summary>The end of the leader's log at the time of the leader's election.</summary>
    public long EndAtElection { get; private set; }

    private bool CanCommit => IsLargeEnough(Isr) && Partition!.Elr.IsEmpty;

    public FollowerModel? FollowerOn(BrokerId broker) => Followers.FirstOrDefault(f => f.Broker == broker);

    /// <summary>Commits records, responds to waiting producers, and updates the list of replicas that are eligible to
    /// lead. A leader must do this after every input.</summary>
    private void DoLeadersDuties()
    {
        Commit();
        Answer(waiting => waiting.End <= (waiting.Acks == Acks.All ? Committed : AckLimit), ReplicaError.None);
        if (!CanCommit && Isr.Count < Settings.MinInSync)
            Answer(waiting => waiting.Acks == Acks.All, ReplicaError.NotEnoughReplicasAfterAppend);
        ProposeIsr(Isr);
    }

    private void Commit()
    {
        var before = Committed;
        while (CanCommit && IsOnAllInSyncReplicas(Committed)) Committed++;
        if (Committed > before) Expect(new HighWatermarkAdvanced(Committed));
    }

    private bool IsOnAllInSyncReplicas(long offset) => offset < AckLimit
        && Isr.Concat(_possibleIsr).All(broker => broker == Me || offset < FollowerOn(broker)?.End);

    private void TrackFollowers(long nowMs) => Followers =
    [
        .. Replicas.Remove(Me)
            .Select(broker => FollowerOn(broker) ?? new(broker, Isr.Contains(broker) ? nowMs : null, [])),
    ];

    private void Serve(FetchReceived fetch)
    {
        var error = ErrorFor(fetch);
        if (error == ReplicaError.None)
        {
            var follower = FollowerOn(fetch.Replica)!;
            var isFromBeforeRestart = fetch.BrokerEpoch < follower.Registration;
            if (isFromBeforeRestart) return;
            Accept(follower, fetch);
        }
        Expect(new AnswerFetch(fetch.Replica, fetch.LeaderEpoch, error, fetch.Offset, Log.End, Committed, Log.Start));
    }

    private ReplicaError ErrorFor(FetchReceived fetch) =>
        ForFollower(fetch.LeaderEpoch, fetch.Offset).Error switch
        {
            not ReplicaError.None and var error => error,
            _ when FollowerOn(fetch.Replica) is null => ReplicaError.UnknownTopicOrPartition,
            _ when fetch.BrokerEpoch.Value == Absent.Number => ReplicaError.StaleBrokerEpoch,
            _ when fetch.BrokerEpoch != fetch.Registered => ReplicaError.StaleBrokerEpoch,
            _ => ReplicaError.None,
        };

    private void Accept(FollowerModel follower, FetchReceived fetch)
    {
        Followers = Followers.Replace(follower, follower with { Fetches = follower.Fetches.Add((fetch, Log.End)) });
        Commit();
        if (fetch.Offset >= Math.Max(Committed, EndAtElection)) ProposeIsr(Isr.Add(fetch.Replica), joiner: fetch);
    }
}
