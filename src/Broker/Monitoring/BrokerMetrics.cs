using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Hosting.Monitoring;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;

namespace Reference.Broker.Monitoring;

/// <summary>Computes the metrics of a broker from snapshots of its state.</summary>
/// <remarks>The names are those that Prometheus's JMX exporter gives to Kafka's metrics, with its rules in
/// <c>kafka-2_0_0.yml</c>. The metrics of single consumer groups have the names of <c>kafka_exporter</c>.</remarks>
internal static class BrokerMetrics
{
    private const string Median = "0.50";
    private const string Requests = "kafka_network_requestmetrics_", Topics = "kafka_server_brokertopicmetrics_";
    private const string Replicas = "kafka_server_replicamanager_", Logs = "kafka_log_log_";
    private const string Controller = "kafka_controller_kafkacontroller_";

    public static IEnumerable<Metric> OfRequests(KafkaServer server) =>
    [
        new("kafka_server_socket_server_metrics_connection_count", "The number of open connections.",
            server.ConnectionCount),
        .. server.Times.Summarize().SelectMany(IEnumerable<Metric> (r) =>
        [
            new(Requests + "requests_total", "The number of requests.", [new(r.Times.Count, ("request", r.Type))]),
            .. r.Times.ToMetrics(Requests + "totaltimems", "requests", Median, ("request", r.Type)),
        ]),
    ];

    public static IEnumerable<Metric> OfReplicas(PartitionsReport report) =>
    [
        new(Replicas + "partitioncount", "The number of replicas on this broker.", report.Partitions.Length),
        new(Replicas + "isrshrinks_total", "How many times an ISR of this leader has shrunk.", report.IsrShrinks),
        new(Replicas + "isrexpands_total", "How many times an ISR of this leader has grown.", report.IsrExpansions),
        .. report.Flushes.ToMetrics("kafka_log_logflushstats_logflushrateandtimems", "flushes of logs", Median),
        .. OfTraffic(report),
        .. OfLogs(report.Partitions),
        .. OfLeaders([.. report.Partitions.Where(p => p.State.Lead is not null)]),
    ];

    public static Metric[] OfController(ControllerState state, ElectionCounter elections)
    {
        var isActive = state.Phase == ControllerPhase.Active;
        var s = isActive ? state : ControllerState.Initial;
        var partitions = s.Partitions.Where(p => !s.Topics[p.Key.Topic].Deleting).Select(p => p.Value).ToList();
        return
        [
            new(Controller + "activecontrollercount", "1 if this broker is the controller.", isActive ? 1 : 0),
            new(Controller + "phase", "1 for the phase of this broker's controller, and 0 for the other phases.",
                Enum.GetValues<ControllerPhase>().Select(p => new Sample(p == state.Phase ? 1 : 0, ("phase", p)))),
            new(Controller + "activebrokercount", "The number of brokers that are registered and reachable.",
                s.Brokers.Keys.Count(id => !s.Doubted.Contains(id))),
            new(Controller + "globaltopiccount", "The number of topics in the cluster.", s.Topics.Count),
            new(Controller + "globalpartitioncount", "The number of partitions in the cluster.", s.Partitions.Count),
            new(Controller + "offlinepartitionscount", "The number of partitions without a leader.",
                partitions.Count(p => p.State is null ? p.IsLoaded && !p.IsWriting : p.State.Leader == BrokerId.None)),
            new(Controller + "preferredreplicaimbalancecount",
                "The number of partitions whose leader isn't the preferred replica.",
                partitions.Count(p => p is { State: { } now, Replicas: [var first, ..] } && now.Leader != first)),
            new("kafka_controller_controllerstats_leaderelectionrateandtimems_count",
                "How many times this controller has given a partition another leader.", elections.All),
            new("kafka_controller_controllerstats_uncleanleaderelections_total",
                "How many times this controller has chosen a leader that may lack records.", elections.Unclean),
        ];
    }

