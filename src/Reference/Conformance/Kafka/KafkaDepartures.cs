using System.Text.Json.Nodes;
using static Reference.Conformance.Difference;

namespace Reference.Conformance.Kafka;

/// <summary>The rows of spec/departures.md that a conversation can meet.</summary>
internal static class KafkaDepartures
{
    private const string OutOfOrder = "OUT_OF_ORDER_SEQUENCE_NUMBER", Beat = "ConsumerGroupHeartbeat";

    public static readonly ImmutableArray<Departure> All =
    [
        .. new[] { OfRecords(), OfTopics(), OfTransactions(), OfClassicGroups(), OfConsumerGroups(), OfErrors() }
            .SelectMany(rows => rows, (_, row) => row with { Explains = d => !d.Their.IsLost && row.Explains(d) }),
    ];

    private static Departure[] OfRecords() =>
    [
        new("REPL-IDEM-8", "overtaking", d => d.Api == "Produce" && d.Follows("Produce", "Sequence=", "Error=")
            && (d.Ours == "NOT_LEADER_OR_FOLLOWER"
                || (d is { Ours: NoError, Theirs: OutOfOrder } && d.Follows("Produce", "TransactionalId=", "Error=")))),
        new("REPL-IDEM-8", "overtaking", d => d is { Ours: NoError, Theirs: OutOfOrder } && FollowsLateDuplicate(d)),
        new("REPL-IDEM-8", "overtaking", d => d is { Api: "Produce", Ours: OutOfOrder, Theirs: NoError }
            && d.Before.Any(one => one.Shows("Produce", "TransactionalId=", "Error=") && VersionOf(one) < 12)
            && VersionOf(d.Our) >= 12),
        new("REPL-IDEM-2", "duplicates", d =>
            d is { Field: "Topics.Partitions.LogAppendTimeMs", Ours: "-1", Theirs: ['t', '+', ..] }
                && d.Sent("Sequence=")),
        new("LOG-BATCH-1", "LogAppendTime", d => d.Our.Shows("Produce", "INVALID_TIMESTAMP")
            && "89abc".Any(digit => d.Sent($"Attributes=0x{digit} "))),
        new("FETCH-READ-3", "sessions", d => !d.IsOfError && d.Sent("SessionId=session#")
            && (d.Sent(" MaxBytes=1 ") || d.Sent(" MaxBytes=1}") || d.Follows("Fetch", " MaxBytes=1}"))
            && d.Follows("Fetch", "SessionEpoch=0 ", "Records=")
            && (Served(d.Our), Served(d.Their)) is ([_, ..] ours, [_, ..] theirs) && ours != theirs),
        new("LOG-READ-4", "largest timestamp", d => !d.IsOfError && d.Our.Shows("ListOffsets", "Timestamp=-3")
            && (d.Follows("DeleteRecords") || d.Follows("Produce", "@-1") || d.Follows("Produce", "TransactionalId="))),
    ];

    private static Departure[] OfTopics() =>
    [
        new("CTRL-TOPIC-6", "older settings", d => d is { Ours: NoError, Theirs: "INVALID_CONFIG" }
            && (d.Sent("segment.bytes") || d.Sent("message.format.version") || d.Sent("flush.messages Value=0"))),
        new("CTRL-TOPIC-6", "spelling", d => d is { Api: "CreateTopics", Field: "Topics.Configs.Value" }
            && d.Sent($"Value={d.Theirs}}}")
            || d is { Api: "DescribeConfigs", Ours: "delete,delete", Theirs: "delete" }),
    ];

