using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Systematic.Replication.Controllers.Operator;

namespace Reference.Systematic.Replication.Controllers;

[Trait("Rule", "CTRL-ID-1")]
public class ControllerIdTests
{
    [Fact]
    public void A_topic_id_has_Kafkas_Base64_text_form()
    {
        var id = new TopicUuid(0x0001020304050607, unchecked((long)0xfbfffe0b0c0d0e0f));
        Assert.Equal("AAECAwQFBgf7__4LDA0ODw", $"{id}");
        Assert.Equal(id, TopicUuid.Parse($"{id}"));
        Assert.All(["", "AAAA", "not an id of any topic", $"{id}AAAA"], text => Assert.Null(TopicUuid.Parse(text)));
    }

    [Fact]
    public void A_topic_gets_the_same_id_again_after_an_older_controller_has_dropped_it()
    {
        var cluster = WithTopic(1);
        var id = cluster.AssignmentOf("t").Id;
        Assert.NotEqual(TopicUuid.None, id);

        cluster.Write(0, new SetEntry(MetadataKey.Topic("t"), new TopicAssignment([Ids(1), Ids(2)]), -1),
            new RemoveEntry(MetadataKey.Controller));
        cluster.Run();

        Assert.Equal(id, cluster.AssignmentOf("t").Id);
        Assert.Equal("0:[1] 1:[2]", cluster.Placement());
    }

    [Fact]
    public void CreatePartitions_waits_until_the_topic_id_is_written_and_keeps_that_id()
    {
        var cluster = WithTopic(1);
        cluster.Write(0, new CreateEntry(MetadataKey.Topic("u"), new TopicAssignment([Ids(1)])));
        while (cluster.Active.State.Topics.GetValueOrDefault("u") is not { IsChanging: true })
            Assert.True(cluster.Step());

        var call = cluster.Call(c => new CreatePartitions(c, [new("u", 2, [])], 1000, false));
        cluster.Run();

        Assert.Equal(ErrorCode.None, ((AnswerTopics)cluster.Answers[call]).Topics[0].Error);
        Assert.Equal(cluster.Active.State.Topics["u"].Id, cluster.AssignmentOf("u").Id);
        Assert.Equal(2, cluster.AssignmentOf("u").Partitions.Length);
    }

    [Fact]
    public void A_late_deletion_by_topic_id_does_not_delete_a_recreated_topic()
    {
        var cluster = WithTopic(1);
        var ids = ImmutableSortedDictionary<string, TopicUuid>.Empty.Add("t", cluster.AssignmentOf("t").Id);
        Assert.Equal(ErrorCode.None, Delete());
        cluster.Create(SmallCluster.Topic("t", 1, 1));

        Assert.Equal(ErrorCode.UnknownTopicId, Delete());
        Assert.NotEqual(ids["t"], cluster.AssignmentOf("t").Id);

        ErrorCode Delete()
        {
            var call = cluster.Call(c => new DeleteTopics(c, ["t"], 1000) { Ids = ids });
            cluster.Run();
            return ((AnswerTopics)cluster.Answers[call]).Topics[0].Error;
        }
    }
}
