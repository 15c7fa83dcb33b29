using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Connections;
using Reference.Broker.Quotas;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.Kafka;
using Reference.Replication.Quotas;

namespace Reference.Integration.Quotas;

/// <summary>Tests the limits on new connections, and on the memory that quotas take.</summary>
public sealed class ConnectionQuotas
{
    private readonly ManualClock _clock = new();

    [Theory, Trait("Rule", "SEC-QUOTA-6")]
    [Trait("Setting", "max.connection.creation.rate")]
    [Trait("Setting", "listener.name.*.max.connection.creation.rate")]
    [InlineData("max.connection.creation.rate=2")]
    [InlineData("listener.name.outside.max.connection.creation.rate=2")]
    public async Task New_connections_beyond_a_rate_wait_but_not_those_of_brokers(string limit)
    {
        var rates = LimitsWith(limit).Rates;

        for (var i = 0; i < 22; i++) Assert.True(rates.PaceAsync("OUTSIDE").IsCompleted);
        var beyond = rates.PaceAsync("OUTSIDE");

        Assert.False(beyond.IsCompleted);
        Assert.True(rates.PaceAsync("INSIDE").IsCompleted);
        _clock.Advance(500);
        await beyond;
    }

    [Fact, Trait("Rule", "SEC-QUOTA-6"), Trait("Setting", "listener.name.*.max.connections")]
    public void A_listener_has_its_own_limit_on_connections()
    {
        var limits = LimitsWith("listener.name.outside.max.connections=1");
        bool Add(string listener) => limits.TryAdd(IPAddress.Loopback, listener);

        Assert.Equal((true, false, true), (Add("OUTSIDE"), Add("OUTSIDE"), Add("INSIDE")));
        limits.Remove(IPAddress.Loopback, "OUTSIDE");
        Assert.True(Add("OUTSIDE"));
    }

    [Fact, Trait("Rule", "SEC-QUOTA-6")]
    public async Task An_address_beyond_its_rate_is_closed_while_its_open_connections_go_on()
    {
        await using var it = await QuotaBroker.StartAsync();
        await using var session = await ClusterSteps.OperatorOf(it.Ensemble);
        await Reference.Broker.Cluster.EntityConfigs.WriteAsync(
            session.Client, "ips/127.0.0.1", config => config.SetItem("connection_creation_rate", "0"));
        await it.Admin.Send(Wire.Messages.Apis.DescribeClientQuotas, new());

        await Assert.ThrowsAsync<IOException>(() => it.ConnectAsync("new"));

        Assert.Contains("127.0.0.1", await it.Warnings.NextWithAsync("connection_creation_rate=0"));
        await it.SetAsync("ip=127.0.0.1", "connection_creation_rate", null);
        (await it.ConnectAsync("new")).Dispose();
    }

    [Fact, Trait("Rule", "SEC-QUOTA-7")]
    public void A_user_with_too_many_client_ids_shares_one_quota_among_new_ones_until_they_expire()
    {
        var accounts = new QuotaAccounts(new(), _clock, new(NullLoggerFactory.Instance, _clock));
        int Charge(string user, int client) => accounts.Charge(
            QuotaKind.ProducedBytes, new(1, new(QuotaName.Of(user), QuotaName.Of($"{client}"))), 10);

        Assert.Equal(0, Enumerable.Range(0, 50_001).Sum(client => Charge("flood", client)));
        Assert.Equal((10_000, 0), (Charge("flood", -1), Charge("other", 0)));
        _clock.Advance(11_000);
        Assert.Equal((0, 0), (Charge("flood", -2), Charge("flood", -3)));
    }

    private ConnectionLimits LimitsWith(string line)
    {
        var settings = BrokerSettings.From(Properties.Parse("",
        [
            "zookeeper.connect=localhost:2181", "listeners=INSIDE://127.0.0.1:1,OUTSIDE://127.0.0.1:2", line,
            "listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT", "inter.broker.listener.name=INSIDE",
            "log.dirs=data",
        ]));
        var audit = new AuditLog(NullLoggerFactory.Instance, _clock);
        var rates = new ConnectionRates(() => settings, new(settings.Quotas, _clock, audit), _clock, audit);
        return new(() => settings, rates, audit);
    }
}
