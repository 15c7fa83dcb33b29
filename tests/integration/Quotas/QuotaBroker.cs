using System.Globalization;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Kafka;
using Reference.Integration.Operating;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Quotas;

/// <summary>A broker with the topic <c>t</c>. Its quotas count over 10,000 s, so that no test depends on its own
/// speed.</summary>
internal sealed class QuotaBroker : IAsyncDisposable
{
    private static readonly string[] LongWindows =
    [
        "quota.window.num=3", "quota.window.size.seconds=5000",
        "controller.quota.window.num=2", "controller.quota.window.size.seconds=5000",
    ];

    public TestEnsemble Ensemble { get; } = TestEnsemble.Start();

    public WarningLog Warnings { get; } = new();

    public TestBroker Broker { get; private set; } = null!;

    public KafkaConnection Admin { get; private set; } = null!;

    public static async Task<QuotaBroker> StartAsync(params string[] lines)
    {
        var it = new QuotaBroker();
        it.Broker = await TestBroker.StartAsync(
            1, it.Ensemble.Connect, ClusterSteps.FromFile([.. LongWindows, .. lines]), log: it.Warnings.Factory);
        await it.Broker.UntilKnowsBrokers(1);
        await it.Broker.CreateAsync("t", [1]);
        it.Admin = await it.ConnectAsync("admin");
        await Operator.Until(async () => (await ProduceAsync(it.Admin, 1)).Topics[0].Partitions[0].Error == default);
        return it;
    }

    /// <summary>Reads <c>user=a,client-id</c>, in which a type without a name is the default entry.</summary>
    public static QuotaEntityPart[] Entity(string text) =>
    [
        .. text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(part => part.Split('=', 2))
            .Select(part => new QuotaEntityPart { EntityType = part[0], EntityName = part.ElementAtOrDefault(1) }),
    ];

    public static string Spell(DescribedQuotas quotas) =>
        string.Join(',', quotas.Entity.Select(p => p.EntityType + (p.EntityName is null ? "" : "=") + p.EntityName))
        + string.Concat(quotas.Values.Select(v => $" {v.Key}={v.Value.ToString(CultureInfo.InvariantCulture)}"));

    public static Task<ProduceResponse> ProduceAsync(KafkaConnection connection, int bytes)
    {
        using var batch = new BatchBuilder(bytes + 100);
        batch.Add(false, [], true, new byte[bytes], SystemClock.Instance.WallMs);
        ProducePartition partition = new() { Records = new(batch.Seal(Compression.None).ToArray()) };
        return connection.Send(Apis.Produce,
            new() { Acks = 1, TimeoutMs = 30_000, Topics = [new() { Name = "t", Partitions = [partition] }] });
    }

    public Task<KafkaConnection> ConnectAsync(string clientId) =>
        KafkaConnection.ConnectAsync(TcpNetwork.Instance, "127.0.0.1", Broker.Port, clientId, default);

    /// <summary>Sets a quota, or removes it if the value is null.</summary>
    public async Task<QuotaAlterationResult> SetAsync(string entity, string key, double? value, bool validate = false)
    {
        QuotaOperation operation = new() { Key = key, Value = value ?? 0, Remove = value is null };
        var response = await Admin.Send(Apis.AlterClientQuotas,
            new() { Entries = [new() { Entity = Entity(entity), Ops = [operation] }], ValidateOnly = validate });
        return Assert.Single(response.Entries);
    }

    public async ValueTask DisposeAsync()
    {
        Admin.Dispose();
        await Broker.DisposeAsync();
        await Ensemble.DisposeAsync();
        Warnings.Dispose();
    }
}
