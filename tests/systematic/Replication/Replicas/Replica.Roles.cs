using Reference.Replication;
using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaRolesTests
{
    [Fact, Trait("Rule", "REPL-ROLE-1")]
    public void A_LeaderAndIsr_for_the_same_leader_epoch_applies_only_with_a_higher_partition_epoch()
    {
        var leader = Leader().After(Fetch(2, 5));
        Assert.NotNull(leader.Take(new LeaderAndIsrReceived(State(1, 3, [new(1)], version: 7), All, 2000)).Ignored);
        var smaller = leader.Take(new LeaderAndIsrReceived(State(1, 3, [new(1), new(2)], version: 8), All, 2000));
        Assert.Equal([new(1), new(2)], smaller.State.Partition!.Isr);
        Assert.Equal(5, smaller.State.HighWatermark);
        Assert.NotNull(leader.Take(new LeaderAndIsrReceived(State(2, 3, All, version: 8), All, 2000)).Ignored);
    }

    [Fact, Trait("Rule", "REPL-ROLE-1")]
    public void A_stopped_leader_keeps_its_newer_partition_state_when_a_delayed_LeaderAndIsr_arrives()
    {
        var stopped = Leader().After(new LeaderAndIsrReceived(State(1, 3, [new(1), new(2)], version: 8), All, 2000))
            .After(new StopReplicaReceived(new(3), Delete: false));

        var resumed = stopped.Take(new LeaderAndIsrReceived(State(1, 3, All, version: 7), All, 3000));

        Assert.Equal(8, resumed.State.Partition!.Version);
    }

    [Fact, Trait("Rule", "REPL-ROLE-2"), Trait("Rule", "CTRL-FENCE-3")]
    public void A_controller_request_with_an_earlier_leader_epoch_is_refused()
    {
        Assert.Equal(ReplicaError.StaleControllerEpoch,
            Refused(Leader(), new LeaderAndIsrReceived(State(2, 2, All), All, 2000)));
        Assert.Equal(ReplicaError.StaleControllerEpoch,
            Refused(Recovered(Log(5, At(4, 0))), new LeaderAndIsrReceived(State(2, 3, All), All, 2000)));
        Assert.Equal(ReplicaError.FencedLeaderEpoch, Refused(Leader(), new StopReplicaReceived(new(2), Delete: true)));
    }

    [Fact, Trait("Rule", "REPL-ROLE-4")]
    public void StopReplica_with_delete_removes_the_log_and_resets_the_leader_epoch()
    {
        var step = Leader().Take(new StopReplicaReceived(new(3), Delete: true));
        Assert.Equal([new StopFetching(), new DeleteLog()], step.Effects.ToArray());
        Assert.Equal(ReplicaLog.Empty, step.State.Log);
        Assert.Equal(ReplicaPhase.Leading, step.State.After(new LeaderAndIsrReceived(State(1, 0, All), All, 1)).Phase);

        var stopped = Leader().After(new StopReplicaReceived(new(3), Delete: false));
        Assert.Equal((ReplicaPhase.Offline, 5L), (stopped.Phase, stopped.Log.End));
        Assert.Contains(Leader().Take(new StopReplicaReceived(LeaderEpoch.None, Delete: true)).Effects,
            e => e is DeleteLog);
    }

    [Fact, Trait("Rule", "REPL-LEAD-1")]
    public void A_new_leader_adds_its_epoch_to_the_leader_epoch_cache_before_any_record_arrives()
    {
        var step = Recovered(Log(5, At(1, 0))).Take(new LeaderAndIsrReceived(State(1, 3, All), All, 1000));
        Assert.Equal(
        [
            new StopFetching(),
            new WriteEpoch(new(3), 5),
            new SetAlarm(ReplicaAlarm.LagCheck),
            new SetAlarm(ReplicaAlarm.Checkpoint),
        ], step.Effects.ToArray());
        Assert.Equal(new EpochEnd(new(1), 5), Rules.EpochEndOffset(step.State, new(3), new(2)).End);
        Assert.All(step.State.Lead!.Followers, f => Assert.Equal(-1, f.EndOffset));
    }

    [Fact, Trait("Rule", "REPL-LEAD-2")]
    public void A_replica_that_may_have_lost_records_must_leave_the_isr_before_it_leads()
    {
        var back = Recovered(Log(5, At(1, 0)), cleanly: false);
        Assert.Equal(ReplicaError.StorageError, Refused(back, new LeaderAndIsrReceived(State(1, 3, All), All, 1000)));
        Assert.Equal(ReplicaError.StorageError,
            Refused(back, new LeaderAndIsrReceived(State(1, 3, [new(1)], [new(2)]), All, 1000)));
        Assert.Equal(ReplicaError.StorageError,
            Refused(back, new LeaderAndIsrReceived(State(1, 1, [new(1)]), All, 1000)));

        // No other replica is in the ISR or eligible.
        Assert.Equal(ReplicaPhase.Leading,
            back.After(new LeaderAndIsrReceived(State(1, 3, [new(1)]), All, 1000)).Phase);
        var rejoined = back.After(new LeaderAndIsrReceived(State(2, 3, [new(2)]), All, 1000));
        Assert.Equal(ReplicaPhase.Leading, rejoined.After(new LeaderAndIsrReceived(State(1, 4, All), All, 1000)).Phase);
        var bounced = back.After(new LeaderAndIsrReceived(State(2, 3, All), All, 1000));
        Assert.Equal(ReplicaError.StorageError,
            Refused(bounced, new LeaderAndIsrReceived(State(1, 4, All), All, 1000)));
    }

    [Fact, Trait("Rule", "REPL-LEAD-2")]
    public void A_replica_that_lost_the_records_of_its_last_epoch_refuses_to_lead_in_that_epoch()
    {
        var back = Recovered(Log(4, At(1, 0), At(3, 5)), cleanly: false);
        Assert.Equal(new(1), back.Log.Epochs.Last);
        Assert.Equal(ReplicaError.StorageError,
            Refused(back, new LeaderAndIsrReceived(State(1, 3, [new(1)]), All, 1000)));
    }

    [Fact, Trait("Rule", "REPL-LEAD-3")]
    public void A_leader_that_restarts_in_the_same_epoch_commits_nothing_until_it_rereads_the_ISR()
    {
        var step = Recovered(Log(5, At(3, 0))).Take(new LeaderAndIsrReceived(State(1, 3, [new(1), new(2)]), All, 1000));
        Assert.Equal(new ReadState(new(3)), step.Effects[^1]);
        Assert.Equal(0, step.State.After(Fetch(2, 5)).HighWatermark);

        var larger = step.State.After(Fetch(2, 5), new StateRead(new(3), State(1, 3, All, version: 8)));
        Assert.Equal((0L, All), (larger.HighWatermark, larger.Partition!.Isr));
        Assert.Equal(5,
            step.State.After(Fetch(2, 5), new StateRead(new(3), State(1, 3, [new(1), new(2)]))).HighWatermark);
    }

    [Fact, Trait("Rule", "REPL-ROLE-3")]
    public void A_follower_stops_fetching_while_its_partition_has_no_leader()
    {
        var step = Follower().Take(new LeaderAndIsrReceived(State(-1, 4, All), All, 2000));
        Assert.Equal([new StopFetching()], step.Effects.ToArray());
        Assert.NotNull(step.State.Take(new AlarmFired(ReplicaAlarm.Retry, 2000)).Ignored);
    }

    [Fact, Trait("Rule", "REPL-ACK-5")]
    public void A_leader_that_steps_down_responds_to_waiting_producers()
    {
        var step = Leader().After(new ProduceReceived(9, 1, Acks.All))
            .Take(new LeaderAndIsrReceived(State(2, 4, All), All, 2000));
        Assert.Equal(
        [
            new AnswerProduce(9, ReplicaError.NotLeader, -1),
            new SetAlarm(ReplicaAlarm.Checkpoint),
            new AskEpochEnd(new(2), new(4), new(3)),
        ], step.Effects.ToArray());

        // A leader that is elected again keeps its waiting producers.
        var again = Leader().After(
            new ProduceReceived(9, 1, Acks.All),
            new LeaderAndIsrReceived(State(1, 4, All), All, 2000),
            Fetch(2, 6, epoch: 4));
        Assert.Contains(new AnswerProduce(9, ReplicaError.None, 5), again.Take(Fetch(3, 6, epoch: 4)).Effects);
    }

    private static ReplicaError Refused(ReplicaState s, ReplicaInput order) =>
        Assert.Single(s.Take(order).Effects.OfType<RefuseOrder>()).Error;
}