    private static Departure[] OfTransactions() =>
    [
        new("REPL-TXN-3", "refused batches", d => d.Api == "Produce" && IsUnverified(d.Theirs)
            && (d.Ours is OutOfOrder or "INVALID_RECORD" || (d.Ours == NoError && IsDuplicate(d)))),
        new("REPL-TXN-3", "refused batches", d => d is { Api: "DescribeTransactions", Before: [.., var last] }
            && (last.Shows("Produce", OutOfOrder) || last.Shows("Produce", "INVALID_RECORD")), ChangesState: true),
        new("REPL-TXN-3", "refused batches", d => d.Api is "DescribeTransactions" or "ListTransactions"
            && FollowsLateDuplicate(d), ChangesState: true),
        new("REPL-TXN-3", "refused batches", d => d is { Api: "EndTxn", Ours: "INVALID_TXN_STATE", Theirs: NoError }
            && FollowsLateDuplicate(d)),
        new("TXN-INIT-2", "zombies", d => d.Our.Shows("DescribeTransactions", "Ongoing")
            && d.Before is [.., var last] && last.Shows("InitProducerId", "Error="), ChangesState: true),
        new("TXN-INIT-2", "zombies", d =>
            d is { Api: "InitProducerId", Ours: "PRODUCER_FENCED" or "INVALID_PRODUCER_EPOCH", Theirs: NoError }
            && (d.Follows("Produce") || d.Follows("AddPartitionsToTxn") || d.Follows("TxnOffsetCommit"))),
        new("TXN-INIT-2", "forgotten ids", d => d is { Api: "InitProducerId", Ours: NoError }
            && d.Theirs is "PRODUCER_FENCED" or "INVALID_PRODUCER_EPOCH" && d.Sent($"ProducerId={MessageView.MadeUpId}")
            && d.Follows("InitProducerId", $"ProducerId={MessageView.MadeUpId}", "producer#")),
        new("TXN-END-2", "mixed versions", d => d is { Ours: "PRODUCER_FENCED", Theirs: NoError or "INVALID_TXN_STATE" }
            && d.Sent("EndTxn v5") && d.Before.Any(one => one is { Api: "EndTxn" } && !one.Shows("EndTxn", " v5 "))),
        new("TXN-OFFSETS-3", "overwritten offsets", d => d is { Ours: NoError, Theirs: "UNSTABLE_OFFSET_COMMIT" }
            && d.Follows("TxnOffsetCommit") && (d.Follows("OffsetCommit") || d.Follows("TxnOffsetCommit", "tx1"))),
    ];

    private static Departure[] OfClassicGroups() =>
    [
        new("GROUP-STATIC-1", "static members", d => d.Api == "JoinGroup" && d.Sent("GroupInstanceId=")
            && !d.Sent(" MemberId=") && d.Follows("SyncGroup") && (d.Field is "Leader" or "Members" && !d.Sent(" v9 ")
                || d.Sent("missing") || d.Follows("JoinGroup", "GroupInstanceId=", "missing")), ChangesState: true),
        new("GROUP-DESCRIBE-1", "describing", d => d.Api == "DescribeGroups"
            && d is { Field: "Groups.Members.Assignment", Ours: "\"\"" } && !d.Gave("State=Stable")
            || d is { Field: "Groups.Members.ClientId", Theirs: ['c', 'l', ..] }
                && string.CompareOrdinal(d.Theirs, d.Ours) < 0),
        new("GROUP-JOIN-5", "abandoned requests", d => d is { Our.Kind: ExchangeKind.Arrival, Their.IsWaiting: true }
            && d.Before.Last(one => one.Kind != ExchangeKind.Arrival).Api is var cause
            && (cause == "LeaveGroup" ? d.Our.Shows("SyncGroup", "UNKNOWN_MEMBER_ID")
                : d.Gave("REBALANCE_IN_PROGRESS"))),
        new("GROUP-REBALANCE-2", "first rebalance", d =>
            d is { Api: "JoinGroup", Our.IsWaiting: true, Theirs: Answered }
            && d.Their.Answer["Members"]?.AsArray().Count == 1 && d.Follows("JoinGroup", "MEMBER_ID_REQUIRED")),
        new("GROUP-SYNC-1", "harmless requests", d =>
            d.Their.Shows("SyncGroup", " v5 ", "INCONSISTENT_GROUP_PROTOCOL") && !d.Sent("ProtocolType=")
            || d is { Api: "OffsetCommit", Theirs: "UNSUPPORTED_VERSION" } && d.Follows(Beat)),
        new("GROUP-COMMIT-2", "empty groups", d =>
            d is { Ours: "GROUP_ID_NOT_FOUND" or "Dead", Theirs: NoError or "Empty" }
                or { Api: "ListGroups", Ours: "null" }
                or { Ours: "ILLEGAL_GENERATION", Theirs: "UNKNOWN_MEMBER_ID" }
            && (d.Follows("TxnOffsetCommit") || d.Follows("OffsetCommit", "TOO_LARGE")
                || d.Follows("JoinGroup", "INCONSISTENT_GROUP_PROTOCOL"))),
        new("GROUP-COMMIT-2", "empty groups", d => d.Follows("OffsetCommit", "GenerationId=-1", "TOO_LARGE")
            && (d.Their.Shows("DescribeGroups", "State=Dead") || d.Their.Shows("DescribeGroups", "GROUP_ID_NOT_FOUND")
                || d is { Api: "ListGroups", Theirs: "null" })),
        new("GROUP-DELETE-1", "deleting", d => d is { Ours: "NON_EMPTY_GROUP", Theirs: NoError } && UnusedIds(d).Any()),
        new("GROUP-LEAVE-2", "unused ids", d => d.Follows("JoinGroup", "GenerationId=")
            && UnusedIds(d).Any(id => d.Follows("LeaveGroup", id)), ChangesState: true),
        new("GROUP-LEAVE-2", "unused ids", d => d is { Api: "LeaveGroup", Theirs: NoError }
            && UnusedIds(d).Any(id => d.Sent($"{id} GroupInstanceId="))),
        new("GROUP-COMMIT-1", "missing groups", d =>
            d is { Api: "OffsetCommit", Ours: "ILLEGAL_GENERATION", Theirs: "GROUP_ID_NOT_FOUND" }),
        new("GROUP-JOIN-2", "new protocols", d =>
            d.Their.Shows("JoinGroup", "=consumer ", "INCONSISTENT_GROUP_PROTOCOL")
            && (d.Sent(" MemberId=") || d.Sent("InstanceId=")) && !d.Sent("Protocols=[]")
            && (d.Sent("[{Name=sticky") || d.Follows("JoinGroup", "[{Name=sticky"))),
    ];

