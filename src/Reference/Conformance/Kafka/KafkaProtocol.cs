using System.Text.Json;
using Reference.Testing;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Conformance.Kafka;

internal sealed class KafkaProtocol : Protocol
{
    internal const string MinInsyncReplicas = "min.insync.replicas";

    private const sbyte BrokerResource = 4;
    private const int MostBrokers = 3;

    /// <summary>The requests that conversations make, with the rules for their answers.</summary>
    internal static readonly Dictionary<ApiKey, string> Rules = new()
    {
        [ApiKey.Produce] = "LOG-BATCH REPL-ACK LOG-OLD-1",
        [ApiKey.Fetch] = "LOG-READ-1 FETCH REPL-READ REPL-FENCE-1",
        [ApiKey.ListOffsets] = "LOG-READ-4 REPL-READ-2 REPL-FENCE-1",
        [ApiKey.Metadata] = "CTRL-META CTRL-TOPIC-1",
        [ApiKey.DescribeTopicPartitions] = "CTRL-META",
        [ApiKey.FindCoordinator] = "GROUP-LOAD-1",
        [ApiKey.OffsetForLeaderEpoch] = "REPL-FENCE-2",
        [ApiKey.DeleteRecords] = "REPL-READ-3 REPL-READ-4",
        [ApiKey.OffsetCommit] = "GROUP-COMMIT GROUP-FENCE GROUP-CONSUMER-10",
        [ApiKey.OffsetFetch] = "GROUP-COMMIT-2 TXN-OFFSETS GROUP-CONSUMER-10",
        [ApiKey.OffsetDelete] = "GROUP-DELETE-2",
        [ApiKey.JoinGroup] = "GROUP-REBALANCE-2 GROUP-JOIN GROUP-FENCE GROUP-STATIC",
        [ApiKey.SyncGroup] = "GROUP-SYNC GROUP-FENCE",
        [ApiKey.Heartbeat] = "GROUP-BEAT GROUP-FENCE",
        [ApiKey.LeaveGroup] = "GROUP-LEAVE-2 GROUP-FENCE",
        [ApiKey.DescribeGroups] = "GROUP-DESCRIBE",
        [ApiKey.ListGroups] = "GROUP-DESCRIBE",
        [ApiKey.DeleteGroups] = "GROUP-DELETE-1",
        [ApiKey.ConsumerGroupHeartbeat] = "GROUP-ASSIGN-4 GROUP-CONSUMER GROUP-MIGRATE",
        [ApiKey.ConsumerGroupDescribe] = "GROUP-ASSIGN",
        [ApiKey.InitProducerId] = "TXN-INIT",
        [ApiKey.AddPartitionsToTxn] = "TXN-ADD TXN-VERIFY",
        [ApiKey.AddOffsetsToTxn] = "TXN-ADD",
        [ApiKey.TxnOffsetCommit] = "TXN-OFFSETS GROUP-FENCE",
        [ApiKey.EndTxn] = "TXN-END",
        [ApiKey.WriteTxnMarkers] = "REPL-TXN-5",
        [ApiKey.DescribeTransactions] = "TXN-PHASE",
        [ApiKey.ListTransactions] = "TXN-PHASE",
        [ApiKey.DescribeProducers] = "REPL-IDEM-6",
        [ApiKey.CreateTopics] = "CTRL-TOPIC",
        [ApiKey.CreatePartitions] = "CTRL-TOPIC-4 CTRL-TOPIC",
        [ApiKey.DeleteTopics] = "CTRL-DELETE-3",
        [ApiKey.DescribeConfigs] = "CTRL-CONFIG-4",
        [ApiKey.AlterConfigs] = "CTRL-CONFIG-1 CTRL-TOPIC-6",
        [ApiKey.IncrementalAlterConfigs] = "CTRL-CONFIG-2 CTRL-TOPIC-6",
        [ApiKey.ElectLeaders] = "CTRL-LEAD-9",
        [ApiKey.AlterPartitionReassignments] = "CTRL-MOVE",
        [ApiKey.ListPartitionReassignments] = "CTRL-MOVE-2",
        [ApiKey.DescribeCluster] = "CTRL-META-4",
        [ApiKey.ListConfigResources] = "",
        [ApiKey.DescribeLogDirs] = "",
        [ApiKey.AlterReplicaLogDirs] = "",
        [ApiKey.AlterClientQuotas] = "SEC-QUOTA-1",
        [ApiKey.DescribeClientQuotas] = "SEC-QUOTA-1",
        [ApiKey.DescribeUserScramCredentials] = "SEC-SASL-12",
        [ApiKey.AlterUserScramCredentials] = "SEC-SASL-12",
    };

    private static readonly string[] CopiedSettings =
    [
        "num.partitions", MinInsyncReplicas, "message.max.bytes", "compression.type", "log.cleanup.policy",
        "log.message.timestamp.type", "log.message.timestamp.before.max.ms", "log.message.timestamp.after.max.ms",
        "offset.metadata.max.bytes", "group.min.session.timeout.ms", "group.max.session.timeout.ms", "group.max.size",
        "group.consumer.max.size", "group.consumer.migration.policy", "transaction.max.timeout.ms",
        "delete.topic.enable", "transaction.partition.verification.enable", "max.incremental.fetch.session.cache.slots",
    ];

    public override string Name => "kafka";

    public override string[] Themes { get; } =
        [.. Enum.GetNames<Theme>().Select(JsonNamingPolicy.KebabCaseLower.ConvertName)];

    public override ImmutableArray<Departure> Departures => KafkaDepartures.All;

