using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>When a controller that can't reach other brokers resigns.</summary>
public partial class ControllerReachTests
{
    [Fact, Trait("Rule", "CTRL-REACH-3")]
    public void A_controller_that_can_connect_to_no_broker_resigns_and_changes_no_leader_or_ISR()
    {
        var before = State;
        foreach (var broker in (BrokerId[])[Two, Three, Two]) Refuse(broker);

        Assert.NotEqual(One, _cluster.Active.Id);
        Assert.Equal((before.Leader, before.Isr), (State.Leader, State.Isr));
    }

    [Fact, Trait("Rule", "CTRL-REACH-3")]
    public void A_controller_resigns_if_no_broker_answers_three_heartbeats_in_a_row()
    {
        Rounds(2);
        Assert.Equal(One, _cluster.Active.Id);

        Rounds(1);
        Assert.NotEqual(One, _cluster.Active.Id);
        Assert.Equal(Three, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-REACH-3")]
    public void The_last_live_broker_resigns_as_controller_only_once()
    {
        _cluster.Kill(Two);
        _cluster.Kill(Three);
        foreach (var broker in (BrokerId[])[Two, Three, Two]) Refuse(broker);
        Give(One, new AlarmFired(Assert.Single(_cluster.Nodes[One].Host.Alarms.OfType<StandAgain>())));
        foreach (var broker in (BrokerId[])[Two, Three]) Refuse(broker);
        Rounds(5);
        Assert.Equal((One, 2), (_cluster.Active.Id, _cluster.Active.State.Epoch));
    }

    [Fact, Trait("Rule", "CTRL-REACH-3")]
    public void Only_the_active_controller_starts_the_heartbeat_timer()
    {
        Give(One, new ProbingStarted());
        Give(Two, new ProbingStarted());
        Assert.Contains(new SetAlarm(new ProbeRoundEnds(), 2500), _cluster.Nodes[One].Host.Timers);
        Assert.Empty(_cluster.Nodes[Two].Host.Timers);
    }

    [Theory, Trait("Rule", "CTRL-REACH-3"), InlineData(null), InlineData(0), InlineData(1000)]
    public void Without_heartbeats_a_controller_sets_no_internal_timer_and_never_resigns(int? roundMs)
    {
        _cluster = new(settings: settings => settings with { ProbeRoundMs = roundMs ?? settings.ProbeRoundMs });
        _cluster.StartAll();
        for (var round = 0; round <= Controller.PatientRounds; round++)
        {
            Assert.DoesNotContain(_cluster.Active.Host.Alarms, alarm => !alarm.GetType().IsPublic);
            _cluster.FireAlarms();
            _cluster.Run();
        }
        Assert.Equal((One, 1), (_cluster.Active.Id, _cluster.Active.State.Epoch));
    }

    [Fact, Trait("Rule", "CTRL-REACH-8")]
    public void A_controller_resigns_if_an_irreplaceable_leader_misses_eight_heartbeats_but_serves_a_follower()
    {
        _cluster = WithTopic(minInSync: 3);
        Rounds(7, Two);
        Assert.Equal(One, _cluster.Active.Id);

        Rounds(1, Two);
        Assert.NotEqual(One, _cluster.Active.Id);
    }

    [Theory, Trait("Rule", "CTRL-REACH-8"), InlineData(new[] { 3, 2, 1 }, true), InlineData(new[] { 3, 1 }, false)]
    public void A_controller_stays_if_no_follower_is_known_to_reach_the_silent_leader(int[] replicas, bool complains)
    {
        _cluster = WithTopic(minInSync: 1, replicas);
        _cluster.SetIsr([3]);
        _complainers = complains ? [Two] : [];
        Rounds(20, One, Two);
        Assert.Equal((One, 1), (_cluster.Active.Id, _cluster.Active.State.Epoch));
    }

    [Fact, Trait("Rule", "CTRL-REACH-8")]
    public void A_reelected_controller_resigns_again_only_if_the_unreachable_leader_was_back_in_between()
    {
        _cluster = WithTopic(minInSync: 3);
        _cluster.Nodes[Two].IsPaused = _cluster.Nodes[Three].IsPaused = true;
        Rounds(8, Two);
        Give(One, new AlarmFired(new StandAgain()));
        Rounds(20, Two);
        Assert.Equal((One, 2), (_cluster.Active.Id, _cluster.Active.State.Epoch));

        Rounds(1, Two, Three);
        Rounds(8, Two);
        Assert.False(_cluster.Nodes[One].State.IsController);
    }

    [Fact, Trait("Rule", "CTRL-REACH-8")]
    public void A_controller_that_resigned_over_an_unreachable_leader_is_the_last_to_be_reelected()
    {
        _cluster = WithTopic(minInSync: 3);
        Rounds(8, Two);
        Give(One, new AlarmFired(new StandAgain()));
        foreach (var broker in (BrokerId[])[Two, Three])
        {
            Assert.Equal(broker, _cluster.Active.Id);
            _cluster.Kill(broker);
            _cluster.EndSession(broker);
            _cluster.Run();
        }

        Give(One, new AlarmFired(Assert.Single(_cluster.Nodes[One].Host.Alarms.OfType<StandAgain>())));
        Assert.Equal(One, _cluster.Active.Id);
    }

    [Theory, Trait("Rule", "CTRL-REACH-9"), InlineData(new[] { 2 }, false), InlineData(new[] { 2, 3 }, true)]
    public void A_controller_resigns_if_most_brokers_answer_five_heartbeats_but_no_request(int[] failing, bool resigns)
    {
        FailRequestsTo(failing);
        Rounds(4, Two, Three);
        Assert.Equal(One, _cluster.Active.Id);

        Rounds(1, Two, Three);
        Assert.Equal(resigns, _cluster.Active.Id != One);
    }

    [Fact, Trait("Rule", "CTRL-REACH-9")]
    public void A_reelected_controller_resigns_again_over_failing_requests_only_if_they_worked_in_between()
    {
        _cluster.Nodes[Two].IsPaused = _cluster.Nodes[Three].IsPaused = true;
        FailRequestsTo([2, 3]);
        Rounds(5, Two, Three);
        Give(One, new AlarmFired(new StandAgain()));
        FailRequestsTo([2, 3]);
        Rounds(20, Two, Three);
        Assert.Equal((One, 2), (_cluster.Active.Id, _cluster.Active.State.Epoch));

        _cluster.Run();
        Rounds(1, Two, Three);
        FailRequestsTo([2, 3]);
        Rounds(5, Two, Three);
        Assert.False(_cluster.Nodes[One].State.IsController);
    }

    [Fact, Trait("Rule", "CTRL-REACH-4"), Trait("Rule", "CTRL-REACH-9")]
    public void One_failed_request_to_each_broker_changes_neither_leader_nor_controller()
    {
        FailRequestsTo([2, 3], retries: 0);
        Rounds(20, Two, Three);
        Assert.Equal((Three, One), (State.Leader, _cluster.Active.Id));
    }

    [Fact, Trait("Rule", "CTRL-REACH-8")]
    public void A_controller_stays_if_a_partitions_only_replica_answers_heartbeats_but_no_request()
    {
        _cluster = WithTopic(minInSync: 1, [3]);
        FailRequestsTo([3]);
        Rounds(20, Two, Three);
        Assert.Equal(One, _cluster.Active.Id);
    }

    [Fact, Trait("Rule", "CTRL-REACH-9")]
    public void A_controller_that_leads_no_partition_stays_although_brokers_cannot_fetch_from_it()
    {
        (_complainers, _unreached) = ([Two, Three], One);
        Rounds(20, Two, Three);
        Assert.Equal(One, _cluster.Active.Id);
    }
}
