using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>When a controller that can't reach other brokers resigns.</summary>
public partial class ControllerReachTests
{
    [Fact, Trait("Rule", "CTRL-REACH-3")]
    public void A_controller_whose_connections_all_brokers_refuse_resigns_and_changes_no_partition()
    {
        var before = State;
        foreach (var broker in (BrokerId[])[Two, Three, Two]) Refuse(broker);

        Assert.NotEqual(One, _cluster.Active.Id);
        Assert.Equal((before.Leader, before.Isr), (State.Leader, State.Isr));
    }

    [Fact, Trait("Rule", "CTRL-REACH-3")]
    public void A_controller_resigns_if_no_broker_answers_its_probes_for_three_rounds()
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
    public void ProbingStarted_starts_a_round_only_at_the_active_controller()
    {
        Give(One, new ProbingStarted());
        Give(Two, new ProbingStarted());
        Assert.Contains(new SetAlarm(new ProbeRoundEnds(), 2500), _cluster.Nodes[One].Host.Timers);
        Assert.Empty(_cluster.Nodes[Two].Host.Timers);
    }

    [Theory, Trait("Rule", "CTRL-REACH-3"), InlineData(null), InlineData(0), InlineData(1000)]
    public void A_host_that_never_probes_gets_only_public_alarms_and_keeps_its_controller(int? roundMs)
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
    public void A_controller_resigns_after_eight_rounds_if_only_a_follower_reaches_an_irreplaceable_leader()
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
    public void A_controller_resigns_for_the_same_leader_again_only_after_that_has_answered()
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
    public void A_broker_that_has_resigned_for_a_leader_stands_last_in_later_elections()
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
    public void A_controller_resigns_after_five_rounds_if_most_brokers_answer_only_probes(int[] failing, bool resigns)
    {
        FailRequestsTo(failing);
        Rounds(4, Two, Three);
        Assert.Equal(One, _cluster.Active.Id);

        Rounds(1, Two, Three);
        Assert.Equal(resigns, _cluster.Active.Id != One);
    }

    [Fact, Trait("Rule", "CTRL-REACH-9")]
    public void A_controller_resigns_for_failing_requests_again_only_after_all_its_requests_were_answered()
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
    public void A_controller_does_not_resign_for_an_unreplicated_partition_on_a_broker_that_answers_only_probes()
    {
        _cluster = WithTopic(minInSync: 1, [3]);
        FailRequestsTo([3]);
        Rounds(20, Two, Three);
        Assert.Equal(One, _cluster.Active.Id);
    }

    [Fact, Trait("Rule", "CTRL-REACH-9")]
    public void A_controller_that_leads_nothing_ignores_the_reports_of_its_former_followers()
    {
        (_complainers, _unreached) = ([Two, Three], One);
        Rounds(20, Two, Three);
        Assert.Equal(One, _cluster.Active.Id);
    }
}
