using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using Reference.Wire.Traces;

namespace Reference.Clients.Kafka;

/// <summary>The settings of a <see cref="GroupReader"/>. <see cref="ConsumerGroupSettings"/> has further settings, such
/// as the session timeout.</summary>
public sealed record GroupReaderSettings
{
    /// <summary>The maximum number of records that one call of <see cref="GroupReader.PollAsync"/> returns
    /// (<c>max.poll.records</c>).</summary>
    public int MaxPollRecords { get; init; } = 500;

    /// <summary>Where to start in a partition if the group hasn't committed an offset. True means at the first record,
    /// and false means at the next new record (<c>auto.offset.reset</c>).</summary>
    public bool FromEarliest { get; init; }

    /// <summary>Whether the reader commits its offsets automatically (<c>enable.auto.commit</c>).</summary>
    public bool AutoCommit { get; init; } = true;

    /// <summary>The time between two automatic commits of offsets, in milliseconds
    /// (<c>auto.commit.interval.ms</c>).</summary>
    public int AutoCommitMs { get; init; } = 5000;

    /// <summary>Called with the partition and the offset after each successful commit.</summary>
    public Action<TopicPartition, long>? Committed { get; init; }

    /// <summary>Called after each rebalance, with the group's generation and all partitions of this member.</summary>
    public Action<int, IEnumerable<TopicPartition>>? Assigned { get; init; }

    /// <summary>If set, records this group member's steps in a trace for the <c>replay</c> command. The caller must
    /// dispose the <c>TraceWriter</c>.</summary>
    public TraceWriter? Trace { get; init; }

    /// <summary>Whether to fail if the group has no offset for a partition (<c>auto.offset.reset=none</c>).</summary>
    public bool NeedsCommittedOffsets { get; init; }

    /// <summary>How the reader fetches records.</summary>
    public ConsumerSettings Fetching { get; init; } = new() { MaxWaitMs = 200 };

    /// <summary>Whether to use the consumer protocol, if the brokers offer it (<c>group.protocol</c>).</summary>
    internal bool PrefersConsumerProtocol { get; init; }

    /// <summary>Whether a poll waits for open transactions, which may yet commit later offsets of a new partition's
    /// former owner.</summary>
    internal bool WaitsForTransactions { get; init; }

    /// <summary>Called with the member's generation or epoch before each commit is sent.</summary>
    internal Action<int>? Committing { get; init; }

    /// <summary>If set, it commits the offsets of a request in a transaction, and returns the first error. The request
    /// itself isn't sent.</summary>
    internal Func<OffsetCommitRequest, Task<ErrorCode>>? CommitInTransaction { get; init; }
}
