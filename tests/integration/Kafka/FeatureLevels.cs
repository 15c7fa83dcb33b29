using System.Text;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Clients.Kafka;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Integration.Configuration;
using Reference.Integration.Operating;
using Reference.Integration.ZooKeeper.Client;
using Reference.Replication.Admission;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Replication.Admission.UpgradeType;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Kafka;

public sealed class FeatureLevels : ConfiguredCluster
{
    private const string Name = "transaction.version";

    [Fact, Trait("Rule", "CTRL-FEATURE-1"), Trait("Rule", "CTRL-FEATURE-2"), Trait("Rule", "CTRL-FEATURE-3")]
    public async Task A_new_cluster_has_the_highest_transaction_version_and_UpdateFeatures_reaches_every_broker()
    {
        var (one, two) = (await Start(1), await Start(2));
        Assert.Equal((0, 2), await LevelAt(two));
        Assert.Equal((short)2, (await Versions(two)).MaxLevelOf(Name));
        Assert.Empty((await Versions(two, version: 3)).SupportedFeatures);

        Assert.Contains("ask for a downgrade", await Refusal(one, 1, Upgrade));
        Assert.Contains("levels 0 to 2", await Refusal(one, 3, Upgrade));
        Assert.Contains("levels 0 to 2", await Refusal(one, -1, SafeDowngrade));
        Assert.Contains("type is unknown", await Refusal(one, 1, 0));
        var partly = Asking(1, SafeDowngrade);
        partly.Updates = [.. partly.Updates, new() { Feature = new('x', short.MaxValue) }];
        Assert.Equal(ErrorCode.InvalidUpdateVersion, (await one.Send(Apis.UpdateFeatures, partly)).Error);
        var dry = Asking(1, SafeDowngrade);
        dry.ValidateOnly = true;
        Assert.Equal(Name, Assert.Single((await one.Send(Apis.UpdateFeatures, dry, 1)).Results).Feature);
        Assert.Equal((0, 2), await LevelAt(one));

        UpdateFeaturesRequest old = new() { Updates = [new() { Feature = Name, Level = 1, AllowDowngrade = true }] };
        Assert.Equal(ErrorCode.None, (await two.Send(Apis.UpdateFeatures, old, 0)).Error);
        Assert.Equal((1, 1), await LevelAt(two));
        await Until(async () => await LevelAt(one) == (1, 1));
        Assert.Contains("ask for an upgrade", await Refusal(one, 2, SafeDowngrade));
        await using var session = await Ensemble();
        Assert.Contains("""
            "transaction.version":{"max_version_level":1}
            """, Encoding.UTF8.GetString((await session.Client.GetDataAsync(FeatureZnode.Path)).Data.Span));
    }

    [Fact, Trait("Rule", "CTRL-FEATURE-2"), Trait("Rule", "CTRL-FEATURE-4"), Trait("Rule", "CTRL-FEATURE-5")]
    public async Task UpdateFeatures_upgrades_a_cluster_only_if_all_its_brokers_support_the_level()
    {
        await using var session = await Ensemble();
        await EnsembleFolders.CreateAsync(session.Client);
        await session.Client.CreateAsync("/cluster/id", Text("""{"version":"1","id":"old"}"""));
        var one = await Start(1);
        await StartOlder(2);
        await Create(one, "t", [1, 2]);
        Assert.Equal((-1, 0), await LevelAt(one));
        Assert.Contains($"Broker 2 doesn't support {Name}=2", await Refusal(one, 2, Upgrade));

        await Stop(2);
        Assert.Contains("Broker 2 has replicas but is down", await Refusal(one, 2, Upgrade));
        await Start(2);
        await Until(async () => (await one.Send(Apis.UpdateFeatures, Asking(2, Upgrade))).Error == ErrorCode.None);
        Assert.Equal((0, 2), await LevelAt(one));

        await StartOlder(3);
        await Until(() => Task.FromResult(WhyNotHealthy(1)?.StartsWith($"broker 3 doesn't support {Name}=2") == true));
        Assert.Equal(ErrorCode.None, (await one.Send(Apis.UpdateFeatures, Asking(0, SafeDowngrade))).Error);
        Assert.Equal((1, 0), await LevelAt(one));
        Assert.DoesNotContain(Name, WhyNotHealthy(1) ?? "");
    }