    private static Departure[] OfConsumerGroups() =>
    [
        new("GROUP-CONSUMER-2", "lost responses", d => d is { Ours: NoError, Theirs: "UNRELEASED_INSTANCE_ID" }
            && d.Follows(Beat, $"{SentField(d, "MemberId")} ", "Assignment=")
            || d is { Api: Beat, Field: "Assignment", Theirs: "null" } && MayBeBehind(d)
            || d is { Api: Beat, Ours: NoError, Theirs: "FENCED_MEMBER_EPOCH" } && MayBeBehind(d)
                && d.Sent("TopicPartitions=") && !d.Sent($"MemberEpoch={MessageView.MadeUpId}")),
        new("GROUP-CONSUMER-5", "lost responses", d => d is { Ours: "FENCED_MEMBER_EPOCH", Theirs: NoError }
            && d.Before.Where(one => one.MayHaveChanged && one.Shows(Beat, $"{SentField(d, "MemberId")} "))
                .GroupBy(one => FieldOf(one, "MemberEpoch"), one => $"MemberEpoch={one.Answer["MemberEpoch"]}")
                .Any(told => told.Except([told.Key]).Count() > 1)),
        new("GROUP-ASSIGN-1", "assigning", d => d.Follows("CreatePartitions") && d.Follows(Beat)
            && (d.Gave("=Assigning") || d.Api == "ListGroups"
                || d.Theirs is ['e', ..] && d.Follows("ConsumerGroupDescribe", "=Assigning")), ChangesState: true),
        new("GROUP-ASSIGN-4", "unsubscribing", d => d is { Api: Beat } && d.Sent("SubscribedTopicNames=")
            && d.Field.StartsWith("Assignment", StringComparison.Ordinal) && Revocations(d) > 0
            && d.Sent($"MemberEpoch={d.Our.Answer["MemberEpoch"]} ") && !d.Sent("SubscribedTopicNames=[…a …b]")
            && (!d.Sent("SubscribedTopicNames=[…a") || d.Follows(Beat, "…b]")), ChangesState: true),
        new("GROUP-MIGRATE-4", "downgrades", d => IsMixed(d) && d.Field.Contains("Assignment", StringComparison.Ordinal)
            && (d.Follows(Beat, "MemberEpoch=-1}") || d.Follows("LeaveGroup")), ChangesState: true),
        new("GROUP-MIGRATE-4", "downgrades", d => d is { Theirs: "ILLEGAL_GENERATION" } && IsMixed(d)
            && d.Ours is NoError or "REBALANCE_IN_PROGRESS" && d.Before.Count(one => one.MayHaveChanged
                && (one.Shows(Beat, "MemberEpoch=-1}") || one.Api == "LeaveGroup")) > 1),
        new("GROUP-MIGRATE-1", "conversion", d => d.Field.Contains("Assignment", StringComparison.Ordinal) && IsMixed(d)
            && FollowsInterruptedRebalance(d), ChangesState: true),
        new("GROUP-ASSIGN-4", "revoking twice", d => d.Field.Contains("Assignment", StringComparison.Ordinal)
            && Revocations(d) > 1, ChangesState: true),
        new("GROUP-CONSUMER-3", "small changes", d => d is { Field: "Groups.Members.RackId", Ours: "null" }),
        new("GROUP-CONSUMER-2", "changed instances", d => d.Theirs is "UNRELEASED_INSTANCE_ID" or "FENCED_INSTANCE_ID"
            && d.Before.Where(one => one.MayHaveChanged && one.Shows(Beat, "MemberEpoch=0 InstanceId="))
                .GroupBy(one => $"{one.Answer["MemberId"]}", one => FieldOf(one, "InstanceId"))
                .Any(instances => instances.Distinct().Count() > 1)),
        new("GROUP-CONSUMER-7", "leaving twice", d =>
            d is { Api: "LeaveGroup", Ours: "UNKNOWN_MEMBER_ID", Theirs: NoError }
            && d.Our.Request.Split('{', '}') is [_, var first, _, var second, _] && first == second && d.Follows(Beat)),
        new("GROUP-MIGRATE-1", "refused conversions", d => d.Our is { Kind: ExchangeKind.Arrival, IsWaiting: true }
            && d.Before.Last(one => one.Kind != ExchangeKind.Arrival).Shows(Beat, "INVALID_REGULAR_EXPRESSION")),
        new("GROUP-CONSUMER-5", "former epochs", d => d is { Ours: "FENCED_MEMBER_EPOCH", Theirs: NoError }
            && d.Before.Count(one => one.Shows(Beat, $"{SentField(d, "MemberId")} MemberEpoch=0")) > 1),
        // Epochs are numbered as they appear, so one that only Kafka shows shifts the numbers of all later ones.
        new("GROUP-CONSUMER-7", "last member", d => d.Field == "Groups.AssignmentEpoch" && d.Gave("GroupState=Empty"),
            ChangesState: true),
        new("GROUP-CONSUMER-10", "classic commits", d => d is { Api: "OffsetCommit", Ours: "ILLEGAL_GENERATION" }
            && d.Theirs is NoError or "OFFSET_METADATA_TOO_LARGE" && IsMixed(d)),
        new("GROUP-MIGRATE-2", "classic members", d => IsMixed(d) && (d.Api, d.Ours, d.Theirs)
            is ("SyncGroup", NoError, "REBALANCE_IN_PROGRESS" or "INCONSISTENT_GROUP_PROTOCOL")
            or ("Heartbeat", "REBALANCE_IN_PROGRESS", NoError)),
        new("GROUP-CONSUMER-3", "small changes", d => "012".Any(n => ((string[])["JoinGroup", Beat]).All(api =>
            d.Before.Append(d.Our).Any(one => one.MayHaveChanged && one.Shows(api, $"InstanceId=static{n}")))),
            ChangesState: true),
    ];

