using System.Text.Json.Serialization;
using Reference.Clients.Kafka;
using Reference.Replication.Groups;
using Reference.Wire.Protocol;

namespace Reference.Chaos;

/// <summary>Which protocols the members of the workload's group use. In a mixed group, each member comes back with the
/// other protocol, so that the group upgrades and downgrades while it has members.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<GroupProtocols>))]
internal enum GroupProtocols { Classic, Consumer, Mixed }

/// <summary>Reads topics as a member of a consumer group. From time to time, the member leaves the group and joins
/// again.</summary>
public sealed class GroupMember(
    string name, string assignor, ClusterAccess access, Pace pace, int seed, Checker checker)
{
    private const int PauseMs = 500, MinStayMs = 5000;

    /// <summary>The errors with which no fault may stop a member.</summary>
    private static readonly ErrorCode[] Unexplained =
    [
        ErrorCode.OffsetOutOfRange, ErrorCode.InvalidRequest, ErrorCode.FencedMemberEpoch, ErrorCode.UnknownMemberId,
        ErrorCode.GroupIdNotFound,
    ];

    private readonly Random _random = new(seed);
    private volatile GroupReader? _reader;
    private volatile bool _settles, _hasReadInEpoch;

    /// <summary>Whether the first stay in the group uses the consumer protocol.</summary>
    internal bool UsesConsumerProtocol { get; init; }

    /// <summary>Whether each further stay uses the other protocol.</summary>
    internal bool Alternates { get; init; }

    internal bool IsStatic { get; init; }

    /// <summary>Whether some stays end without a commit, and without a word to the coordinator.</summary>
    internal bool Crashes { get; init; }

    /// <summary>Whether some stays commit their offsets in transactions.</summary>
    internal bool Transacts { get; init; }

    internal ImmutableSortedSet<TopicPartition> Owned => _reader?.Owned ?? [];

    /// <summary>Whether the consumer protocol has ever given this member a partition.</summary>
    internal bool HasReadInEpoch => _hasReadInEpoch;

    /// <summary>Reads until <paramref name="stop"/> is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var cluster = access.NewKafkaClient();
        using var ofTransactions = access.NewKafkaClient();
        var transactions = new OffsetTransactions(name, ofTransactions);
        for (var usesEpochs = UsesConsumerProtocol; !stop.IsCancellationRequested; usesEpochs ^= Alternates)
        {
            Action<TopicPartition> acknowledge = _ => { };
            var reading = new GroupReaderSettings
            {
                FromEarliest = true,
                AutoCommitMs = pace.CommitMs,
                PrefersConsumerProtocol = usesEpochs,
                WaitsForTransactions = true,
                CommitInTransaction = Transacts && _random.Next(3) == 0 ? transactions.CommitAsync : null,
                Committing = generation => acknowledge = checker.Owners.BeginCommit(name, generation),
                Committed = (partition, offset) =>
                {
                    acknowledge(partition);
                    checker.Offsets.Acknowledge(partition, offset);
                },
                Trace = access.MemberTrace,
                Assigned = (generation, partitions) => checker.Owners.AssignIfLasting(name, generation, partitions),
            };
            await using var reader = _reader = new GroupReader(cluster, access.NewKafkaClient(), Workload.Group,
                new([Workload.Keyed, Workload.Plain, Workload.Compacted], [assignor], IsStatic ? name : null), reading,
                _ => { });
            try
            {
                await StayAsync(reader, stop);
            }
            catch (KafkaException e) when (!Unexplained.Contains(e.Error))
            {
                await access.Clock.Delay(PauseMs, CancellationToken.None);      // then the member joins again
            }
        }
    }

    /// <summary>From now on, the member commits after each poll and doesn't crash. With the consumer protocol it also
    /// stays, since a restart could hide a group that is stuck. A classic member still restarts, because a leader
    /// doesn't notice that it has assigned by stale metadata.</summary>
    internal void Settle() => _settles = true;

    private async Task StayAsync(GroupReader reader, CancellationToken stop)
    {
        var leaves = access.Clock.NowMs + _random.Next(MinStayMs, pace.MaxStayMs);
        while (!stop.IsCancellationRequested
            && (access.Clock.NowMs < leaves || (_settles && reader.UsesConsumerProtocol)))
        {
            foreach (var record in await reader.PollAsync())
                checker.Records.Consume(record.Topic, record.Partition, record.Offset, record.Value);
            _hasReadInEpoch |= reader is { UsesConsumerProtocol: true, Owned.IsEmpty: false };
            if (_settles) await reader.CommitAsync();
            await access.Clock.Delay(pace.Stretch(pace.PollMs), CancellationToken.None);
        }
        if (_settles || !Crashes || _random.Next(4) > 0) await reader.CloseAsync();
    }
}
