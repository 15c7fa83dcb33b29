using System.Text.Json.Nodes;
using Reference.Clients.Kafka;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests the client software fields of ApiVersions, and the broker and controller znodes.</summary>
public sealed class Introductions
{
    [Fact]
    public async Task ApiVersions_refuses_a_software_name_or_version_that_Kafka_refuses()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect);
        using var client = TestBroker.Client(broker.Port);
        var connection = await client.AnyConnection();

        foreach (var bad in (string[])["bad name", "", "-a", "a.", "a_b", "ü", "a\n"])
        {
            Assert.Equal((ErrorCode.InvalidRequest, 0), await Ask(bad, "1", 3));
            Assert.Equal((ErrorCode.InvalidRequest, 0), await Ask("a", bad, 4));
        }
        Assert.Equal((ErrorCode.None, Wire.Messages.Apis.All.Length), await Ask("my-client", "1.0-RC1", 3));
        Assert.Equal(ErrorCode.None, (await Ask("", "", 2)).Error);

        async Task<(ErrorCode Error, int Apis)> Ask(string name, string release, short version)
        {
            var response = await connection.Send(Wire.Messages.Apis.ApiVersions,
                new() { ClientSoftwareName = name, ClientSoftwareVersion = release }, version);
            return (response.Error, response.Apis.Length);
        }
    }

    [Fact]
    public async Task The_znodes_of_a_broker_and_of_the_controller_have_Kafkas_fields()
    {
        await using var ensemble = TestEnsemble.Start();
        await using var broker = await TestBroker.StartAsync(1, ensemble.Connect);
        using var client = TestBroker.Client(broker.Port);
        await new AdminClient(client).MetadataAsync();
        await using var session = await ClusterSteps.OperatorOf(ensemble);

        foreach (var path in (string[])["/brokers/ids/1", "/controller"])
        {
            var (data, stat) = await session.Client.GetDataAsync(path);
            var json = JsonNode.Parse(data.Memory.Span)!;
            Assert.InRange(long.Parse((string)json["timestamp"]!), stat.CtimeMs / 2, stat.CtimeMs * 2);
            if (path == "/controller")
                Assert.Equal((2, -1), ((int)json["version"]!, (int?)json["kraftControllerEpoch"]));
        }
    }
}
