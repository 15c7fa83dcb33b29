using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.ZooKeeper.Client;
using Reference.Wire.Messages;

namespace Reference.Integration.Kafka;

/// <summary>Tests what happens when an operator writes a wrong number into <c>/controller_epoch</c>.</summary>
public sealed class ControllerEpochs
{
    private const string EpochZnode = "/controller_epoch", ControllerZnode = "/controller";

    [Theory, Trait("Rule", "CTRL-SEAT-6")]
    [InlineData("2147483647")]
    [InlineData("2147483648")]
    [InlineData("-1")]
    public async Task A_controller_epoch_that_cannot_be_raised_ends_the_elections_until_it_is_corrected(string wrong)
    {
        await using var ensemble = TestEnsemble.Start();
        using var warnings = new WarningLog();
        await using var zooKeeper = new ZooKeeperClient(
            new() { Connect = ensemble.Connect, SessionTimeoutMs = 4000 },
            TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        zooKeeper.Start();
        await using (await TestBroker.StartAsync(1, ensemble.Connect, log: warnings.Factory))
        {
            while (await zooKeeper.ExistsAsync(ControllerZnode) is null) await Task.Delay(20);
            await zooKeeper.SetDataAsync(EpochZnode, ClientSession.Bytes(wrong));
            await zooKeeper.DeleteAsync(ControllerZnode);
            string reason;
            do reason = await warnings.NextAsync().WaitAsync(TimeSpan.FromSeconds(60));
            while (!reason.Contains(EpochZnode, StringComparison.Ordinal));
            Assert.Contains("write 1 into this znode", reason, StringComparison.Ordinal);
            Assert.Equal(ClientSession.Bytes(wrong), (await zooKeeper.GetDataAsync(EpochZnode)).Data);
            Assert.Null(await zooKeeper.ExistsAsync(ControllerZnode));
        }

        await zooKeeper.SetDataAsync(EpochZnode, ClientSession.Bytes("1"));
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect);
        using var client = TestBroker.Client(broker.Port);
        await new AdminClient(client)
            .CreateTopicsAsync(new CreatableTopic { Name = "t", PartitionCount = 1, ReplicationFactor = 1 });
        Assert.Equal(ClientSession.Bytes("2"), (await zooKeeper.GetDataAsync(EpochZnode)).Data);
    }
}
