using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Replication.Groups.Membership;

namespace Reference.Commands;

/// <summary>Parses the settings of a consumer in a group. The settings have the same names as in Kafka's own
/// consumer.</summary>
public static class GroupProperties
{
    internal const string Protocol = "group.protocol";
    private const string Session = "session.timeout.ms", Heartbeat = "heartbeat.interval.ms",
        MaxPoll = "max.poll.interval.ms", MaxRecords = "max.poll.records", Strategy = "partition.assignment.strategy",
        Reset = "auto.offset.reset", Instance = "group.instance.id", AutoCommit = "enable.auto.commit",
        AutoCommitMs = "auto.commit.interval.ms", Committed = "read_committed", Uncommitted = "read_uncommitted";

    /// <summary>The names of the settings that say how a member takes part in its group.</summary>
    public static readonly ImmutableArray<string> Names =
        [Session, Heartbeat, MaxPoll, MaxRecords, Strategy, Reset, Instance, AutoCommit, AutoCommitMs];

    /// <summary>Reads settings from pairs such as <c>max.poll.records=100</c>.</summary>
    /// <exception cref="UserError">A name is unknown, or its value isn't allowed.</exception>
    public static (ConsumerGroupSettings Membership, GroupReaderSettings Reading) Read(string topic,
        IReadOnlyList<string> pairs, bool fromBeginning)
    {
        var properties = new ClientProperties();
        properties.Add("--consumer-property", pairs);
        var (membership, reading) = Read(properties, fromBeginning);
        properties.ReportUnread(UnusedClientSettings.Why);
        return (membership with { Topics = [topic] }, reading);
    }

    /// <summary>Reads the settings of a member that has no topics yet.</summary>
    internal static (ConsumerGroupSettings Membership, GroupReaderSettings Reading) Read(ClientProperties properties,
        bool fromBeginning)
    {
        var isClassic = properties.OneOf(Protocol, "classic", "classic", "consumer") == "classic";
        if (!isClassic)
            properties.WithoutEffect($"with {Protocol}=consumer, the brokers decide", Session, Heartbeat, Strategy);
        var session = properties.Int(Session, 10_000, min: 1);
        var heartbeat = properties.Int(Heartbeat, Math.Min(3_000, Math.Max(1, session / 6)), min: 1);
        if (heartbeat >= session)
            throw new UserError(
                $"{Heartbeat}={heartbeat} must be less than {Session}={session}: a third of that or less is usual");
        var membership = new ConsumerGroupSettings([], StrategiesOf(properties), properties.Name(Instance), session,
            heartbeat, properties.Int(MaxPoll, 300_000, min: 1));
        var (reset, commits) = (ResetOf(properties, fromBeginning), properties.Bool(AutoCommit, true));
        if (!commits) properties.WithoutEffect($"it needs {AutoCommit}=true", AutoCommitMs);
        var reading = new GroupReaderSettings
        {
            MaxPollRecords = properties.Int(MaxRecords, 500, min: 1),
            FromEarliest = reset == ConsumeJob.Earliest,
            NeedsCommittedOffsets = reset is null,
            AutoCommit = commits,
            PrefersConsumerProtocol = !isClassic,
            AutoCommitMs = properties.Int(AutoCommitMs, 5_000),
        };
        return (membership, reading with { Fetching = Fetching(properties, reading.Fetching, reset) });
    }

    /// <summary>Returns where a consumer without a valid offset starts, or null if it must fail.</summary>
    internal static long? ResetOf(ClientProperties properties, bool fromBeginning)
    {
        var reset = properties.OneOf(Reset, fromBeginning ? "earliest" : "latest", "earliest", "latest", "none");
        if (fromBeginning && reset != "earliest")
            throw properties.Invalid(Reset, "contradicts --from-beginning: leave out one of them");
        return reset switch { "earliest" => ConsumeJob.Earliest, "latest" => ConsumeJob.Latest, _ => null };
    }

    /// <summary>Reads the settings that a consumer has with or without a group.</summary>
    internal static ConsumerSettings Fetching(ClientProperties properties, ConsumerSettings usual, long? reset) => new()
    {
        FetchMinBytes = properties.Int("fetch.min.bytes", usual.FetchMinBytes),
        FetchMaxBytes = properties.Int("fetch.max.bytes", usual.FetchMaxBytes),
        PartitionMaxBytes = properties.Int("max.partition.fetch.bytes", usual.PartitionMaxBytes),
        MaxWaitMs = properties.Int("fetch.max.wait.ms", usual.MaxWaitMs),
        RequestTimeoutMs = properties.Int("request.timeout.ms", usual.RequestTimeoutMs, min: 1),
        RetryBackoffMs = properties.Int("retry.backoff.ms", usual.RetryBackoffMs),
        ReadsCommitted = properties.OneOf("isolation.level", properties.Tool is null ? Committed : Uncommitted,
            Uncommitted, Committed) == Committed,
        ResetTo = reset,
        WasReset = (partition, from, to) =>
            Screen.Warn($"{partition} has no offset {from}, so reading goes on at {to}"),
        WasTruncated = (partition, from, to) => Screen.Warn(
            $"{partition} was truncated: its offsets {to} to {from - 1} are lost, so reading goes on at {to}"),
    };

    private static ImmutableArray<string> StrategiesOf(ClientProperties properties)
    {
        ImmutableArray<string> strategies = [.. (properties.Text(Strategy) ?? Assignor.Range)
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(name => name.Replace("org.apache.kafka.clients.consumer.", "") switch
            {
                "RangeAssignor" => Assignor.Range,
                "RoundRobinAssignor" => Assignor.RoundRobin,
                "CooperativeStickyAssignor" => Assignor.CooperativeSticky,
                _ => name,
            })];
        if (strategies.IsEmpty || strategies.Any(s => !Assignor.All.Contains(s))
            || (strategies.Length > 1 && strategies.Contains(Assignor.CooperativeSticky)))
            throw properties.Invalid(Strategy,
                $"must be some of {Assignor.Range} and {Assignor.RoundRobin}, or only {Assignor.CooperativeSticky}");
        return strategies;
    }
}