    private static Departure[] OfErrors() =>
    [
        new("GROUP-FENCE-1", "internal errors", d => d.Theirs == "UNKNOWN_SERVER_ERROR" && (d.Api, d.Ours)
            is ("IncrementalAlterConfigs", "INVALID_REQUEST") or ("OffsetFetch", "UNKNOWN_MEMBER_ID")
            or ("JoinGroup", "FENCED_INSTANCE_ID" or "UNKNOWN_MEMBER_ID")),
        new("TXN-OFFSETS-1", "two faults", d => (d.Api, d.Ours, d.Theirs) switch
        {
            ("Produce", "INVALID_TIMESTAMP" or "MESSAGE_TOO_LARGE", "UNSUPPORTED_COMPRESSION_TYPE") => true,
            ("Produce", "INVALID_RECORD", "INVALID_TIMESTAMP") => d.Sent("null:") && d.Gave("} {BatchIndex="),
            (Beat, "FENCED_INSTANCE_ID", "UNRELEASED_INSTANCE_ID") => true,
            (Beat, "INVALID_REGULAR_EXPRESSION", "UNKNOWN_MEMBER_ID" or "FENCED_MEMBER_EPOCH" or "FENCED_INSTANCE_ID"
                or "UNRELEASED_INSTANCE_ID" or "GROUP_ID_NOT_FOUND") => d.Sent("Regex=("),
            ("SyncGroup", "REBALANCE_IN_PROGRESS", "INCONSISTENT_GROUP_PROTOCOL") => IsMixed(d) && d.Sent("Name=odd"),
            ("TxnOffsetCommit", var ours, "UNKNOWN_TOPIC_OR_PARTITION") => IsUnverified(ours) && d.Sent("Index=9999"),
            ("TxnOffsetCommit", not NoError and var ours, var theirs) => !IsUnverified(ours) && IsUnverified(theirs),
            _ => false,
        }),
        new("TXN-VERIFY-1", "verifying", d => d.Sent("VerifyOnly=true")
            && d.Their.Shows("AddPartitionsToTxn", "UNKNOWN_TOPIC_OR_PARTITION")),
    ];

