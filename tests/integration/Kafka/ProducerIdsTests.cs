using Reference.Broker.Cluster;
using Reference.Integration.Configuration;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

public sealed class ProducerIdsTests : ConfiguredCluster
{
    [Fact]
    public async Task InitProducerId_returns_CoordinatorNotAvailable_after_the_broker_has_stopped()
    {
        await Start(1);
        var ids = new ProducerIds(PartsOf(1).Cluster);
        await Stop(1);
        ids.Dispose();

        var response = await ids.AnswerAsync(new() { TransactionalId = null }).WaitAsync(Limit);

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, response.Error);
    }
}
