using System.Text;
using Reference.Coordination;
using Reference.Integration.Operating;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Integration.Kafka.ClusterSteps;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Kafka;

public sealed class TopicIds
{
    private const string KafkasId = "sY0tiVQ7QgWo9nc4Qx5ZCw";

    [Fact, Trait("Rule", "CTRL-ID-1")]
    public async Task The_topics_of_the_last_release_get_ids_and_those_of_Kafka_keep_theirs()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var session = await OperatorOf(ensemble);
        var zk = session.Client;
        await zk.CreateAsync("/brokers", Blob.None);
        await zk.CreateAsync("/brokers/topics", Blob.None);
        await zk.CreateAsync("/brokers/topics/old",
            Data("""{"version":2,"partitions":{"0":[1]},"adding_replicas":{},"removing_replicas":{}}"""));
        await zk.CreateAsync("/brokers/topics/kafka",
            Data($$"""{"partitions":{"0":[1]},"topic_id":"{{KafkasId}}","version":3}"""));

        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect, Patient);
        await Operator.Until(async () => (await zk.AssignmentAsync("old")).Id != TopicUuid.None
            && (await MetadataAsync(broker.Port)).Topics.Length == 2);

        var id = (await zk.AssignmentAsync("old")).Id;
        // The last release reads only the key "partitions".
        Assert.Equal(
            $$"""{"version":3,"topic_id":"{{id}}","""
                + """ "partitions":{"0":[1]},"adding_replicas":{},"removing_replicas":{}}""".Trim(),
            Encoding.UTF8.GetString((await zk.GetDataAsync("/brokers/topics/old")).Data.Memory.Span));
        Assert.Equal([KafkasId, $"{id}"],
            (await MetadataAsync(broker.Port)).Topics.Select(t => $"{t.TopicId.ToTopicUuid()}"));
    }

    [Fact, Trait("Rule", "CTRL-ID-2")]
    public async Task A_request_with_a_deleted_topics_id_does_not_affect_the_recreated_topic()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect, Patient);
        await broker.UntilKnowsBrokers(1);
        using var connection = await ConnectAsync(broker.Port);
        var old = (await broker.CreateAsync("t", [1])).TopicId;
        Assert.Equal(("t", ErrorCode.None), await Describe(old));
        Assert.Equal(ErrorCode.None, await Delete(old));
        var successor = (await broker.CreateAsync("t", [1])).TopicId;

        Assert.Equal((null, ErrorCode.UnknownTopicId), await Describe(old));
        Assert.Equal(ErrorCode.UnknownTopicId, await Delete(old));
        var (cluster, partition) = (broker.Broker.Parts.Cluster, new PartitionId("t", 0));
        var write = new WriteIsr(LeaderEpoch.First, [new(1)], [], 1, 0, BrokerId.None, BrokerEpoch.Unknown);
        Assert.Null(await cluster.ReadState(partition, old.ToTopicUuid()));
        Assert.Null(await cluster.WriteIsr(partition, write, old.ToTopicUuid()));
        Assert.Equal(1, await cluster.WriteIsr(partition, write, successor.ToTopicUuid()));
        await using var session = await OperatorOf(ensemble);
        Assert.Equal(1, (await session.Client.ExistsAsync("/brokers/topics"))?.Version);

        async Task<(string?, ErrorCode)> Describe(Guid id)
        {
            var request = new MetadataRequest { Topics = [new() { Name = null!, TopicId = id }] };
            var topic = Assert.Single((await connection.Send(Apis.Metadata, request, 12)).Topics);
            return (topic.Name, topic.Error);
        }

        async Task<ErrorCode> Delete(Guid id)
        {
            var request = new DeleteTopicsRequest { Topics = [new() { TopicId = id }], TimeoutMs = 60_000 };
            var topic = Assert.Single((await connection.Send(Apis.DeleteTopics, request, 6)).Topics);
            Assert.Equal(id, topic.TopicId);
            return topic.Error;
        }
    }

    private static Blob Data(string json) => Blob.Wrap(Encoding.UTF8.GetBytes(json));
}