    private static bool IsUnverified(string error) =>
        error is "INVALID_TXN_STATE" or "TRANSACTION_ABORTABLE" or "INVALID_PRODUCER_EPOCH"
            or "INVALID_PRODUCER_ID_MAPPING";

    private static bool IsDuplicate(Difference d) => d.Before.Any(one => one.MayHaveChanged
        && one.Shows("Produce", $"{SentField(d, "ProducerId")} {SentField(d, "Epoch")} {SentField(d, "Sequence")} "));

    /// <summary>Whether a batch has been acknowledged twice, with an EndTxn in between.</summary>
    private static bool FollowsLateDuplicate(Difference d) => d.Before.Index()
        .Where(one => one.Item.MayHaveChanged && one.Item.Shows("Produce", "Sequence="))
        .GroupBy(one => Exchange.Text(one.Item.Answer["Topics"]?[0]?["Partitions"]), one => one.Index)
        .Any(times => d.Before[times.First()..times.Last()].Any(one => one.Api == "EndTxn"));

    /// <summary>Whether a heartbeat names another epoch than our answer. A mixed group's transcript doesn't say.
    /// </summary>
    private static bool MayBeBehind(Difference d) =>
        d.Sent("MemberEpoch=epoch ") || !d.Sent($"MemberEpoch={d.Our.Answer["MemberEpoch"]} ");

    /// <summary>Returns how often one member has been told to give up partitions, at most.</summary>
    private static int Revocations(Difference d) => d.Before.Where(one => one.Shows(Beat, "Assignment="))
        .GroupBy(one => $"{one.Answer["MemberId"]}", one =>
            from topic in one.Answer["Assignment"]?["TopicPartitions"]?.AsArray() ?? []
            from index in topic!["Partitions"]?.AsArray() ?? []
            select $"{topic!["TopicId"]}-{index}")
        .Select(shares => shares.Zip(shares.Skip(1)).Count(two => two.First.Except(two.Second).Any())).Append(0).Max();

    /// <summary>Returns the member ids that were given out, but are in no generation yet.</summary>
    private static IEnumerable<string> UnusedIds(Difference d) =>
        from one in d.Before
        where one.Shows("JoinGroup", "MEMBER_ID_REQUIRED")
        let id = $"MemberId={one.Answer["MemberId"]}"
        where !d.Follows("JoinGroup", id, "GenerationId=")
        select id;

    /// <summary>Whether a member has joined or left a classic group that had given out partitions, and was waiting for
    /// its leader's next SyncGroup.</summary>
    private static bool FollowsInterruptedRebalance(Difference d)
    {
        var steps = d.Before.SkipWhile(one => !Exchange.Text(one.Answer).Contains("gets(…", StringComparison.Ordinal))
            .Where(one => one.Shows("JoinGroup", " Leader=") || one.MayHaveChanged
                && one is { Api: "JoinGroup" or "LeaveGroup" or Beat } or { Api: "SyncGroup", IsWaiting: false })
            .ToList();
        return steps.Zip(steps.Skip(1)).Any(two => two.First.Shows("JoinGroup", " Leader=")
            && two.Second is { Api: "JoinGroup" or "LeaveGroup", MayHaveChanged: true });
    }

    /// <summary>Lists the partitions for which a fetch has got records.</summary>
    private static string Served(Exchange fetch) => string.Join(' ',
        from topic in (fetch.Answer as JsonObject)?["Topics"]?.AsArray() ?? []
        from partition in topic!["Partitions"]?.AsArray() ?? []
        where Exchange.Text(partition).Contains("Records=[{", StringComparison.Ordinal)
        select partition!["Index"]);

    private static int VersionOf(Exchange exchange) => int.Parse(exchange.Request.Split(' ')[1][1..], provider: null);

    private static bool IsMixed(Difference d) => d.Follows(Beat, "Assignment=") && d.Follows("JoinGroup");

    private static string? SentField(Difference d, string name) => FieldOf(d.Our, name);

    private static string? FieldOf(Exchange exchange, string name) =>
        Array.Find(exchange.Request.Split(' '), word => word.StartsWith($"{name}=", StringComparison.Ordinal));
}
