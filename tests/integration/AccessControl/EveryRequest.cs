using System.Collections;
using Reference.Broker;
using Reference.Broker.Access;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.Kafka;
using Reference.Integration.ZooKeeper.Client;
using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.AccessControl;

/// <summary>Sends each version of each served request without a login, without its rights, and with them.</summary>
public sealed partial class EveryRequest : GuardedBroker
{
    private static readonly ErrorCode[] Refusals =
    [
        ErrorCode.TopicAuthorizationFailed, ErrorCode.GroupAuthorizationFailed, ErrorCode.ClusterAuthorizationFailed,
        ErrorCode.TransactionalIdAuthorizationFailed,
    ];

    /// <summary>Every login sends the last two, and the first comes before it.</summary>
    private static readonly ApiKey[] BeforeLogin = [ApiKey.ApiVersions, ApiKey.SaslHandshake, ApiKey.SaslAuthenticate];

    private readonly WarningLog _log = new();

    public static TheoryData<ApiKey> Served => [.. Apis.All.Select(api => api.Key).Except(BeforeLogin)];

    [Fact, Trait("Rule", "SEC-ACL-5")]
    public void Every_served_request_has_a_row_and_a_sample()
    {
        var rows = new RequestTable(null!, null!, null!, null!, null!, null!, null!, null!, null!, null!, null).Rows();

        Assert.Equal(Apis.All.Select(api => api.Key), rows.Select(row => row.Key).Order());
        Assert.Empty(rows.Where(row => !row.NamesRights).Select(row => row.Key));
        Assert.Empty(Apis.All.Select(api => api.Key).Except(BeforeLogin).Except(Samples().Select(s => s.Api.Key)));
    }

    [Theory, MemberData(nameof(Served)), Trait("Tier", "Full")]
    [Trait("Rule", "SEC-ACL-5"), Trait("Rule", "SEC-ACL-7"), Trait("Rule", "SEC-ACL-8"), Trait("Rule", "SEC-ACL-18")]
    public async Task A_request_needs_a_login_and_exactly_its_rights(ApiKey key)
    {
        await using var ensemble = await Prepare();
        using KafkaConnection alice = await LogIn("alice"), bob = await LogIn("bob"), eve = await LogIn("eve");
        var samples = Samples().Where(sample => sample.Api.Key == key).ToList();
        var before = await StateOf(ensemble.Client);

        foreach (var sample in samples)
        {
            foreach (var version in sample.Versions) await AssertClosedWithoutLogin(sample, version);
            if (sample.Rights is [var first, ..]) await AssertRefused(sample, eve, "eve", first, "has no ACLs");
            foreach (var right in sample.Rights)
            {
                await Grant([.. Everything("bob"), .. right.Or.Append(right).Select(r => r.DeniedTo("bob"))]);
                await AssertRefused(sample, bob, "bob", right, "an ACL denies");
                await Revoke("bob");
            }
        }
        Assert.Equal(before, await StateOf(ensemble.Client));

        foreach (var sample in samples)
        {
            await Grant([.. sample.Rights.Select(right => right.AllowedTo("alice"))]);
            await AssertServed(sample, alice);
            await Revoke("alice");
            foreach (var other in sample.Rights.SelectMany(right => right.Or))
            {
                await Grant(other.AllowedTo("alice"));
                await AssertServed(sample, alice);
                await Revoke("alice");
            }
        }
        // Otherwise the comparison above would prove nothing.
        if (samples.Any(sample => sample.Changes))
            await Until(async () => !before.SequenceEqual(await StateOf(ensemble.Client)));
    }

    /// <summary>The requests name no topic by its true id, because a broker does tell a forbidden id from an unknown
    /// one, like Kafka. Ids can't be guessed.</summary>
    [Fact, Trait("Rule", "SEC-ACL-6")]
    public async Task A_user_without_ACLs_gets_the_same_responses_whether_or_not_the_resources_exist()
    {
        await BeginGuarded();
        using var eve = await LogIn("eve");
        await Broker.Send(Apis.DeleteTopics, new() { Names = [Topic], Topics = [new() { Name = Topic }] });
        await Until(async () => (await Describe(Broker, Topic)).Error == ErrorCode.UnknownTopicOrPartition);
        var whileEmpty = await Responses();

        await Until(async () => (await TryCreate(Broker, new() { Name = Topic })).Error == ErrorCode.None);
        await UntilLeader(Broker, Topic, 1);
        await Fill();

        Assert.Equal(whileEmpty, await Responses());

        async Task<List<string>> Responses()
        {
            List<string> all = [];
            foreach (var sample in Samples())
            {
                foreach (var version in sample.Versions)
                {
                    using var response = await sample.Send(eve, version).WaitAsync(Limit);
                    all.Add($"{sample.Api.Key} {version}: {string.Join(' ', ValuesIn(response))}");
                }
            }
            return all;
        }
    }

    private static IEnumerable<AclBinding> Everything(string user) =>
        from type in (ResourceType[])[ResourceType.Topic, ResourceType.Group, ResourceType.Cluster,
            ResourceType.TransactionalId]
        select Allow(user, AclOperation.All, type, type == ResourceType.Cluster ? Cluster : "*");

