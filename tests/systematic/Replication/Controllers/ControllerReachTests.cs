using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Broker 1 is the controller, and broker 3 leads the one partition.</summary>
public partial class ControllerReachTests
{
    private static readonly BrokerId One = new(1), Two = new(2), Three = new(3);

    private SmallCluster _cluster = WithTopic(minInSync: 2);
    private BrokerId[] _complainers = [];
    private BrokerId _unreached = Three;

    private PartitionState State => _cluster.StateOf("t")!;

    [Fact, Trait("Rule", "CTRL-REACH-1")]
    public void A_broker_replaces_a_controller_that_refuses_connections_only_if_it_once_reached_it()
    {
        Give(Three, new ProbeRefused(One, BrokerEpoch.Unknown));
        Assert.Equal(1, _cluster.Active.State.Epoch);

        Give(Three, new ProbeAnswered(One, BrokerEpoch.Unknown, []));
        Give(Three, new ProbeRefused(One, BrokerEpoch.Unknown));
        Assert.Equal(2, _cluster.Active.State.Epoch);
    }

    [Fact, Trait("Rule", "CTRL-REACH-2")]
    public void A_broker_that_refuses_probes_counts_as_dead_only_after_another_broker_answers()
    {
        Answer(Two);
        Refuse(Three);
        Assert.Equal(Three, State.Leader);

        _cluster.Kill(Three);
        Answer(Two);
        Assert.Equal(Two, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-REACH-4")]
    public void A_leader_is_replaced_after_it_misses_three_probe_rounds_in_a_row()
    {
        Rounds(2, Two);
        Rounds(1, Two, Three);
        Rounds(2, Two);
        Assert.Equal(Three, State.Leader);

        Rounds(1, Two);
        Assert.Equal("leader 2 isr [1,2]", $"leader {State.Leader} isr {State.Isr}");
    }

    [Theory, Trait("Rule", "CTRL-REACH-4"), InlineData(new[] { 3 }, 2), InlineData(new[] { 2, 3 }, 3)]
    public void A_leader_that_answers_only_probes_is_replaced_if_another_broker_gets_requests(int[] failing, int leader)
    {
        FailRequestsTo(failing);
        Rounds(2, Two, Three);
        Assert.Equal(Three, State.Leader);

        Rounds(1, Two, Three);
        Assert.Equal(leader, State.Leader.Value);
    }

    [Theory, Trait("Rule", "CTRL-REACH-4"), InlineData(3, new[] { 1, 2, 3 }), InlineData(1, new[] { 3 })]
    public void An_unreachable_leader_stays_if_the_other_replicas_could_not_commit_without_it(int minInSync, int[] isr)
    {
        _cluster = WithTopic(minInSync);
        _cluster.SetIsr(isr);
        Rounds(5, Two);
        Assert.Equal(Three, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-REACH-4")]
    public void A_silent_leader_is_replaced_as_soon_as_enough_of_its_silent_followers_answer_again()
    {
        _cluster = WithTopic(minInSync: 2, brokers: 4);
        Rounds(5, new BrokerId(4));
        Assert.Equal(Three, State.Leader);

        Answer(Two);
        Assert.Equal(Two, State.Leader);
    }

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "CTRL-REACH-4")]
    public void A_silent_leader_stays_if_the_others_could_commit_only_with_a_full_or_offline_replica(bool isFull)
    {
        _cluster = WithTopic(minInSync: 2, secondDisk: isFull ? FolderState.Full : FolderState.Offline);

        Rounds(4, One, Two);

        Assert.Equal((Three, 2), (State.Leader, State.Isr.Count));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Rule", "CTRL-DISK-4")]
    public void An_unreachable_leader_is_replaced_once_a_full_follower_has_room_again(bool answersProbes)
    {
        _cluster = WithTopic(minInSync: 2, secondDisk: FolderState.Full);
        BrokerId[] answering = answersProbes ? [One, Two, Three] : [One, Two];
        LoseFollowers(complaining: [One, Two]);
        Rounds(10, answering);
        Assert.Equal(Three, State.Leader);

        _cluster.Nodes[Two].Folder = FolderState.Working;
        Rounds(10, answering);

        Assert.Equal(One, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-DISK-4")]
    public void A_leader_that_has_room_again_stays_when_a_silent_follower_joins_the_ISR()
    {
        _cluster = WithTopic(minInSync: 2, replicas: [2, 3], secondDisk: FolderState.Full);
        _cluster.Lose(3);
        _cluster.Start(Three);
        _cluster.Run();
        Assert.Equal(Two, State.Leader);

        _cluster.Nodes[Two].Folder = FolderState.Working;
        Rounds(3, Two);
        _cluster.SetIsr(2, 3);

        Assert.Equal((Two, 2), (State.Leader, State.Isr.Count));
    }

    [Fact, Trait("Rule", "CTRL-REACH-4")]
    public void A_leader_whose_disk_is_full_hands_over_to_a_follower_that_is_not_silent()
    {
        _cluster = WithTopic(minInSync: 1);
        Rounds(3, Three);

        // The broker restarts so quickly that it stays the leader, until it reports its disk.
        var controller = _cluster.Active;
        controller.IsPaused = true;
        _cluster.Kill(Three);
        _cluster.Nodes[Three].Folder = FolderState.Full;
        _cluster.Start(Three);
        _cluster.Run(retry: false);
        controller.IsPaused = false;
        _cluster.Run();

        Assert.Equal(One, State.Leader);
        Assert.Empty(_cluster.Nodes[Two].Led);
    }

    [Fact, Trait("Rule", "CTRL-REACH-4")]
    public void A_silent_replica_is_elected_if_the_others_could_commit_only_with_a_full_replica()
    {
        BrokerId four = new(4), five = new(5);
        _cluster = WithTopic(minInSync: 2, replicas: [3, 4, 2, 5], brokers: 5, secondDisk: FolderState.Full);
        Assert.True(_cluster.WriteIsr(Operator.T0, [Three], [four, five]));
        _cluster.Run();
        Rounds(3, Two, Three, five);

        _cluster.Lose(3);

        Assert.Equal(four, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-REACH-5")]
    public void A_leader_that_its_followers_do_not_reach_is_replaced_from_the_ELR()
    {
        LoseFollowers(complaining: [One, Two]);
        Rounds(2, One, Two, Three);
        Assert.Equal(Three, State.Leader);

        Rounds(1, One, Two, Three);
        Assert.Equal(One, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-REACH-5")]
    public void A_leader_is_replaced_although_the_followers_that_report_it_rejoin_the_ISR()
    {
        LoseFollowers(complaining: [One, Two]);
        Rounds(2, One, Two, Three);
        _cluster.SetIsr([1, 2, 3]);
        Rounds(1, One, Two, Three);
        Assert.Equal(Two, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-REACH-5")]
    public void A_leader_stays_if_too_few_followers_report_that_they_cannot_reach_it()
    {
        LoseFollowers(complaining: [One]);
        Rounds(5, One, Two, Three);
        Assert.Equal(Three, State.Leader);
    }

    [Theory, Trait("Rule", "CTRL-REACH-5")]
    [InlineData(new[] { 1, 2, 3 }, new[] { 2, 3 }, 2), InlineData(new[] { 1, 2, 3 }, new[] { 2 }, 1)]
    [InlineData(new[] { 1, 2 }, new[] { 2, 3 }, 1), InlineData(new[] { 3, 2, 1 }, new[] { 1, 2 }, 3)]
    public void Only_the_controller_loses_a_partition_with_a_full_ISR_and_only_if_two_followers_do_not_reach_it(
        int[] replicas, int[] complaining, int leader)
    {
        _cluster = WithTopic(minInSync: 1, replicas);
        if (replicas.Length > 2) _cluster.SetIsr([.. replicas.Take(2).Order()]);
        (_complainers, _unreached) = ([.. complaining.Select(id => new BrokerId(id))], new(replicas[0]));
        Rounds(2, One, Two, Three);
        Assert.Equal(replicas[0], State.Leader.Value);

        Rounds(1, One, Two, Three);
        Assert.Equal(leader, State.Leader.Value);
    }

    [Fact, Trait("Rule", "CTRL-REACH-2")]
    public void With_only_two_brokers_the_controller_does_not_resign_when_the_other_is_unreachable()
    {
        _cluster.Kill(Two);
        _cluster.EndSession(Two);
        _cluster.Run();
        Rounds(5);
        Refuse(Three);
        Refuse(Three);
        Assert.Equal((One, 1), (_cluster.Active.Id, _cluster.Active.State.Epoch));
    }

    [Fact, Trait("Rule", "CTRL-REACH-6")]
    public void Rebalancing_waits_until_no_follower_reports_the_preferred_replica()
    {
        _cluster.Move(2, 3, 1);
        (_complainers, _unreached) = ([Three], Two);
        Rounds(1, One, Two, Three);
        Assert.Equal(Three, LeaderAfterRebalancing());

        _complainers = [];
        Answer(Three);
        Assert.Equal(Two, LeaderAfterRebalancing());
    }

    [Fact, Trait("Rule", "CTRL-REACH-6")]
    public void Rebalancing_waits_until_the_preferred_replica_answers_probes_even_without_a_witness()
    {
        _cluster = WithTopic(minInSync: 1, [1, 2], brokers: 2);
        _cluster.Move(2, 1);
        Rounds(1, One);
        Assert.Equal(One, LeaderAfterRebalancing());

        Answer(Two);
        Assert.Equal(Two, LeaderAfterRebalancing());
    }

    [Fact, Trait("Rule", "CTRL-REACH-6")]
    public void ElectLeaders_refuses_a_silent_preferred_replica()
    {
        _cluster = WithTopic(minInSync: 2, [3, 2]);
        _cluster.Move(2, 3);
        Rounds(3, Three);
        Assert.Equal(ErrorCode.PreferredLeaderNotAvailable, _cluster.Elect(unclean: false));
    }

    [Fact, Trait("Rule", "CTRL-REACH-4")]
    public void A_reassignment_that_removes_the_leader_drops_a_silent_follower_from_the_ISR()
    {
        _cluster = WithTopic(minInSync: 1);
        Rounds(3, Three);
        _cluster.Move(1, 2);
        Assert.Equal("leader 1 isr [1]", $"leader {State.Leader} isr {State.Isr}");
    }

    [Theory, Trait("Rule", "CTRL-REACH-7")]
    [InlineData(2, new[] { 2, 3 }, "[2,3]"), InlineData(3, new[] { 2, 3 }, "[1,2,3]")]
    [InlineData(2, new[] { 2 }, "[1,2,3]"), InlineData(2, new[] { 3 }, "[1,2,3]")]
    public void ElectLeaders_drops_a_follower_that_reaches_neither_leader_if_the_ISR_stays_large_enough(
        int minInSync, int[] unreached, string isr)
    {
        _cluster = WithTopic(minInSync);
        _cluster.Move(2, 3, 1);
        Give(One, new ProbeAnswered(One, EpochOf(One), BrokerSet.Of(Operator.Ids(unreached))));
        _cluster.Elect(unclean: false);
        Assert.Equal((Two, isr), (State.Leader, $"{State.Isr}"));
    }

    [Fact, Trait("Rule", "CTRL-REACH-4")]
    public void Failing_requests_to_one_broker_do_not_excuse_another_that_misses_the_probes()
    {
        _cluster = WithTopic(minInSync: 1, [3, 1]);
        FailRequestsTo([2]);
        Rounds(3, Two);
        Assert.Equal(One, State.Leader);
    }

    [Theory, Trait("Rule", "CTRL-REACH-10"), InlineData(false, 2), InlineData(true, 3)]
    public void A_leader_whose_ensemble_requests_stall_is_replaced_unless_the_others_stall_too(bool all, int leader)
    {
        for (var round = 0; round < 20; round++)
        {
            Give(One, new ProbeAnswered(Two, EpochOf(Two), all ? [Two] : []));
            Give(One, new ProbeAnswered(Three, EpochOf(Three), [Three]));
            Give(One, new AlarmFired(new ProbeRoundEnds()));
        }

        Assert.Equal((leader, One), (State.Leader.Value, _cluster.Active.Id));
    }

    /// <summary>Creates a topic, whose first request to these brokers fails. After the retries, which fail too, it
    /// isn't repeated yet.</summary>
    private void FailRequestsTo(int[] brokers, int retries = 1)
    {
        foreach (var id in Operator.Ids(brokers)) _cluster.Nodes[id].IsUp = false;
        _cluster.Create(SmallCluster.Topic($"u{_cluster.Store.Zxid}", [], 1, 2, 3));
        for (var retry = 0; retry < retries; retry++)
            foreach (var id in Operator.Ids(brokers)) Give(One, new AlarmFired(new RetryBroker(id)));
        foreach (var id in Operator.Ids(brokers)) _cluster.Nodes[id].IsUp = true;
    }

    private BrokerId LeaderAfterRebalancing()
    {
        Give(One, new AlarmFired(new RebalanceLeaders()));
        return State.Leader;
    }

    private void LoseFollowers(BrokerId[] complaining)
    {
        _complainers = complaining;
        Assert.True(_cluster.WriteIsr(Operator.T0, [Three], [One]));
        _cluster.Run();
    }

    private static SmallCluster WithTopic(int minInSync, int[]? replicas = null, int brokers = 3,
        FolderState secondDisk = FolderState.Working)
    {
        var cluster = new SmallCluster(brokers, settings: settings => settings with { MinInsyncReplicas = minInSync });
        cluster.StartAll();
        cluster.Nodes[Two].Folder = secondDisk;
        cluster.Create(SmallCluster.Topic("t", [], replicas ?? [3, 2, 1]));
        return cluster;
    }

    private void Rounds(int count, params BrokerId[] answering)
    {
        for (var round = 0; round < count; round++)
        {
            foreach (var broker in answering) Answer(broker);
            Give(One, new AlarmFired(new ProbeRoundEnds()));
        }
    }

    private void Answer(BrokerId broker) =>
        Give(One, new ProbeAnswered(broker, EpochOf(broker), _complainers.Contains(broker) ? [_unreached] : []));

    private void Refuse(BrokerId broker) => Give(One, new ProbeRefused(broker, EpochOf(broker)));

    private BrokerEpoch EpochOf(BrokerId broker) => _cluster.Nodes[One].State.Brokers[broker].Epoch;

    private void Give(BrokerId broker, Input input)
    {
        _cluster.Take(_cluster.Nodes[broker], forController: true, input);
        _cluster.Run(retry: false);
    }
}