    public static Metric[] OfGroups(Group[] groups, Dictionary<TopicPartition, long> ends)
    {
        var offsets = groups
            .SelectMany(g => g.Offsets, (g, o) => (
                Partition: o.Key,
                Sample: new Sample(
                    o.Value.Offset, ("consumergroup", g.Name), ("topic", o.Key.Topic), ("partition", o.Key.Partition))))
            .ToList();
        return
        [
            new("kafka_coordinator_group_groupmetadatamanager_numgroups",
                "The number of groups that this broker coordinates.", groups.Length),
            new("kafka_server_group_coordinator_metrics_consumer_group_count",
                "The number of this broker's groups of the consumer protocol that are in a state.",
                groups.Select(g => g.Kind).OfType<ConsumerGroup>().CountBy(g => g.State)
                    .Select(count => new Sample(count.Value, ("state", count.Key.ToLowerInvariant())))),
            new("kafka_consumergroup_members", "The number of members in a group.",
                groups.Select(g => new Sample(g.MemberIds.Count(), ("consumergroup", g.Name)))),
            new("kafka_consumergroup_current_offset", "The offset that a group has committed.",
                offsets.Select(o => o.Sample)),
            new("kafka_consumergroup_lag", "How far a group's committed offset is behind the high watermark.",
                offsets.Where(o => o.Sample.Value >= 0 && ends.ContainsKey(o.Partition))
                    .Select(o => o.Sample with { Value = Math.Max(0, ends[o.Partition] - o.Sample.Value) })),
        ];
    }

    private static Metric[] OfTraffic(PartitionsReport report)
    {
        var topics = report.Partitions.ToLookup(p => p.Id.Topic);
        return
        [
            new(Topics + "bytesin_total", "The bytes that producers have written.", ByTopic(t => t.BytesIn)),
            new(Topics + "messagesin_total", "The records that producers have written.", ByTopic(t => t.RecordsIn)),
            new(Topics + "bytesout_total", "The bytes that consumers have fetched.", ByTopic(t => t.BytesOut)),
            new(Topics + "messagesout_total", "The records that consumers have fetched.", ByTopic(t => t.RecordsOut)),
            new(Topics + "replicationbytesin_total", "The bytes that this broker has fetched from leaders.",
                report.Traffic.ReplicationBytesIn),
            new(Topics + "replicationbytesout_total", "The bytes that followers have fetched from this broker.",
                report.Traffic.ReplicationBytesOut),
        ];

        // As in Kafka, the sample without a label is the sum of all topics.
        IEnumerable<Sample> ByTopic(Func<Traffic, long> of) => topics
            .Select(t => new Sample(t.Sum(p => of(p.Traffic)), ("topic", t.Key))).Prepend(new(of(report.Traffic)));
    }

    private static Metric[] OfLogs(IReadOnlyList<PartitionReport> all) =>
    [
        new(Logs + "size", "The size of a replica's log in bytes.", Each(all, p => p.LogBytes)),
        new(Logs + "numlogsegments", "The number of segments in a replica's log.", Each(all, p => p.Segments)),
        new(Logs + "logstartoffset", "The first offset in a replica's log.", Each(all, p => p.State.Log.Start)),
        new(Logs + "logendoffset", "The offset after a replica's last record.", Each(all, p => p.State.Log.End)),
        new("kafka_server_fetcherlagmetrics_consumerlag",
            "How many committed records this follower lacked after its last fetch.",
            Each(all.Where(p => p.State.Lead is null), p => p.FetchLag)),
        new("kafka_server_replicafetchermanager_maxlag", "The greatest lag of this broker's followers, in records.",
            [new(all.Select(p => p.FetchLag).DefaultIfEmpty().Max(), ("clientId", "Replica"))]),
    ];

    private static Metric[] OfLeaders(IReadOnlyList<PartitionReport> led) =>
    [
        new(Replicas + "leadercount", "The number of partitions that this broker leads.", led.Count),
        new(Replicas + "underreplicatedpartitions", "How many partitions of this leader have replicas outside the ISR.",
            led.Count(p => InSync(p.State) < p.State.Replicas.Count)),
        new(Replicas + "underminisrpartitioncount", "How many partitions of this leader refuse writes with acks=all.",
            led.Count(p => InSync(p.State) < Math.Min(p.State.MinInSync, p.State.Replicas.Count))),
        new("kafka_cluster_partition_insyncreplicascount", "The size of an ISR.", Each(led, p => InSync(p.State))),
        new("kafka_topic_partition_current_offset", "The high watermark.", Each(led, p => p.State.HighWatermark)),
    ];

    private static int InSync(ReplicaState leader) => leader.Partition!.Isr.Count;

    private static IEnumerable<Sample> Each(IEnumerable<PartitionReport> partitions, Func<PartitionReport, long> of) =>
        partitions.Select(p => new Sample(of(p), ("topic", p.Id.Topic), ("partition", p.Id.Partition)));
}
