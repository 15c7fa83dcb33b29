using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Systematic.Replication.Controllers.Operator;

namespace Reference.Systematic.Replication.Controllers;

public class ControllerMoveTests
{
    [Fact, Trait("Rule", "CTRL-MOVE-2"), Trait("Rule", "CTRL-MOVE-3"), Trait("Rule", "CTRL-MOVE-5")]
    public void A_reassignment_keeps_the_old_replicas_until_the_new_ones_are_in_sync()
    {
        var cluster = WithTopic(1, 2);

        Assert.Equal(ErrorCode.None, cluster.Move(3, 2));
        Assert.Equal("0:[3,2,1] moving from [1,2] to [3,2]", cluster.Placement());
        Assert.StartsWith("leader 1 epoch 1 isr [1,2]", $"{cluster.StateOf("t")}");
        Assert.Contains(T0, cluster.Nodes[new(3)].Replicas.Keys);

        cluster.SetIsr(1, 2, 3);
        Assert.Equal("0:[3,2]", cluster.Placement());
        Assert.StartsWith("leader 3 epoch 2 isr [2,3]", $"{cluster.StateOf("t")}");
        Assert.Empty(cluster.Nodes[new(1)].Replicas);
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-MOVE-5"), Trait("Rule", "REPL-ACK-6")]
    public void A_leader_learns_of_the_end_of_a_reassignment_that_only_adds_replicas()
    {
        var cluster = WithTopic(1);
        Assert.Equal(ErrorCode.None, cluster.Move(1, 2, 3));

        cluster.SetIsr(1, 2, 3);

        Assert.StartsWith("leader 1 epoch 2 isr [1,2,3]", $"{cluster.Nodes[new(1)].Replicas[T0]}");
    }

    [Theory, Trait("Rule", "CTRL-MOVE-3")]
    [InlineData("0:[2,1]", 2, 1)]
    [InlineData("0:[2]", 2)]
    [InlineData("0:[1,2]", 1, 2)]
    public void A_reassignment_that_adds_no_replica_completes_at_once(string placement, params int[] target)
    {
        var cluster = WithTopic(1, 2);
        Assert.Equal(ErrorCode.None, cluster.Move(target));
        Assert.Equal(placement, cluster.Placement());
        cluster.AssertHealed();
    }

    [Theory, Trait("Rule", "CTRL-MOVE-1")]
    [InlineData]
    [InlineData(1, 1)]
    [InlineData(-1)]
    [InlineData(1, 9)]
    public void A_reassignment_to_invalid_replicas_is_refused_and_changes_nothing(params int[] target)
    {
        var cluster = WithTopic(1, 2);
        var before = cluster.Store;
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move(target));
        Assert.Same(before, cluster.Store);
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-4")]
    public void A_CreatePartitions_that_waits_for_a_reassignments_write_is_refused_right_after_it()
    {
        var cluster = WithTopic(1, 2);
        var move = cluster.Call(c => new MovePartitions(c, [new(T0, Ids(3, 2))], 1000));
        var growth = cluster.Call(c => new CreatePartitions(c, [new("t", 2, [])], 1000, ValidateOnly: false));
        Assert.DoesNotContain(growth, cluster.Answers.Keys);

        while (!cluster.Answers.ContainsKey(move)) Assert.True(cluster.Step());

        var answer = Assert.IsType<AnswerTopics>(cluster.Answers.GetValueOrDefault(growth));
        Assert.Equal(ErrorCode.ReassignmentInProgress, Assert.Single(answer.Topics).Error);
    }

    [Fact, Trait("Rule", "CTRL-MOVE-1")]
    public void Each_partition_of_a_reassignment_request_has_its_own_result()
    {
        var cluster = WithTopic(1, 2);
        var answer = cluster.Ask(c =>
            new MovePartitions(c, [new(T0, Ids(3)), new(new("t", 1), Ids(3)), new(new("u", 0), [], true)], 1000));
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicOrPartition, ErrorCode.UnknownTopicOrPartition],
            answer.Partitions.Select(p => p.Error));
    }

    [Fact, Trait("Rule", "CTRL-MOVE-1")]
    public void A_request_can_forbid_another_replication_factor_than_that_of_the_current_target()
    {
        var cluster = WithTopic(1, 2);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, MoveKeeping(1, 2, 3));
        Assert.Equal(ErrorCode.None, MoveKeeping(2, 3));
        Assert.Equal(ErrorCode.InvalidReplicationFactor, MoveKeeping(1, 2, 3));
        Assert.Equal(ErrorCode.None, MoveKeeping(3, 1));

        ErrorCode MoveKeeping(params int[] target) =>
            cluster.Ask(c => new MoveKeepingFactor(new(c, [new(T0, Ids(target))], 1000))).Partitions[0].Error;
    }

    [Fact, Trait("Rule", "CTRL-MOVE-4")]
    public void Cancelling_a_reassignment_restores_the_original_replica_order_even_if_one_is_down()
    {
        var cluster = WithTopic(1, 2);
        Assert.Equal(ErrorCode.NoReassignmentInProgress, cluster.Cancel());
        cluster.Move(2, 3);
        cluster.Lose(2);

        Assert.Equal(ErrorCode.None, cluster.Cancel());

        Assert.Equal("0:[1,2]", cluster.Placement());
        Assert.Empty(cluster.Nodes[new(3)].Replicas);
    }

    [Fact, Trait("Rule", "CTRL-MOVE-4"), Trait("Rule", "CTRL-MOVE-2")]
    public void Cancelling_a_reassignment_waits_while_only_an_added_replica_is_in_sync()
    {
        var cluster = WithTopic(2);
        cluster.Move(3, 4);
        cluster.SetIsr(2, 3);
        cluster.Lose(2);

        cluster.Cancel();
        Assert.Equal("0:[2,3] moving from [2] to [2]", cluster.Placement());

        cluster.Start(new(2));
        cluster.SetIsr(2, 3);
        Assert.Equal("0:[2]", cluster.Placement());
        cluster.AssertHealed();
    }

    [Theory, Trait("Rule", "CTRL-MOVE-4"), Trait("Rule", "CTRL-MOVE-2")]
    [InlineData(true, "0:[2,3] moving from [2] to [2]", "0:[2]")]
    [InlineData(false, "0:[4,3,2] moving from [2] to [4]", "0:[4]")]
    public void An_added_replica_stays_while_no_replica_is_known_to_be_complete(
        bool cancels, string waiting, string ended)
    {
        var cluster = WithTopic(2);
        cluster.Move(3);
        cluster.Lose(2);
        cluster.Start(new(2), lost: new([T0]));
        cluster.Run();
        Assert.StartsWith("leader -1", $"{cluster.StateOf("t")}");

        Assert.Equal(ErrorCode.None, cancels ? cluster.Cancel() : cluster.Move(4));
        Assert.Equal(waiting, cluster.Placement());
        Assert.Contains(T0, cluster.Nodes[new(3)].Replicas.Keys);

        var first = cancels ? 2 : 4;
        cluster.Lose(first);
        Assert.Equal(ErrorCode.None, cluster.Elect(unclean: true));
        Assert.StartsWith("leader 3", $"{cluster.StateOf("t")}");
        cluster.Start(new(first));
        cluster.SetIsr(first, 3);
        Assert.Equal(ended, cluster.Placement());
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-MOVE-2")]
    public void A_new_reassignment_replaces_the_one_in_progress()
    {
        var cluster = WithTopic(1);
        cluster.Move(2);
        cluster.Move(3);
        Assert.Equal("0:[3,1] moving from [1] to [3]", cluster.Placement());
        Assert.Empty(cluster.Nodes[new(2)].Replicas);
    }

    [Fact, Trait("Rule", "CTRL-MOVE-6")]
    public void A_broker_that_was_down_during_a_reassignment_and_a_failover_deletes_its_old_replica()
    {
        var cluster = WithTopic(2, 3);
        cluster.Lose(2);
        cluster.Move(3, 4);
        cluster.SetIsr(3, 4);
        Assert.Equal("0:[3,4] left on [2]", cluster.Placement());

        cluster.Expire(cluster.Active.Id);
        cluster.Run();
        cluster.Start(new(2));
        cluster.Run();

        Assert.Equal("0:[3,4]", cluster.Placement());
        Assert.Empty(cluster.Nodes[new(2)].Replicas);
    }

    [Fact, Trait("Rule", "CTRL-MOVE-6"), Trait("Rule", "CTRL-MOVE-8")]
    public void A_topic_deletion_waits_neither_for_a_reassignment_nor_for_the_dead_broker_that_it_removes()
    {
        var cluster = WithTopic(2, 3);
        cluster.Take(cluster.Active, forController: true, new RosterRead(new([.. cluster.Nodes.Keys], [])));
        cluster.Lose(2);
        cluster.Move(3, 4);
        var grown = cluster.Call(c => new CreatePartitions(c, [new("t", 2, [])], 1000, false));
        cluster.Call(c => new DeleteTopics(c, ["t"], 1000));
        cluster.Run();
        Assert.Equal(ErrorCode.ReassignmentInProgress, ((AnswerTopics)cluster.Answers[grown]).Topics[0].Error);
        Assert.Empty(cluster.Nodes[new(4)].Replicas);
        Assert.Empty(cluster.Store.List(MetadataKey.Topics));
        Assert.Equal(2, Assert.Single(cluster.Store.Entries.Keys, k => k.Kind == MetadataKind.MissedDeletion).Number);
    }

    [Fact, Trait("Rule", "CTRL-MOVE-7")]
    public void The_reassign_partitions_znode_drops_invalid_entries_at_once_and_is_deleted_when_done()
    {
        var cluster = WithTopic(1);
        cluster.AskByZnode(new(T0, Ids(2)), new(new("unknown", 0), Ids(2)));
        Assert.Equal("move t-0 to [2]", $"{cluster.Store.Read(MetadataKey.Reassignments).Node!.Value}");

        cluster.SetIsr(1, 2);

        Assert.Equal("0:[2]", cluster.Placement());
        Assert.Null(cluster.Store.Read(MetadataKey.Reassignments).Node);
    }

    [Fact, Trait("Rule", "CTRL-MOVE-7")]
    public void A_reassignment_starts_from_the_actual_replicas_even_if_the_topic_znode_was_edited()
    {
        var cluster = WithTopic(1, 2, 3);
        cluster.SetIsr(1);
        var key = MetadataKey.Topic(T0.Topic);
        var stored = (TopicAssignment)cluster.Store.Read(key).Node!.Value;
        Assert.True(cluster.Write(0, new SetEntry(key, stored with { Partitions = [Ids(1, 2)] }, -1)));
        cluster.Run();

        cluster.AskByZnode(new PartitionTarget(T0, Ids(1, 2)));

        Assert.Equal(3, ((TopicAssignment)cluster.Store.Read(key).Node!.Value).Partitions[0].Length);
    }

    [Fact, Trait("Rule", "CTRL-MOVE-7")]
    public void The_next_controller_does_not_restart_a_cancelled_reassignment_from_the_admin_znode()
    {
        var cluster = WithTopic(1);
        cluster.AskByZnode(new PartitionTarget(T0, Ids(2)));
        var call = cluster.Call(c => new MovePartitions(c, [new(T0, [], Cancels: true)], 1000));
        while (!cluster.Answers.ContainsKey(call)) Assert.True(cluster.Step());

        cluster.Expire(cluster.Active.Id);
        cluster.Run();

        Assert.Equal("0:[1]", cluster.Placement());
    }

    [Fact, Trait("Rule", "CTRL-MOVE-5")]
    public void Reassignments_of_many_partitions_complete_no_matter_when_the_controller_fails()
    {
        for (var failsAt = 0; failsAt < 200; failsAt += 2)
        {
            var cluster = new SmallCluster(4, settings: s => s with { PartitionsPerWrite = 2 });
            cluster.StartAll();
            cluster.Create(SmallCluster.Topic("t", 5, 2));
            var partitions = Enumerable.Range(0, 5).Select(p => new PartitionId("t", p)).ToList();
            cluster.Write(0, new CreateEntry(MetadataKey.Reassignments,
                new TargetList([.. partitions.Select(p => new PartitionTarget(p, Ids(4, 3)))])));
            for (var step = 0; step < 400 || cluster.Store.Entries.ContainsKey(MetadataKey.Reassignments); step++)
            {
                Assert.InRange(step, 0, 5000);
                if (step == failsAt) cluster.Write(0, new RemoveEntry(MetadataKey.Controller));
                var id = partitions[step % 5];
                var replicas = BrokerSet.Of(cluster.AssignmentOf("t").Partitions[id.Partition]);
                if (step % 7 == 0 && !cluster.StateOf("t", id.Partition)!.Isr.Equals(replicas))
                    cluster.WriteIsr(id, replicas, []);
                if (!cluster.Step()) cluster.Retry();
            }
            cluster.Run();
            Assert.Equal("0:[4,3] 1:[4,3] 2:[4,3] 3:[4,3] 4:[4,3]", cluster.Placement());
            Assert.Equal([0, 0, 5, 5], cluster.Nodes.Values.Select(node => node.Replicas.Count));
            cluster.AssertHealed();
        }
    }
}
