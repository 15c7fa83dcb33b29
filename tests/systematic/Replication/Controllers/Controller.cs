using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Zoo;
using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Systematic.Replication.Controllers;

public partial class ControllerTests
{
    private static readonly BrokerId One = new(1), Two = new(2), Three = new(3);
    private static readonly ImmutableDictionary<string, string?> MinIsrTwo =
        ImmutableDictionary<string, string?>.Empty.Add("min.insync.replicas", "2");
    private static readonly ImmutableDictionary<string, string?> NoSettings =
        ImmutableDictionary<string, string?>.Empty;

    private static SmallCluster Started(Func<ControllerSettings, Controller>? controller = null)
    {
        var cluster = new SmallCluster(controller: controller);
        cluster.StartAll();
        return cluster;
    }

    private static SmallCluster WithTopic(params int[] replicas)
    {
        var cluster = Started();
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("t", MinIsrTwo, replicas)).Error);
        return cluster;
    }

    private static SmallCluster WithDeletionThatWaitsForBrokerThree()
    {
        var cluster = WithTopic(2, 3);
        KillAndExpire(cluster, Three);
        cluster.Call(c => new DeleteTopics(c, ["t"], 30_000));
        cluster.Run();
        return cluster;
    }

    private static void KillAndExpire(SmallCluster cluster, BrokerId id)
    {
        cluster.Kill(id);
        cluster.EndSession(id);
        cluster.Run();
    }

    private static void Restart(SmallCluster cluster, BrokerId id, bool tailKept = true, LostLogs? lost = null)
    {
        cluster.Start(id, tailKept, lost);
        cluster.Run();
        cluster.FireAlarms();
        cluster.Run();
    }

    private static string MetadataOf(SmallCluster.Node node) => node.Metadata[new("t", 0)].ToString();

    // — election —

    [Fact, Trait("Rule", "CTRL-SEAT-1")]
    public void One_write_elects_a_controller_and_raises_the_controller_epoch()
    {
        var controller = new Controller(new(One));
        var electing = controller.Take(ControllerState.Initial, new Connected(7)).State;
        var epoch = new MetadataEntry(MetadataKey.ControllerEpoch, new(new ControllerEpochZnode(4), 9, 1, 0));
        var step = controller.Take(electing, new Found([epoch, new(MetadataKey.Controller, null), epoch]));
        Assert.Equal(
            ["create /controller broker 1 ephemeral", "set /controller_epoch v9 controller epoch 5"],
            Assert.Single(step.Effects.OfType<Write>()).Operations.Select(o => o.ToString()));
    }

    [Fact, Trait("Rule", "CTRL-SEAT-6")]
    public void No_broker_raises_the_greatest_possible_controller_epoch()
    {
        var controller = new Controller(new(One));
        var electing = controller.Take(ControllerState.Initial, new Connected(7)).State;
        var epoch = new MetadataEntry(MetadataKey.ControllerEpoch, new(ControllerEpochZnode.Max, 9, 1, 0));
        var step = controller.Take(electing, new Found([epoch, new(MetadataKey.Controller, null), epoch]));
        Assert.IsType<CannotElect>(Assert.Single(step.Effects));
        Assert.False(step.State.IsController);
    }

    [Fact, Trait("Rule", "CTRL-SEAT-1")]
    public void One_broker_becomes_controller_and_the_others_stand_by()
    {
        var cluster = Started();
        Assert.Equal([ControllerPhase.Active, ControllerPhase.Standby, ControllerPhase.Standby],
            cluster.Nodes.Values.Select(n => n.State.Phase).Order().Reverse());
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-SEAT-2")]
    public void A_restarted_controller_replaces_the_znode_of_its_earlier_session()
    {
        var cluster = Started();
        var controller = cluster.Active.Id;
        cluster.Kill(controller);
        cluster.Start(controller);
        cluster.Run();
        Assert.Equal(2, cluster.Active.State.Epoch);
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-SEAT-5")]
    public void A_controller_that_refuses_connections_is_replaced()
    {
        var cluster = WithTopic(1, 2, 3);
        var controller = cluster.Active.Id;
        cluster.Kill(controller);
        cluster.Refuse(controller);
        cluster.Run();
        Assert.Contains(cluster.Store.Entries.Keys, k => k == MetadataKey.Broker(controller));
        Assert.Equal(2, cluster.Active.State.Epoch);
        Assert.NotEqual(controller, cluster.Active.Id);
        cluster.Refuse(controller);
        cluster.Run();
        Assert.NotEqual(controller, cluster.StateOf("t")!.Leader);
    }

    [Fact, Trait("Rule", "CTRL-SEAT-5")]
    public void The_controller_is_not_replaced_when_another_broker_refuses_connections()
    {
        var cluster = Started();
        var (epoch, other) = (cluster.Active.State.Epoch, cluster.Nodes.Keys.First(id => id != cluster.Active.Id));
        cluster.Refuse(other);
        cluster.Run();
        Assert.Equal(epoch, cluster.Active.State.Epoch);
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-FENCE-1")]
    public void An_old_controller_resigns_when_the_ensemble_refuses_its_write()
    {
        var cluster = WithTopic(1, 2, 3);
        var old = cluster.Active;
        // The controller loses /controller, but learns of this only after one more decision.
        cluster.Write(0, new RemoveEntry(MetadataKey.Controller));
        old.Replies.Clear();
        var other = cluster.Nodes.Values.First(n => n != old);
        cluster.Nodes.Values.First(n => n != old && n != other).Replies.Clear();
        while (other.State.Phase != ControllerPhase.Active && other.Replies.Count + other.Requests.Count > 0)
            StepOnly(cluster, other);
        Assert.Equal(2, other.State.Epoch);

        cluster.Take(old, true, new ControlledShutdown(new(99), One, cluster.Nodes[One].Registration.Epoch));
        cluster.Run();
        Assert.NotEqual(ControllerPhase.Active, old.State.Phase);
        Assert.Contains(cluster.Log,
            l => l.Contains("no longer the controller: a later controller has been elected", StringComparison.Ordinal));
        Assert.Equal(ErrorCode.NotController, Assert.IsType<AnswerShutdown>(cluster.Answers[new(99)]).Error);
    }

    [Fact, Trait("Rule", "CTRL-FENCE-1")]
    public void Without_the_version_check_an_old_controller_breaks_an_invariant()
    {
        var cluster = Started(s => new TwoControllers(s));
        cluster.Create(SmallCluster.Topic("t", MinIsrTwo, 1, 2, 3));
        var old = cluster.Active;
        cluster.Write(0, new RemoveEntry(MetadataKey.Controller));
        old.Replies.Clear();
        var other = cluster.Nodes.Values.First(n => n != old);
        while (other.State.Epoch != 2) StepOnly(cluster, other);
        cluster.Take(old, true, new ControlledShutdown(new(99), One, cluster.Nodes[One].Registration.Epoch));
        var fault = Assert.ThrowsAny<Exception>(() => cluster.Run());
        Assert.Contains("CTRL-INV-8", fault.Message, StringComparison.Ordinal);
    }

    private static void StepOnly(SmallCluster cluster, SmallCluster.Node only)
    {
        var others = cluster.Nodes.Values.Where(n => n != only && n.IsUp).ToArray();
        foreach (var other in others) other.IsUp = false;
        cluster.Step();
        foreach (var other in others) other.IsUp = true;
    }

    [Fact, Trait("Rule", "CTRL-SEAT-3")]
    public void A_former_controller_ignores_responses_to_its_earlier_requests()
    {
        var controller = new Controller(new(One));
        var s = ControllerState.Initial with
        {
            Phase = ControllerPhase.Active,
            Session = 7,
            Epoch = 3,
            EpochVersion = 2,
            PendingReads = 2,
            Writes = [new RemoveNotifications(MetadataKey.IsrChanges), new RemoveNotifications(MetadataKey.IsrChanges)],
        };
        var deposed = controller.Take(s, new Wrote(5, MetadataError.BadVersion, 0)).State;
        Assert.Equal((ControllerPhase.Electing, 2, 1), (deposed.Phase, deposed.StaleReads, deposed.Writes.Count));
        var listed = controller.Take(deposed, new Listed(MetadataKey.Brokers, ["1"]));
        Assert.Equal((1, "the read began before the last election"), (listed.State.StaleReads, listed.Ignored));
        Assert.Equal("the write began before the last election", controller.Take(listed.State, new Wrote(6)).Ignored);
    }

    [Theory, Trait("Rule", "CTRL-SEAT-4")]
    [InlineData(0)]
    [InlineData(2)]
    public void A_controller_that_reconnects_reads_all_metadata_again(int carriedOut)
    {
        var cluster = WithTopic(1, 2, 3);
        var controller = cluster.Active;
        cluster.Call(c =>
            new CreateTopics(c, [SmallCluster.Topic("u", 3, 3), SmallCluster.Topic("v", 1, 3)], 1000, false));
        cluster.Disconnect(controller.Id, carriedOut);
        Assert.Equal(ControllerPhase.Unconnected, controller.State.Phase);
        cluster.Connect(controller.Id);
        cluster.Run();
        Assert.Equal((ControllerPhase.Active, 1), (controller.State.Phase, controller.State.Epoch));
        Assert.Equal(1 + carriedOut, cluster.Active.State.Topics.Count);
        cluster.AssertHealed();
    }

    // — loading —

    [Fact, Trait("Rule", "CTRL-LOAD-1")]
    public void A_new_controller_decides_nothing_before_it_has_read_all_metadata()
    {
        var cluster = WithTopic(1, 2, 3);
        var old = cluster.Active.Id;
        cluster.Kill(old);
        cluster.EndSession(old);
        while (cluster.Nodes.Values.All(n => n.State.Phase != ControllerPhase.Active))
        {
            Assert.DoesNotContain(cluster.Nodes.Values,
                n => n.State.Phase == ControllerPhase.Loading && n.State.Writes.Any(w => w is ChangeLeaders));
            cluster.Step();
        }
    }

    [Fact, Trait("Rule", "CTRL-STORE-1")]
    public void The_controller_sets_a_watch_before_it_reads()
    {
        var step = new Controller(new(One)).Take(
            ControllerState.Initial with { Phase = ControllerPhase.Active, Session = 1 },
            new Changed(MetadataKey.Brokers));
        Assert.Equal(["watch /brokers/ids", "list /brokers/ids"], step.Effects.Select(e => e.ToString()));
    }

    [Fact, Trait("Rule", "CTRL-LOAD-2"), Trait("Rule", "CTRL-TOPIC-2")]
    public void A_controller_crash_at_any_step_of_creating_and_deleting_topics_leaves_a_healthy_cluster()
    {
        var steps = 0;
        for (var isIdle = false; !isIdle; steps++)
        {
            var cluster = WithTopic(1, 2, 3);
            var controller = cluster.Active.Id;
            cluster.Call(c => new CreateTopics(c, [SmallCluster.Topic("u", 2, 3)], 1000, false));
            cluster.Call(c => new DeleteTopics(c, ["t"], 1000));
            for (var i = 0; i < steps; i++) isIdle |= !cluster.Step();
            cluster.Kill(controller);
            cluster.EndSession(controller);
            cluster.Run();
            cluster.Start(controller);
            cluster.Run();
            cluster.FireAlarms();
            cluster.Run();
            cluster.AssertHealed();
        }
        Assert.True(steps > 30);
    }

    [Fact, Trait("Rule", "CTRL-LOAD-3")]
    public void A_leader_that_restarted_unnoticed_leads_in_a_new_leader_epoch()
    {
        var cluster = WithTopic(1, 2, 3);
        foreach (var id in cluster.Nodes.Keys) cluster.Kill(id);
        foreach (var id in cluster.Nodes.Keys) cluster.EndSession(id);
        foreach (var id in cluster.Nodes.Keys) cluster.Start(id);
        cluster.Run();
        Assert.Equal((One, 1), (cluster.StateOf("t")!.Leader, cluster.StateOf("t")!.LeaderEpoch.Value));
        cluster.AssertHealed();
    }

    // — brokers —

    [Theory, Trait("Rule", "CTRL-BROKER-1")]
    [InlineData(true)]
    [InlineData(false)]
    public void The_controller_notices_a_quick_restart_of_a_broker(bool byCzxid)
    {
        var cluster = Started(s => byCzxid ? new Controller(s) : new BouncedBrokerUnnoticed(s));
        cluster.Create(SmallCluster.Topic("t", MinIsrTwo, 3, 1, 2));
        Assert.NotEqual(Three, cluster.Active.Id);
        cluster.Kill(Three);
        cluster.EndSession(Three);
        cluster.Start(Three, tailKept: false);
        while (cluster.Nodes[Three].Registration.Epoch == BrokerEpoch.Unknown) StepOnly(cluster, cluster.Nodes[Three]);
        cluster.Run();
        // With the bug, a replica that lost its tail continues to lead in its old leader epoch.
        Assert.Equal(byCzxid,
            cluster.StateOf("t")!.LeaderEpoch > LeaderEpoch.First && cluster.StateOf("t")!.Leader == One);
        if (byCzxid) cluster.AssertHealed();
        else Assert.ThrowsAny<Exception>(cluster.AssertHealed);
    }

    [Fact, Trait("Rule", "CTRL-BROKER-2"), Trait("Rule", "CTRL-LEAD-4"), Trait("Rule", "CTRL-SEND-1")]
    public void A_dead_leader_is_replaced_by_the_first_live_in_sync_replica()
    {
        var cluster = WithTopic(3, 2, 1);
        KillAndExpire(cluster, Three);
        Assert.Equal("leader 2 epoch 1 isr [1,2] controller 1 v1", cluster.StateOf("t")!.ToString());
        Assert.Equal(cluster.StateOf("t"), cluster.Nodes[Two].Replicas[new("t", 0)]);
        Assert.Equal(cluster.StateOf("t")!.ToString(), MetadataOf(cluster.Nodes[One]));
    }

    [Fact, Trait("Rule", "CTRL-DOUBT-1"), Trait("Rule", "CTRL-LEAD-1")]
    public void A_leader_that_refuses_connections_is_replaced_immediately()
    {
        var cluster = WithTopic(3, 2, 1);
        cluster.Kill(Three);
        cluster.Refuse(Three);
        cluster.Run();
        Assert.Contains(cluster.Store.Entries.Keys, k => k == MetadataKey.Broker(Three));
        Assert.Equal("leader 2 epoch 1 isr [1,2] controller 1 v1", cluster.StateOf("t")!.ToString());
        Assert.Equal(cluster.StateOf("t"), cluster.Nodes[Two].Replicas[new("t", 0)]);
        cluster.EndSession(Three);
        cluster.Run();
        Assert.Empty(cluster.Active.State.Doubted);
        Restart(cluster, Three);
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-DOUBT-2")]
    public void A_broker_suspected_to_be_dead_can_lead_again_once_it_responds()
    {
        var cluster = WithTopic(3);
        cluster.Refuse(Three);
        Assert.Equal([Three], cluster.Active.State.Doubted);
        cluster.Run();
        Assert.Equal(Three, cluster.StateOf("t")!.Leader);
        cluster.AssertHealed();
        cluster.Take(cluster.Active, true, new ConnectionRefused(Three, new(12345)));
        Assert.Empty(cluster.Active.State.Doubted);
    }

    [Fact, Trait("Rule", "CTRL-BROKER-3"), Trait("Rule", "CTRL-LEAD-5")]
    public void A_partition_without_a_leader_gets_one_when_an_eligible_broker_returns()
    {
        var cluster = WithTopic(3);
        KillAndExpire(cluster, Three);
        Assert.Equal("leader -1 epoch 1 isr [3] controller 1 v1", cluster.StateOf("t")!.ToString());
        Restart(cluster, Three);
        Assert.Equal("leader 3 epoch 2 isr [3] controller 1 v2", cluster.StateOf("t")!.ToString());
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-LEAD-5")]
    public void Without_a_leader_the_isr_stays_as_it_was()
    {
        var cluster = WithTopic(3, 2);
        KillAndExpire(cluster, Three);
        KillAndExpire(cluster, Two);
        Assert.Equal("leader -1 epoch 2 isr [2] elr [3] controller 1 v2", cluster.StateOf("t")!.ToString());
    }

    // — tails —

    [Fact, Trait("Rule", "CTRL-REBOOT-1")]
    public void A_rebooted_replica_leaves_every_isr_before_it_may_lead()
    {
        var cluster = WithTopic(3, 2, 1);
        cluster.Kill(Three);
        cluster.Start(Three, tailKept: false);      // its earlier session is still alive
        cluster.Run();
        var state = cluster.StateOf("t")!;
        Assert.Equal((Two, "[1,2]"), (state.Leader, state.Isr.ToString()));
        Assert.True(state.LeaderEpoch > LeaderEpoch.First);
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-1")]
    public void A_rebooted_replica_outside_the_isr_also_causes_a_new_leader_epoch()
    {
        var cluster = WithTopic(1, 2, 3);
        KillAndExpire(cluster, Three);
        var before = cluster.StateOf("t")!;
        Assert.False(before.Isr.Contains(Three));
        Restart(cluster, Three, tailKept: false);
        Assert.Equal(before.LeaderEpoch.Next, cluster.StateOf("t")!.LeaderEpoch);
        Assert.Equal(before.Isr, cluster.StateOf("t")!.Isr);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-1"), Trait("Rule", "CTRL-ELR-1")]
    public void An_eligible_leader_replica_is_elected_if_the_last_isr_member_lost_unflushed_records()
    {
        var cluster = WithTopic(3, 2);
        KillAndExpire(cluster, Two);
        Assert.Equal("leader 3 epoch 1 isr [3] elr [2] controller 1 v1", cluster.StateOf("t")!.ToString());
        KillAndExpire(cluster, Three);
        Restart(cluster, Three, tailKept: false);
        Assert.Equal("leader -1 epoch 3 isr [] elr [2] last known [3] controller 1 v3",
            cluster.StateOf("t")!.ToString());
        Restart(cluster, Two);
        Assert.Equal("leader 2 epoch 4 isr [2] controller 1 v4",
            cluster.StateOf("t")! with { Elr = BrokerSet.Empty } is var s ? s.ToString() : "");
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-1")]
    public void If_every_eligible_replica_lost_unflushed_records_one_of_them_still_leads()
    {
        var cluster = WithTopic(3);
        KillAndExpire(cluster, Three);
        Restart(cluster, Three, tailKept: false);
        Assert.Equal((Three, 2), (cluster.StateOf("t")!.Leader, cluster.StateOf("t")!.LeaderEpoch.Value));
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-2")]
    public void A_rebooted_broker_gets_LeaderAndIsr_only_after_its_data_loss_flag_in_ZooKeeper_is_cleared()
    {
        var cluster = WithTopic(3, 2, 1);
        cluster.Kill(Three);
        cluster.Start(Three, tailKept: false);
        while (cluster.Step())
        {
            var sent = cluster.Active.Sent.GetValueOrDefault(Three)?.Request;
            var entry = cluster.Store.Read(MetadataKey.Broker(Three)).Node;
            if (sent is LeaderAndIsr) Assert.True(((BrokerRegistration)entry!.Value).TailKept);
        }
        Assert.True(cluster.Nodes[Three].Registration.TailKept);
        Assert.True(cluster.Nodes[Three].HasTailMark);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-2")]
    public void A_new_controller_does_not_remove_a_rebooted_replica_that_has_rejoined_the_ISR()
    {
        var cluster = WithTopic(3, 2, 1);
        Assert.NotEqual(Three, cluster.Active.Id);
        cluster.Kill(Three);
        cluster.Start(Three, tailKept: false);
        cluster.Run();
        Assert.True(cluster.WriteIsr(new("t", 0), [One, Two, Three], BrokerSet.Empty));
        cluster.Run();
        KillAndExpire(cluster, cluster.Active.Id);
        Assert.Contains(Three, cluster.StateOf("t")!.Isr);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-3")]
    public void A_new_leader_that_answers_LeaderAndIsr_with_a_storage_error_is_removed_from_the_ISR()
    {
        var cluster = WithTopic(3, 2, 1);
        var controller = cluster.Active;
        cluster.Take(controller, true, new ControlledShutdown(new(50), Two, cluster.Nodes[Two].Registration.Epoch));
        while (!controller.Sent.TryGetValue(Three, out var sent) || sent.Request is not LeaderAndIsr)
            Assert.True(cluster.Step());
        cluster.Take(controller, true, new Answered(Three, cluster.Nodes[Three].Registration.Epoch, ErrorCode.None,
            [new(new("t", 0), ErrorCode.KafkaStorageError)]));
        cluster.Run();
        Assert.Equal((One, "[1]"), (cluster.StateOf("t")!.Leader, cluster.StateOf("t")!.Isr.ToString()));
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-3")]
    public void The_last_electable_replica_stays_in_the_ISR_or_ELR_despite_a_storage_error()
    {
        var cluster = WithTopic(3, 2, 1);
        var controller = cluster.Active;
        cluster.Take(controller, true, new ControlledShutdown(new(50), Two, cluster.Nodes[Two].Registration.Epoch));
        BrokerId[] others = [One, Three];
        while (!others.All(id => controller.Sent.TryGetValue(id, out var sent) && sent.Request is LeaderAndIsr))
            Assert.True(cluster.Step());
        foreach (var id in others)
        {
            cluster.Take(controller, true, new Answered(id, cluster.Nodes[id].Registration.Epoch, ErrorCode.None,
                [new(new("t", 0), ErrorCode.KafkaStorageError)]));
        }
        cluster.Run();
        Assert.Equal([Three], cluster.StateOf("t")!.Isr.Union(cluster.StateOf("t")!.Elr));
    }

    // — leaders —

    [Fact, Trait("Rule", "CTRL-LEAD-2")]
    public void A_new_partition_is_led_by_the_first_live_replica()
    {
        var cluster = Started();
        KillAndExpire(cluster, Three);
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("t", NoSettings, 3, 2, 1)).Error);
        Assert.Equal("leader 2 epoch 0 isr [1,2] controller 1 v0", cluster.StateOf("t")!.ToString());
    }

    [Fact, Trait("Rule", "CTRL-ELR-2")]
    public void A_replica_that_was_down_at_creation_leads_after_the_only_isr_member_loses_its_disk()
    {
        var cluster = Started();
        KillAndExpire(cluster, Three);
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("t", MinIsrTwo, 2, 3)).Error);
        KillAndExpire(cluster, Two);

        cluster.Write(0,
            new CreateEntry(MetadataKey.Broker(Two), new BrokerRegistration([]) { Lost = new([new("t", 0)]) }),
            new CreateEntry(MetadataKey.Broker(Three), new BrokerRegistration([])));
        cluster.Run(retry: false);

        Assert.Equal(Three, cluster.StateOf("t")!.Leader);
    }

    [Theory, Trait("Rule", "CTRL-ELR-2")]
    [InlineData(new[] { 1, 2 }, "leader 1 epoch 0 isr [1,2] controller 1 v0")]
    [InlineData(new[] { 3, 2 }, "leader 2 epoch 0 isr [2] elr [3] controller 1 v0")]
    public void A_new_partition_below_min_insync_replicas_waits_until_a_loss_report_is_cleared(
        int[] replicas, string expected)
    {
        var cluster = Started(settings => new(settings with { MinInsyncReplicas = 2 }));
        KillAndExpire(cluster, Two);
        KillAndExpire(cluster, Three);
        cluster.Disconnect(One);
        cluster.Write(0,
            new CreateEntry(MetadataKey.Topic("t"), new TopicAssignment([[.. replicas.Select(r => new BrokerId(r))]])),
            new CreateEntry(MetadataKey.Broker(Two), new BrokerRegistration([], TailKept: false)));

        cluster.Connect(One);
        cluster.Run(retry: false);

        Assert.Equal(expected, cluster.StateOf("t")!.ToString());
    }

    [Theory, Trait("Rule", "CTRL-LEAD-2")]
    [InlineData(new[] { 3, 2, 1 }, "leader 3 epoch 0 isr [1,2,3] controller 1 v0")]
    [InlineData(new[] { 3, 2 }, "leader 3 epoch 0 isr [2,3] controller 1 v0")]
    public void A_new_partition_waits_until_its_brokers_loss_reports_are_cleared(int[] replicas, string expected)
    {
        var cluster = Started();
        KillAndExpire(cluster, Two);
        KillAndExpire(cluster, Three);
        var assignment = new TopicAssignment([[.. replicas.Select(id => new BrokerId(id))]]);
        var rebooted = new BrokerRegistration([], TailKept: false);
        cluster.Disconnect(One);
        cluster.Write(0, new CreateEntry(MetadataKey.Topic("t"), assignment),
            new CreateEntry(MetadataKey.Broker(Two), rebooted), new CreateEntry(MetadataKey.Broker(Three), rebooted));
        cluster.Connect(One);
        cluster.Run(retry: false);
        Assert.Equal(expected, cluster.StateOf("t")!.ToString());
    }

    [Fact, Trait("Rule", "CTRL-LEAD-3"), Trait("Rule", "CTRL-ISR-1")]
    public void A_preferred_replica_takes_over_only_on_request_and_if_in_sync()
    {
        var cluster = WithTopic(3, 2, 1);
        KillAndExpire(cluster, Three);
        Restart(cluster, Three);
        Assert.Equal(Two, cluster.StateOf("t")!.Leader);
        cluster.Take(cluster.Active, true, new ElectPreferred([]));
        cluster.Run();
        Assert.Equal(Two, cluster.StateOf("t")!.Leader);
        cluster.WriteIsr(new("t", 0), [One, Two, Three], BrokerSet.Empty);
        cluster.Run();
        Assert.Equal(Two, cluster.StateOf("t")!.Leader);
        cluster.Write(0, new CreateEntry(MetadataKey.PreferredElection, new PartitionList([new("t", 0)])));
        cluster.Run();
        Assert.Equal("leader 3 epoch 2 isr [1,2,3] controller 1 v3", cluster.StateOf("t")!.ToString());
        Assert.Null(cluster.Store.Read(MetadataKey.PreferredElection).Node);
    }

    [Fact, Trait("Rule", "CTRL-LOAD-2")]
    public void A_new_controller_carries_out_the_request_for_preferred_leaders()
    {
        var cluster = WithTopic(3, 2, 1);
        KillAndExpire(cluster, Three);
        Restart(cluster, Three);
        cluster.WriteIsr(new("t", 0), [One, Two, Three], BrokerSet.Empty);
        cluster.Run();
        var controller = cluster.Active.Id;
        cluster.Kill(controller);
        cluster.Write(0, new CreateEntry(MetadataKey.PreferredElection, new PartitionList([new("t", 0)])));
        cluster.EndSession(controller);
        cluster.Run();
        Assert.Equal(Three, cluster.StateOf("t")!.Leader);
        Assert.Null(cluster.Store.Read(MetadataKey.PreferredElection).Node);
    }

    [Fact, Trait("Rule", "CTRL-LEAD-8")]
    public void A_rebalance_returns_leadership_to_the_preferred_replica()
    {
        var cluster = WithTopic(3, 2, 1);
        KillAndExpire(cluster, Three);
        Restart(cluster, Three);
        cluster.WriteIsr(new("t", 0), [One, Two, Three], BrokerSet.Empty);
        cluster.Run();
        cluster.FireAlarms();
        cluster.Run();
        Assert.Equal(Three, cluster.StateOf("t")!.Leader);
    }

    [Fact, Trait("Rule", "CTRL-DISK-1")]
    public void A_replica_that_lost_its_log_leaves_only_the_isr_of_that_partition()
    {
        var cluster = WithTopic(1, 2, 3);
        cluster.Create(SmallCluster.Topic("whole", MinIsrTwo, 1, 2, 3));
        cluster.Kill(One);
        cluster.EndSession(One);        // the broker returns before the controller decides anything
        Restart(cluster, One, lost: Lost);
        Assert.Equal([Two, Three], cluster.StateOf("t")!.Isr);
        Assert.NotEqual(One, cluster.StateOf("t")!.Leader);
        Assert.True(((BrokerRegistration)cluster.Store.Read(MetadataKey.Broker(One)).Node!.Value).ReportsNoLoss);
        cluster.AssertHealed();
    }

    [Theory, Trait("Rule", "CTRL-DISK-1"), Trait("Rule", "CTRL-LEAD-4")]
    [InlineData("false")]
    [InlineData("true")]
    public void The_last_replica_leads_without_its_log_only_if_unclean_elections_are_allowed(string unclean)
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", NoSettings.Add("unclean.leader.election.enable", unclean), 3));
        KillAndExpire(cluster, Three);
        Restart(cluster, Three, lost: Lost);
        Assert.Equal(
            unclean == "true" ? "leader 3 epoch 2 isr [3] controller 1 v2" : "leader -1 epoch 2 isr [] controller 1 v2",
            cluster.StateOf("t")!.ToString());
        Assert.Equal(unclean == "true" ? 0 : 1, cluster.Abandoned.Count);
        Restart(cluster, Three);         // a restart doesn't bring the log back
        Assert.Equal(unclean == "true", cluster.StateOf("t")!.Leader == Three);
    }

    [Fact, Trait("Rule", "CTRL-DISK-1"), Trait("Rule", "CTRL-REBOOT-1")]
    public void A_replica_that_lost_only_unflushed_records_leads_if_the_last_isr_member_lost_its_log()
    {
        var cluster = WithTopic(1, 2, 3);
        foreach (var id in new[] { One, Two, Three }) cluster.Kill(id);
        foreach (var id in new[] { One, Two, Three }) cluster.EndSession(id);
        Restart(cluster, Two, tailKept: false);
        Restart(cluster, Three, tailKept: false);
        Assert.Equal((BrokerId.None, [One], [Two, Three]),
            (cluster.StateOf("t")!.Leader, cluster.StateOf("t")!.Isr, cluster.StateOf("t")!.LastKnown));
        Restart(cluster, One, lost: Lost);
        Assert.Equal((Two, [Two], []),
            (cluster.StateOf("t")!.Leader, cluster.StateOf("t")!.Isr, cluster.StateOf("t")!.LastKnown));
    }

    private static LostLogs Lost { get; } = new([new("t", 0)]);

    [Theory, Trait("Rule", "CTRL-LEAD-4")]
    [InlineData("false")]
    [InlineData("true")]
    public void A_replica_outside_isr_and_elr_leads_only_if_unclean_elections_are_allowed(string unclean)
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", NoSettings.Add("unclean.leader.election.enable", unclean), 3, 2));
        cluster.WriteIsr(new("t", 0), [Three], BrokerSet.Empty);
        cluster.Run();
        KillAndExpire(cluster, Three);
        Assert.Equal(
            unclean == "true"
                ? "leader 2 epoch 1 isr [2] controller 1 v2"
                : "leader -1 epoch 1 isr [3] controller 1 v2",
            cluster.StateOf("t")!.ToString());
    }

    [Fact, Trait("Rule", "CTRL-LEAD-6"), Trait("Rule", "CTRL-LEAD-7")]
    public void The_controller_redoes_a_leader_election_if_its_cached_partition_state_was_outdated()
    {
        var cluster = WithTopic(3, 2, 1);
        Assert.True(cluster.WriteIsr(new("t", 0), [One, Three], BrokerSet.Empty));
        cluster.Active.Replies.Clear();         // the controller misses the notification of the ISR change
        KillAndExpire(cluster, Three);
        Assert.Equal("leader 1 epoch 1 isr [1] elr [3] controller 1 v2", cluster.StateOf("t")!.ToString());
        Assert.False(cluster.WriteIsr(new("t", 0), [One, Three], BrokerSet.Empty, version: 1));
    }

    [Fact, Trait("Rule", "CTRL-ELR-1")]
    public void A_dead_replica_joins_the_ELR_if_the_ISR_falls_below_min_insync_replicas()
    {
        var cluster = WithTopic(3, 2, 1);
        KillAndExpire(cluster, Three);
        Assert.True(cluster.StateOf("t")!.Elr.IsEmpty);
        var follower = cluster.Active.Id == Two ? One : Two;
        cluster.Kill(follower);
        cluster.EndSession(follower);
        cluster.Run();
        Assert.Equal([follower], cluster.StateOf("t")!.Elr);
    }

    [Fact, Trait("Rule", "CTRL-ISR-1")]
    public void All_brokers_learn_that_a_leader_changed_the_isr()
    {
        var cluster = WithTopic(3, 2, 1);
        cluster.WriteIsr(new("t", 0), [Two, Three], BrokerSet.Empty);
        cluster.Run();
        Assert.All(cluster.Nodes.Values,
            n => Assert.Equal("leader 3 epoch 0 isr [2,3] controller 1 v1", MetadataOf(n)));
        Assert.Empty(cluster.Store.List(MetadataKey.IsrChanges));
    }

    [Fact, Trait("Rule", "CTRL-SHUTDOWN-1")]
    public void A_controlled_shutdown_moves_leadership_to_other_in_sync_replicas()
    {
        var cluster = WithTopic(3, 2, 1);
        cluster.Create(SmallCluster.Topic("alone", NoSettings, 3));
        var id = cluster.Call(c => new ControlledShutdown(c, Three, cluster.Nodes[Three].Registration.Epoch));
        cluster.Run();
        Assert.Equal(new PartitionId("alone", 0),
            Assert.Single(Assert.IsType<AnswerShutdown>(cluster.Answers[id]).Remaining));
        Assert.Equal("leader 2 epoch 1 isr [1,2] controller 1 v1", cluster.StateOf("t")!.ToString());
        Assert.Contains(cluster.Log,
            l => l.Contains("→3 STOPREPLICA", StringComparison.Ordinal)
                && l.Contains("t-0 epoch 1", StringComparison.Ordinal));

        var stale = cluster.Call(c => new ControlledShutdown(c, Three, new(1)));
        Assert.Equal(ErrorCode.StaleBrokerEpoch, Assert.IsType<AnswerShutdown>(cluster.Answers[stale]).Error);
    }

    [Fact, Trait("Rule", "CTRL-SHUTDOWN-1")]
    public void A_stopping_broker_does_not_count_as_the_leader_of_a_topic_that_is_being_deleted()
    {
        var cluster = WithDeletionThatWaitsForBrokerThree();
        var id = cluster.Call(c => new ControlledShutdown(c, Two, cluster.Nodes[Two].Registration.Epoch));
        cluster.Run();
        Assert.Empty(Assert.IsType<AnswerShutdown>(cluster.Answers[id]).Remaining);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-2")]
    public void A_pending_topic_deletion_does_not_delay_clearing_a_rebooted_brokers_data_loss_flag()
    {
        var cluster = WithDeletionThatWaitsForBrokerThree();
        KillAndExpire(cluster, Two);
        Restart(cluster, Two, tailKept: false);
        Assert.True(cluster.Nodes[Two].Registration.TailKept);
    }

    [Fact, Trait("Rule", "CTRL-DELETE-3")]
    public void The_request_to_delete_a_topic_disappears_when_an_operator_removes_the_topic()
    {
        var cluster = WithDeletionThatWaitsForBrokerThree();
        cluster.Write(0, new RemoveEntry(MetadataKey.Topic("t")));
        cluster.Run();
        Assert.Empty(cluster.Store.List(MetadataKey.Deletions));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-1")]
    public void A_topic_name_that_collides_with_a_topic_created_a_moment_ago_is_refused()
    {
        var cluster = Started();
        cluster.Call(c => new CreateTopics(c, [SmallCluster.Topic("a.b", 1, 1)], 30_000, false));
        while (!cluster.Active.State.Writes.IsEmpty) Assert.True(cluster.Step());
        Assert.Equal(ErrorCode.InvalidTopic, cluster.Create(SmallCluster.Topic("a_b", 1, 1)).Error);
    }

    // — requests —

    [Fact, Trait("Rule", "CTRL-META-2")]
    public void A_broker_that_missed_its_first_UpdateMetadata_gets_it_again_before_any_other_request()
    {
        var cluster = WithTopic(3, 2, 1);
        KillAndExpire(cluster, Three);
        cluster.Start(Three);
        while (!cluster.Active.Sent.ContainsKey(Three)) Assert.True(cluster.Step());
        Assert.IsType<UpdateMetadata>(cluster.Active.Sent[Three].Request);
        cluster.Break(cluster.Active, Three);
        while (!cluster.Active.Sent.ContainsKey(Three)) Assert.True(cluster.Step() || cluster.Retry());
        Assert.IsType<UpdateMetadata>(cluster.Active.Sent[Three].Request);
    }

    [Fact, Trait("Rule", "CTRL-SEND-1")]
    public void The_controller_sends_a_decision_after_the_ensemble_has_stored_it()
    {
        var cluster = WithTopic(3, 2, 1);
        cluster.Kill(Three);
        cluster.EndSession(Three);
        while (cluster.Step())
        {
            foreach (var (_, request) in cluster.Active.Sent.Values)
            {
                if (request is LeaderAndIsr order)
                    Assert.All(order.Partitions,
                        p => Assert.Equal(cluster.StateOf("t")!.LeaderEpoch, p.State.LeaderEpoch));
            }
        }
    }

    [Fact, Trait("Rule", "CTRL-META-2")]
    public void A_broker_gets_the_metadata_before_it_leads()
    {
        var cluster = WithTopic(3, 2, 1);
        var controller = cluster.Active;
        cluster.Kill(Three);
        cluster.EndSession(Three);
        cluster.Run();
        cluster.Start(Three);
        while (!controller.Sent.ContainsKey(Three)) Assert.True(cluster.Step());
        Assert.Single(Assert.IsType<UpdateMetadata>(controller.Sent[Three].Request).Partitions);
    }

    [Fact, Trait("Rule", "CTRL-META-3")]
    public void A_controller_that_is_not_registered_sends_no_metadata()
    {
        var cluster = WithTopic(3, 2, 1);
        cluster.Expire(cluster.Active.Id);
        while (cluster.Step())
            foreach (var node in cluster.Nodes.Values)
                foreach (var update in node.Sent.Values.Select(s => s.Request).OfType<UpdateMetadata>())
                    Assert.Contains(node.Id, update.Brokers.Select(b => b.Id));
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-SEND-2")]
    public void The_controller_repeats_an_unanswered_request_with_the_newest_state()
    {
        var cluster = WithTopic(3, 2, 1);
        var controller = cluster.Active;
        cluster.WriteIsr(new("t", 0), [Two, Three], BrokerSet.Empty);
        while (!controller.Sent.ContainsKey(One)) Assert.True(cluster.Step());
        cluster.Break(controller, One);
        cluster.WriteIsr(new("t", 0), [Three], [Two]);
        cluster.Run(retry: false);
        Assert.Equal("leader 3 epoch 0 isr [1,2,3] controller 1 v0", MetadataOf(cluster.Nodes[One]));
        cluster.FireAlarms();
        cluster.Run();
        Assert.Equal("leader 3 epoch 0 isr [3] elr [2] controller 1 v2".Split(" v")[0],
            MetadataOf(cluster.Nodes[One]).Split(" v")[0]);
    }
}
