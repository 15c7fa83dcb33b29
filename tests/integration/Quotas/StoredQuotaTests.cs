using System.Text;
using Reference.Coordination;
using Reference.Integration.Kafka;
using Reference.Wire.Messages;
using ErrorCode = Reference.Wire.Protocol.ErrorCode;

namespace Reference.Integration.Quotas;

/// <summary>Tests the requests that set and describe quotas, and their znodes.</summary>
public sealed class StoredQuotaTests
{
    [Fact, Trait("Rule", "SEC-QUOTA-1")]
    public async Task Quotas_are_stored_in_Kafkas_znodes_and_found_by_filters()
    {
        await using var it = await QuotaBroker.StartAsync();
        await using var session = await ClusterSteps.OperatorOf(it.Ensemble);
        await session.Client.CreateAsync("/config/users/a",
            Blob.Wrap("""{"version":1,"config":{"other":"kept","consumer_byte_rate":"7"}}"""u8.ToArray()));
        await session.Client.CreateAsync("/config/users/broken", Blob.Wrap("hunter2"u8.ToArray()));

        await it.SetAsync("user=a", "producer_byte_rate", 1e12);
        await it.SetAsync("user=CN=b/* ü,client-id", "request_percentage", 0.5);
        await it.SetAsync("client-id=<default>", "controller_mutation_rate", 2);
        await it.SetAsync("ip=0:0:0:0:0:0:0:1", "connection_creation_rate", 3);
        await it.SetAsync("user=never", "producer_byte_rate", 1, validate: true);
        await it.SetAsync("user=gone", "producer_byte_rate", 1);
        await it.SetAsync("user=gone", "producer_byte_rate", null);
        Assert.Equal(ErrorCode.None, (await it.SetAsync("user=a", "other", null)).Error);

        const string A = "user=a producer_byte_rate=1000000000000 consumer_byte_rate=7";
        const string B = "user=CN=b/* ü,client-id request_percentage=0.5";
        const string C = "client-id=<default> controller_mutation_rate=2", Ip = "ip=::1 connection_creation_rate=3";
        Assert.Equal([C, Ip, B, A], await Find(strict: false));
        Assert.Empty(await Find(strict: true));
        Assert.Equal([B, A], await Find(strict: false, ("user", QuotaComponent.Any, null)));
        Assert.Equal([A], await Find(strict: true, ("user", QuotaComponent.Any, null)));
        Assert.Equal([B], await Find(strict: false, ("client-id", QuotaComponent.Default, null)));
        Assert.Equal([Ip], await Find(strict: true, ("ip", QuotaComponent.Exact, "0::1")));
        Assert.Equal("""{"version":1,"config":{"request_percentage":"0.5"}}""",
            await Read("/config/users/CN%3Db%2F%2A%20%C3%BC/clients/<default>"));
        Assert.Contains("\"other\":\"kept\"", await Read("/config/users/a"));
        Assert.DoesNotContain("hunter2", await it.Warnings.NextWithAsync("/config/users/broken"));

        async Task<string> Read(string path) =>
            Encoding.UTF8.GetString((await session.Client.GetDataAsync(path)).Data.Memory.Span);

        async Task<string[]> Find(bool strict, params (string Type, sbyte How, string? Name)[] filter)
        {
            var components =
                filter.Select(c => new QuotaComponent { EntityType = c.Type, MatchType = c.How, Match = c.Name });
            var found =
                await it.Admin.Send(Apis.DescribeClientQuotas, new() { Strict = strict, Components = [.. components] });
            return [.. found.Entries!.Select(QuotaBroker.Spell)];
        }
    }

    [Fact]
    public async Task The_znode_of_an_entity_goes_with_its_last_quota_and_so_do_its_empty_parents()
    {
        await using var it = await QuotaBroker.StartAsync();
        await using var session = await ClusterSteps.OperatorOf(it.Ensemble);
        string[] entities = ["user=a", "user=a,client-id=b", "user=a,client-id=c", "user=d", "client-id=e", "ip=::1"];
        await it.SetAsync("user=kept", "producer_byte_rate", 1);
        foreach (var value in (double?[])[1, null])
            foreach (var entity in entities.Append("user=kept,client-id=f"))
            {
                var key = entity is ['i', ..] ? "connection_creation_rate" : "producer_byte_rate";
                Assert.Equal(ErrorCode.None, (await it.SetAsync(entity, key, value)).Error);
            }

        Assert.Equal("kept", Assert.Single(await session.Client.GetChildrenAsync("/config/users")));
        foreach (var folder in (string[])["users/kept", "clients", "ips"])
            Assert.Empty(await session.Client.GetChildrenAsync($"/config/{folder}"));
    }

    [Fact]
    public async Task A_wrong_quota_is_refused_with_its_cause_and_changes_nothing()
    {
        await using var it = await QuotaBroker.StartAsync();
        (string Entity, string Key, double Value, string Cause)[] cases =
        [
            ("", "producer_byte_rate", 1, "empty"), ("group=g", "producer_byte_rate", 1, "client-id"),
            ("user=a,user=b", "producer_byte_rate", 1, "once"), ("user=", "producer_byte_rate", 1, "characters"),
            ("user=..", "producer_byte_rate", 1, "characters"), ("user=a,ip", "producer_byte_rate", 1, "combined"),
            ("ip=broker.example", "connection_creation_rate", 1, "host names"),
            ("ip", "producer_byte_rate", 1, "connection_creation_rate"), ("user=a", "SCRAM-SHA-256", 1, "Invalid"),
            ("user=a", "producer_byte_rate", 0, "greater"), ("user=a", "request_percentage", double.NaN, "greater"),
            ("user=a", "producer_byte_rate", 1.5, "whole"), ("ip", "connection_creation_rate", 1e10, "at most"),
        ];

        foreach (var (entity, key, value, cause) in cases)
        {
            var result = await it.SetAsync(entity, key, value);
            Assert.Equal(ErrorCode.InvalidRequest, result.Error);
            Assert.Contains(cause, result.ErrorMessage);
        }

        var entry = new QuotaAlteration
        {
            Entity = [new() { EntityType = "user", EntityName = "a" }],
            Ops = [new() { Key = "producer_byte_rate", Value = 1 }],
        };
        var twice = await it.Admin.Send(Apis.AlterClientQuotas, new() { Entries = [entry, entry] });
        Assert.Equal([ErrorCode.InvalidRequest, ErrorCode.InvalidRequest], twice.Entries.Select(one => one.Error));

        Assert.Empty((await it.Admin.Send(Apis.DescribeClientQuotas, new())).Entries!);
        QuotaComponent[] wrong =
            [new() { EntityType = "user" }, new() { EntityType = "user", MatchType = QuotaComponent.Any, Match = "a" }];
        foreach (var component in wrong)
            Assert.Equal(ErrorCode.InvalidRequest,
                (await it.Admin.Send(Apis.DescribeClientQuotas, new() { Components = [component] })).Error);
    }
}
