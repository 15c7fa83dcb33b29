using Reference.Broker.Cluster;
using Reference.Broker.Settings;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

public sealed class ClusterViews
{
    private static readonly BrokerSettings Settings = new()
    {
        BrokerId = 1,
        Listener = ("127.0.0.1", 9092),
        Advertised = ("127.0.0.1", 9092),
        LogDir = "/d",
        ZooKeeperConnect = "z:1",
    };

    [Fact]
    public void UpdateMetadata_contains_all_live_brokers_but_only_changed_partitions()
    {
        var view = ClusterView.Unknown.After(Update([1, 2], ("a", 0, 1), ("a", 1, 2), ("b", 0, 2)), replacesAll: false)
            .After(Update([2], ("a", 0, 2)), replacesAll: false);
        Assert.Equal([2], view.Brokers.Keys);
        Assert.Equal(["a", "b"], view.Topics.Keys);
        Assert.Equal([2, 2], view.Topics["a"].Values.Select(p => p.Leader));
    }

    [Theory, Trait("Rule", "CTRL-SEND-3"), InlineData(true, 2), InlineData(false, 0)]
    public void The_type_of_an_UpdateMetadata_request_says_whether_it_is_complete(bool isComplete, int type)
    {
        var request = ControllerMessages.Of(
            new Replication.Controllers.UpdateMetadata(new(1), 1, new(7), [], []) { IsComplete = isComplete });

        Assert.Equal(type, request.Type);
        Assert.Equal(isComplete, ControllerMessages.OutlineOf(request).IsComplete);
    }

    [Fact]
    public void A_topic_disappears_when_all_its_partitions_are_deleted()
    {
        var view = ClusterView.Unknown.After(Update([1], ("a", 0, 1), ("b", 0, 1)), replacesAll: false)
            .After(Update([1], ("a", 0, -2)), replacesAll: false);
        Assert.Equal(["b"], view.Topics.Keys);
    }

    [Fact]
    public void A_Metadata_response_does_not_name_a_leader_that_is_offline()
    {
        var view = ClusterView.Unknown.After(Update([1], ("a", 0, 2)), replacesAll: true);
        var partition = Assert.Single(MetadataAnswer.Topic(view, "a", view.Topics["a"]).Partitions);
        Assert.Equal((ErrorCode.LeaderNotAvailable, -1), (partition.Error, partition.LeaderId));
        Assert.Equal([2], partition.OfflineReplicas);
    }

    [Theory]
    [InlineData("a.b_c-1", true)]
    [InlineData("", false)]
    [InlineData(".", false)]
    [InlineData("..", false)]
    [InlineData("a b", false)]
    [InlineData("ä", false)]
    [InlineData("a/b", false)]
    public void A_topic_name_must_be_a_valid_folder_name(string name, bool allowed) =>
        Assert.Equal(allowed, MetadataAnswer.IsTopicName(name));

    [Fact]
    public void A_topic_name_has_at_most_249_characters() =>
        Assert.Equal((true, false),
            (MetadataAnswer.IsTopicName(new('a', 249)), MetadataAnswer.IsTopicName(new('a', 250))));

    [Fact]
    public void A_topics_valid_settings_replace_the_brokers_settings()
    {
        var own = ImmutableSortedDictionary<string, string>.Empty.Add("min.insync.replicas", "2")
            .Add("segment.bytes", "nonsense").Add("retention.ms", "5");
        var settings = TopicSettings.Of(Settings with { LogSegmentBytes = 1000 }, own);
        Assert.Equal((2, 1000), (settings.MinInsyncReplicas, settings.SegmentBytes));
    }

    private static UpdateMetadataRequest Update(
        int[] brokers, params (string Topic, int Index, int Leader)[] partitions)
    {
        var topics = partitions.GroupBy(p => p.Topic).Select(t => new UpdateMetadataTopic
        {
            Name = t.Key,
            Partitions = [.. t.Select(p =>
                new UpdateMetadataPartition { Index = p.Index, Leader = p.Leader, Replicas = [p.Leader] })],
        });
        var liveBrokers =
            brokers.Select(id => new UpdateMetadataBroker { Id = id, Endpoints = [new() { Host = "h", Port = id }] });
        return new() { ControllerId = 1, Topics = [.. topics], LiveBrokers = [.. liveBrokers] };
    }
}