    private async Task AssertClosedWithoutLogin(Sample sample, short version)
    {
        using var stranger =
            await KafkaConnection.ConnectAsync(TcpNetwork.Instance, "127.0.0.1", UsersPort, "t", default);
        await Assert.ThrowsAnyAsync<IOException>(() => sample.Send(stranger, version).WaitAsync(Limit));
    }

    private async Task AssertRefused(Sample sample, KafkaConnection user, string name, Right missing, string cause)
    {
        foreach (var version in sample.Versions)
        {
            using var response = await sample.Send(user, version).WaitAsync(Limit);
            // These versions have no place for an error, so they get an empty list.
            if (response is DescribeLogDirsResponse dirs && version < 3) Assert.Empty(dirs.Dirs);
            else
                Assert.Equal($"{version}: {missing.Error}",
                    $"{version}: {string.Join(", ", ErrorsIn(response).Except([ErrorCode.None]))}");
            Assert.StartsWith($"access: refused User:{name} from 127.0.0.1: {sample.Api.Key} needs {missing.Operation} "
                + $"on {missing.Type} '{missing.Name}', which {cause}", Assert.Single(await NewAuditLines()));
        }
    }

    private async Task AssertServed(Sample sample, KafkaConnection user)
    {
        foreach (var version in sample.Versions)
        {
            using var response = await sample.Send(user, version).WaitAsync(Limit);
            Assert.Empty(ErrorsIn(response).Intersect(Refusals).Select(error => $"{version}: {error}"));
            Assert.Empty(await NewAuditLines());
        }
    }

    private async Task<List<string>> NewAuditLines()
    {
        List<string> lines = [];
        while (!_log.IsEmpty) lines.Add(await _log.NextAsync());
        return lines.FindAll(line => line.StartsWith("access:", StringComparison.Ordinal));
    }

    /// <summary>CreateTopics has an error of its own for the settings that it doesn't show.</summary>
    private static IEnumerable<ErrorCode> ErrorsIn(Message response) => response is CreateTopicsResponse created
        ? created.Topics.Select(topic => topic.Error)
        : ValuesIn(response).OfType<ErrorCode>();

    private static IEnumerable<object?> ValuesIn(object? value) => value switch
    {
        Array array => ((IEnumerable)array).Cast<object?>().SelectMany(ValuesIn),
        Records records => [records.Length],
        not (null or Enum) when value.GetType().Namespace == typeof(Apis).Namespace =>
            value.GetType().GetFields().Where(f => !f.IsStatic).SelectMany(field => ValuesIn(field.GetValue(value))),
        _ => [value],
    };

    /// <summary>Returns the znodes, the logs' bounds, the metadata, the groups, the transaction and the ACLs.</summary>
    private async Task<List<string>> StateOf(ZooKeeperClient ensemble)
    {
        List<string> state = [];
        await AddZnodes("/");
        var metadata = await Broker.Send(Apis.Metadata, new MetadataRequest { Topics = null });
        state.AddRange(metadata.Topics.Select(topic => string.Join(' ', ValuesIn(topic))));
        foreach (var topic in (string[])[Topic, InternalTopics.ConsumerOffsets, InternalTopics.TransactionState])
            state.Add($"{topic} ends at {await EndOf(topic)}");
        state.Add($"reading {Topic} from its start gives {(await Fetch(Broker, Topic)).Error}");
        var groups = await Broker.Send(Apis.ListGroups, new ListGroupsRequest());
        state.AddRange(groups.Groups.Select(group => $"{group.GroupId} is {group.GroupState}"));
        state.Add($"{Id} is {(await Describe()).State}");
        var acls = await Broker.Send(Apis.DescribeAcls, new AclBindingFilter { PatternType = 1 });
        state.AddRange(acls.Resources.SelectMany(r => r.Acls, (r, acl) => $"{acl.Principal} on {r.ResourceName}"));
        return state;

        // The test itself changes ACLs.
        async Task AddZnodes(string path)
        {
            try
            {
                var (names, stat) = await ensemble.GetChildrenWithStatAsync(path);
                state.Add($"{path} at {stat.Mzxid}");
                foreach (var name in names.Where(name => !name.StartsWith("kafka-acl", StringComparison.Ordinal)))
                    await AddZnodes($"{path.TrimEnd('/')}/{name}");
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
            {
                state.Add($"{path} is gone");
            }
        }
    }

    private async Task<ClientSession> Prepare()
    {
        Loggers = _log.Factory;
        await BeginGuarded();
        var ensemble =
            await ClientSession.ConnectAsync($"127.0.0.1:{EnsemblePort}", s => s with { SessionTimeoutMs = 30_000 });
        _brokerEpoch = (await ensemble.Client.ExistsAsync("/brokers/ids/1"))!.Value.Czxid;
        _topicId = (await Describe(Broker, Topic)).TopicId;
        _producer = await Fill();
        return ensemble;
    }

    /// <summary>Gives the requests something to harm: a record, a committed offset, a transaction and an ACL.</summary>
    private async Task<InitProducerIdResponse> Fill()
    {
        var producer = await Init();
        Assert.Equal([ErrorCode.None], await Add(producer, Topic));
        await Broker.Send(Apis.Produce, ProduceTo(Topic));
        await Broker.Send(Apis.OffsetCommit, Commit());
        await Grant(Allow("carol", AclOperation.Read, ResourceType.Topic, "other"));
        return producer;
    }
}
