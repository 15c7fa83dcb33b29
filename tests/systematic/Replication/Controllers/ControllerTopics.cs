using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

public class ControllerTopicsTests
{
    private static SmallCluster Started(Func<ControllerSettings, ControllerSettings>? settings = null)
    {
        var cluster = new SmallCluster(settings: settings);
        cluster.StartAll();
        return cluster;
    }

    private static ErrorCode ErrorOf(SmallCluster cluster, CallId id) =>
        Assert.Single(Assert.IsType<AnswerTopics>(cluster.Answers[id]).Topics).Error;

    [Fact, Trait("Rule", "CTRL-TOPIC-2"), Trait("Rule", "CTRL-TOPIC-5")]
    public void A_topic_is_created()
    {
        var cluster = Started();
        var id = cluster.Call(c => new CreateTopics(c, [SmallCluster.Topic("t", 3, 2)], 1000, false));
        while (!cluster.Answers.ContainsKey(id)) Assert.True(cluster.Step());
        // Every broker knows the topic before the client gets the response.
        Assert.All(cluster.Nodes.Values, n => Assert.Equal(3, n.Metadata.Count));
        Assert.Equal(6, cluster.Nodes.Values.Sum(n => n.Replicas.Count));
        cluster.Run();
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-2")]
    public void Creating_a_topic_twice_fails_and_validateOnly_creates_nothing()
    {
        var cluster = Started();
        var validated =
            cluster.Call(c => new CreateTopics(c, [SmallCluster.Topic("t", 3, 2)], 1000, ValidateOnly: true));
        Assert.Equal(ErrorCode.None, ErrorOf(cluster, validated));
        Assert.Empty(cluster.Store.List(MetadataKey.Topics));
        var one = cluster.Call(c => new CreateTopics(c, [SmallCluster.Topic("t", 1, 1)], 1000, false));
        var two = cluster.Call(c => new CreateTopics(c, [SmallCluster.Topic("t", 1, 1)], 1000, false));
        cluster.Run();
        Assert.Equal((ErrorCode.None, ErrorCode.TopicAlreadyExists), (ErrorOf(cluster, one), ErrorOf(cluster, two)));
        Assert.Equal(ErrorCode.TopicAlreadyExists, cluster.Create(SmallCluster.Topic("t", 1, 1)).Error);
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-2")]
    public void CreateTopics_fails_with_TopicAlreadyExists_if_a_tool_creates_the_topic_znode_first()
    {
        var cluster = Started();
        var call = cluster.Call(c => new CreateTopics(c, [SmallCluster.Topic("t", 1, 1)], 1000, false));
        Assert.True(cluster.Write(0, new CreateEntry(MetadataKey.Topic("t"), new TopicAssignment([[new(1)]]))));
        cluster.Run();
        Assert.Equal(ErrorCode.TopicAlreadyExists, ErrorOf(cluster, call));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-7")]
    public void One_request_creates_no_more_partitions_than_one_topic_may_have()
    {
        var cluster = Started(s => s with { MaxPartitions = 5 });
        var id = cluster.Call(c => new CreateTopics(c,
            [SmallCluster.Topic("a", 3, 1), SmallCluster.Topic("b", 3, 1), SmallCluster.Topic("c", 2, 1)],
            1000, false));
        cluster.Run();
        Assert.Equal([ErrorCode.None, ErrorCode.InvalidPartitions, ErrorCode.None],
            Assert.IsType<AnswerTopics>(cluster.Answers[id]).Topics.Select(t => t.Error));
        var grown = cluster.Call(c => new CreatePartitions(c, [new("a", 5, []), new("c", 6, [])], 1000, false));
        cluster.Run();
        Assert.Equal([ErrorCode.None, ErrorCode.InvalidPartitions],
            Assert.IsType<AnswerTopics>(cluster.Answers[grown]).Topics.Select(t => t.Error));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-8")]
    public void A_topic_is_refused_if_a_broker_would_hold_too_many_replicas()
    {
        var cluster = Started(s => s with { MaxReplicasPerBroker = 4 });
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("a", 3, 3)).Error);
        Assert.Equal(ErrorCode.InvalidPartitions, cluster.Create(SmallCluster.Topic("b", 2, 3)).Error);
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("c", 1, 3)).Error);
        var grown = cluster.Call(c => new CreatePartitions(c, [new("a", 4, [])], 1000, false));
        cluster.Run();
        Assert.Equal(ErrorCode.InvalidPartitions, ErrorOf(cluster, grown));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-8")]
    public void A_broker_with_too_many_replicas_does_not_block_partitions_on_other_brokers()
    {
        var cluster = Started(s => s with { MaxReplicasPerBroker = 2 });
        cluster.Write(0, new CreateEntry(MetadataKey.Topic("a"), new TopicAssignment([[new(1)], [new(1)], [new(1)]])));
        cluster.Run();

        Assert.Equal(ErrorCode.InvalidPartitions, cluster.Create(SmallCluster.Topic("b", [], 1)).Error);
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("c", [], 2)).Error);
        var grown = cluster.Call(c => new CreatePartitions(c, [new("a", 4, [[new(2)]])], 1000, false));
        cluster.Run();
        Assert.Equal(ErrorCode.None, ErrorOf(cluster, grown));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-2")]
    public void A_new_topic_does_not_inherit_a_leftover_config_znode_with_its_name()
    {
        var cluster = Started();
        cluster.Write(0, new CreateEntry(
            MetadataKey.TopicSettings("t"),
            new TopicOverrides(TopicOverrides.None.Values.Add("min.insync.replicas", "3"))));
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("t", 1, 1)).Error);
        Assert.Empty(cluster.Active.State.Topics["t"].Settings.Values);
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-2")]
    public void A_standby_broker_refuses_to_create_topics()
    {
        var cluster = Started();
        var other = cluster.Nodes.Values.First(n => n.State.Phase == ControllerPhase.Standby);
        cluster.Take(other, true, new CreateTopics(new(77), [SmallCluster.Topic("t", 1, 1)], 1000, false));
        Assert.Equal(ErrorCode.NotController, ErrorOf(cluster, new(77)));
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-3")]
    public void The_controller_notices_partitions_that_others_add_to_a_topic()
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", 1, 3));
        var node = cluster.Store.Read(MetadataKey.Topic("t")).Node!;
        cluster.Write(0, new SetEntry(MetadataKey.Topic("t"),
            new TopicAssignment(((TopicAssignment)node.Value).Partitions.Add([new(2), new(3)])), node.Version));
        cluster.Run();
        Assert.Equal(new BrokerId(2), cluster.StateOf("t", 1)!.Leader);
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-4")]
    public void Partitions_can_be_added_to_a_topic()
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", 2, 2));
        var before = cluster.StateOf("t", 1);
        var id = cluster.Call(c => new CreatePartitions(c, [new("t", 5, [])], 1000, false));
        var shrunk = cluster.Call(c => new CreatePartitions(c, [new("t", 2, [])], 1000, false));
        cluster.Run();
        Assert.Equal((ErrorCode.None, ErrorCode.InvalidPartitions), (ErrorOf(cluster, id), ErrorOf(cluster, shrunk)));
        Assert.Equal(5, cluster.Active.State.Partitions.Count);
        Assert.Equal(before, cluster.StateOf("t", 1));
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-5")]
    public void A_client_gets_a_response_when_its_request_times_out()
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", 1, 3));
        var absent = cluster.Nodes.Keys.First(id => id != cluster.Active.Id);
        cluster.Kill(absent);
        cluster.EndSession(absent);
        cluster.Run();
        var id = cluster.Call(c => new DeleteTopics(c, ["t"], 1000));
        cluster.Run();
        Assert.False(cluster.Answers.ContainsKey(id));
        cluster.FireAlarms(calls: true);
        Assert.Equal(ErrorCode.RequestTimedOut, ErrorOf(cluster, id));
    }

    [Fact, Trait("Rule", "CTRL-DELETE-1"), Trait("Rule", "CTRL-DELETE-3")]
    public void A_topic_is_deleted()
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", 2, 3));
        var id = cluster.Call(c => new DeleteTopics(c, ["t"], 1000));
        cluster.Run();
        Assert.Equal(ErrorCode.None, ErrorOf(cluster, id));
        Assert.DoesNotContain(cluster.Store.Entries.Keys, k => k.Name == "t");
        Assert.All(cluster.Nodes.Values, n => Assert.True(n.Replicas.Count == 0 && n.Metadata.Count == 0));
        cluster.AssertHealed();
        Assert.Equal(ErrorCode.None, cluster.Create(SmallCluster.Topic("t", 1, 3)).Error);
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-DELETE-2")]
    public void A_topic_deletion_waits_until_a_dead_legacy_broker_with_a_replica_returns()
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", 1, 3));
        var absent = cluster.Nodes.Keys.First(id => id != cluster.Active.Id);
        var roster = new Roster([.. cluster.Nodes.Keys], Legacy: [absent]);
        cluster.Take(cluster.Active, forController: true, new RosterRead(roster));
        cluster.Kill(absent);
        cluster.EndSession(absent);
        cluster.Run();
        var id = cluster.Call(c => new DeleteTopics(c, ["t"], 1000));
        cluster.Run();
        Assert.Equal("t", Assert.Single(cluster.Store.List(MetadataKey.Topics)));
        cluster.Start(absent);
        cluster.Run();
        Assert.Equal(ErrorCode.None, ErrorOf(cluster, id));
        Assert.Empty(cluster.Store.List(MetadataKey.Topics));
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-DELETE-2")]
    public void A_topic_deletion_includes_partitions_that_are_added_while_it_waits()
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", 1, 3));
        var absent = cluster.Nodes.Keys.First(id => id != cluster.Active.Id);
        cluster.Kill(absent);
        cluster.EndSession(absent);
        cluster.Run();
        cluster.Call(c => new DeleteTopics(c, ["t"], 1000));
        cluster.Run();
        var node = cluster.Store.Read(MetadataKey.Topic("t")).Node!;
        cluster.Write(0, new SetEntry(MetadataKey.Topic("t"),
            new TopicAssignment(((TopicAssignment)node.Value).Partitions.Add([new(1), new(2)])), node.Version));
        cluster.Run();
        cluster.Start(absent);
        cluster.Run();
        Assert.Empty(cluster.Store.List(MetadataKey.Topics));
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-TOPIC-1")]
    public void Topic_names_that_collide_within_one_request_are_refused()
    {
        var cluster = Started();
        var id = cluster.Call(c =>
            new CreateTopics(c, [SmallCluster.Topic("a.b", 1, 1), SmallCluster.Topic("a_b", 1, 1)], 1000, false));
        cluster.Run();
        Assert.Equal([ErrorCode.None, ErrorCode.InvalidTopic],
            Assert.IsType<AnswerTopics>(cluster.Answers[id]).Topics.Select(t => t.Error));
    }

    [Fact, Trait("Rule", "CTRL-DELETE-3")]
    public void A_topic_deletion_continues_after_a_controller_failover()
    {
        var cluster = Started();
        cluster.Create(SmallCluster.Topic("t", 1, 3));
        var old = cluster.Active.Id;
        cluster.Call(c => new DeleteTopics(c, ["t"], 1000));
        while (cluster.Store.List(MetadataKey.Deletions).IsEmpty) cluster.Step();
        cluster.Kill(old);
        cluster.EndSession(old);
        cluster.Run();
        cluster.Start(old);
        cluster.Run();
        Assert.Empty(cluster.Store.List(MetadataKey.Topics));
        cluster.AssertHealed();
    }

    [Fact, Trait("Rule", "CTRL-DELETE-3")]
    public void A_delete_topics_znode_is_removed_if_deletion_is_disabled_or_the_topic_does_not_exist()
    {
        var cluster = Started(s => s with { DeleteTopics = false });
        cluster.Create(SmallCluster.Topic("t", 1, 3));
        cluster.Write(0, new CreateEntry(MetadataKey.Deletion("t"), EmptyEntry.Instance));
        cluster.Write(0, new CreateEntry(MetadataKey.Deletion("other"), EmptyEntry.Instance));
        cluster.Run();
        Assert.Equal("t", Assert.Single(cluster.Store.List(MetadataKey.Topics)));
        cluster.AssertHealed();
    }
}