    public override async Task PingAsync(Endpoint server)
    {
        using var links = new BrokerLinks(server, CancellationToken.None);
        await links.FindBrokersAsync();
    }

    public override async Task<Survey> SurveyAsync(Run run)
    {
        using var links = new BrokerLinks(run.Server, run.Stop);
        await links.FindBrokersAsync();
        var broker = links.Brokers.FirstOrDefault()?.NodeId ?? BrokerLinks.Bootstrap;
        var offers = CommonVersions(await links.SendAsync(BrokerLinks.Bootstrap, Apis.ApiVersions,
            new() { ClientSoftwareName = "reference", ClientSoftwareVersion = "1" }));
        var survey = new Survey(offers, [], []);
        if (Rules.Keys.Select(key => $"{key}").Except(offers.Keys).ToList() is [_, ..] missing)
            survey.Notes.Add($"It doesn't serve {string.Join(", ", missing)}.");
        if (offers.ContainsKey(nameof(ApiKey.DescribeConfigs)))
        {
            var described = await links.SendAsync(broker, Apis.DescribeConfigs,
                new() { Resources = [new() { Type = BrokerResource, Name = $"{broker}", Keys = CopiedSettings }] });
            foreach (var setting in described.Results.SelectMany(result => result.Configs))
                if (CopiedSettings.Contains(setting.Name) && setting.Value is [_, ..] value)
                    survey.Settings[setting.Name] = value;
        }
        if (!offers.ContainsKey(nameof(ApiKey.CreateTopics)))
            await links.UntilAsync(Apis.Metadata, "it creates a topic", async () =>
            {
                var created = await links.SendAsync(broker, Apis.Metadata,
                    new() { Topics = [new() { Name = $"{run.Prefix}probe" }] });
                var partitions = created.Topics.Sum(topic => topic.Partitions.Length);
                survey.Settings["num.partitions"] = $"{partitions}";
                return partitions > 0;
            });
        return survey;
    }

    public override async Task<(TestCluster Cluster, string Address)> StartOursAsync(Survey survey)
    {
        var settings = new Dictionary<string, string>(survey.Settings.Where(one => CopiedSettings.Contains(one.Key)))
        {
            ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "100",
        };
        // With as many brokers as that, our coordinators wait for their followers too.
        var brokers = Math.Clamp(MinInsyncReplicasOf(survey), 1, MostBrokers);
        settings[MinInsyncReplicas] = $"{brokers}";
        try
        {
            var cluster = await TestCluster.StartAsync(
                new() { Brokers = brokers, BrokerSettings = settings, Timeout = TimeSpan.FromMinutes(5) });
            return (cluster, cluster.BootstrapServers);
        }
        catch (ArgumentException e) when (survey.Settings.Count > 0)
        {
            survey.Notes.Add($"Ours can't copy its settings, and uses the defaults: {e.Message}");
            return await StartOursAsync(survey with { Settings = [] });
        }
    }

    public override Conversation Begin(Run run, Survey survey) => new KafkaConversation(run, survey);

    public override string[] RulesOf(Difference difference) => (difference switch
    {
        { Ours: "PRODUCER_FENCED" or "INVALID_PRODUCER_ID_MAPPING", Api: not "InitProducerId" } => "TXN-FENCE-1",
        { Api: "Produce" } when difference.Sent("TransactionalId=") => "REPL-TXN-3 REPL-IDEM",
        { Api: "Produce" } when difference.Sent("Sequence=") => "REPL-IDEM REPL-TXN-2",
        { Api: "Fetch" } when difference.Sent("SessionEpoch=") && !difference.Sent("SessionEpoch=-1") =>
            "FETCH-SESSION",
        { Field: "Topics.Partitions.LastStableOffset" } => "REPL-TXN-6",
        { Field: "Topics.Partitions.AbortedTransactions" } => "REPL-TXN-7",
        _ => Enum.TryParse<ApiKey>(difference.Api, out var key) ? Rules.GetValueOrDefault(key, "") : "",
    }).Split(' ');

    internal static int MinInsyncReplicasOf(Survey survey) =>
        int.TryParse(survey.Settings.GetValueOrDefault(MinInsyncReplicas), provider: null, out var count) ? count : 1;

    private static Dictionary<string, string> CommonVersions(ApiVersionsResponse theirs)
    {
        bool Lacks(string feature, int level) => theirs.FinalizedFeatures.Length > 0
            && !theirs.FinalizedFeatures.Any(one => one.Name == feature && one.MaxVersionLevel >= level);

        Dictionary<string, string> common = [];
        foreach (var offered in theirs.Apis)
        {
            if (Apis.Of((ApiKey)offered.Key) is not { } api || !Rules.ContainsKey(api.Key)) continue;
            var (first, last) = (Math.Max(api.First, offered.First), Math.Min(api.Last, offered.Last));
            // Kafka 4 refuses Produce 0 to 2, but lists them for the sake of old librdkafka (KAFKA-18659).
            if (api.Key == ApiKey.Produce && theirs.Apis.Any(one => one is { Key: (short)ApiKey.Fetch, First: > 0 }))
                first = Math.Max(first, (short)3);
            if (api.Key == ApiKey.EndTxn && Lacks("transaction.version", 2)) last = Math.Min(last, (short)4);
            if (api.Key is ApiKey.ConsumerGroupHeartbeat or ApiKey.ConsumerGroupDescribe && Lacks("group.version", 1))
                continue;
            if (first <= last) common[$"{api.Key}"] = $"{new Versions(first, last)}";
        }
        return common;
    }
}