    [Fact, Trait("Rule", "CTRL-FEATURE-1")]
    public async Task A_broker_stops_or_fails_to_start_at_an_unsupported_feature_level()
    {
        await Start(1);
        await using var session = await Ensemble();
        await session.Client.SetDataAsync(FeatureZnode.Path,
            Text("""{"version":2,"status":1,"features":{"transaction.version":{"max_version_level":3}}}"""));

        await Until(() => Task.FromResult(HasFailed(1)));
        Assert.Contains($"uses {Name}=3", (await Assert.ThrowsAsync<UserError>(() => Register(2))).Message);
        await session.Client.SetDataAsync(FeatureZnode.Path, Text("{}"));
        Assert.Contains("no broker writes", (await Assert.ThrowsAsync<UserError>(() => Register(3))).Message);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task The_features_command_describes_disables_and_upgrades_a_feature()
    {
        await Start(1);
        Assert.Equal($"{Name} was disabled.\n", Operator.AssertSuccess(await Run($"disable --feature {Name}")));
        Assert.Contains("SupportedMaxVersion: 2  FinalizedVersionLevel: 0  Epoch: 1",
            Operator.AssertSuccess(await Run("describe")));
        await Run($"downgrade --feature {Name}=1").Fails(1, "ask for an upgrade");
        await Run($"upgrade --feature {Name}").Fails(2, "must look like");
        Assert.Contains($"{Name} was upgraded to 2.", Operator.AssertSuccess(await Run("upgrade")));

        Task<CliWrap.Buffered.BufferedCommandResult> Run(string words) =>
            Commanded.TryRun($"features {words} --bootstrap-server 127.0.0.1:{PortOf(1)}");
    }

    private Task<ClientSession> Ensemble() =>
        ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}", s => s with { SessionTimeoutMs = 30_000 });

    private async Task StartOlder(int id)
    {
        Intercept = handler => new WithoutFeatures(handler);
        await Start(id);
        Intercept = handler => handler;
    }

    private static Blob Text(string json) => Blob.Wrap(Encoding.UTF8.GetBytes(json));

    private static Task<ApiVersionsResponse> Versions(KafkaConnection broker, short version = 4) =>
        broker.Send(Apis.ApiVersions, new() { ClientSoftwareName = "test", ClientSoftwareVersion = "1" }, version);

    private static async Task<(long Epoch, int Level)> LevelAt(KafkaConnection broker)
    {
        var answer = await Versions(broker);
        return (answer.FinalizedFeaturesEpoch,
            Array.Find(answer.FinalizedFeatures, feature => feature.Name == Name)?.MaxVersionLevel ?? 0);
    }

    private static UpdateFeaturesRequest Asking(short level, UpgradeType type) =>
        new() { Updates = [new() { Feature = Name, Level = level, UpgradeType = (sbyte)type }] };

    private static async Task<string?> Refusal(KafkaConnection broker, short level, UpgradeType type)
    {
        var response = await broker.Send(Apis.UpdateFeatures, Asking(level, type));
        Assert.Equal(ErrorCode.InvalidUpdateVersion, response.Error);
        return response.ErrorMessage;
    }

    /// <summary>Answers like a release that has no features.</summary>
    private sealed class WithoutFeatures(IRequestHandler inner) : IRequestHandler
    {
        public async ValueTask<Wire.Protocol.Message?> Handle(Api api, Wire.Protocol.Message request, Caller caller)
        {
            var response = await inner.Handle(api, request, caller);
            if (response is ApiVersionsResponse versions) versions.SupportedFeatures = [];
            return response;
        }
    }
}
