using Reference.Replication.Groups;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using PartitionEpochs =
    System.Collections.Immutable.ImmutableSortedDictionary<Reference.Replication.Groups.TopicIdPartition, int>;

namespace Reference.Wire.Offsets;

/// <summary>Reads and writes the records of the consumer protocol's groups, as Kafka 4.3 has them.</summary>
/// <remarks>A key is its <see cref="ConsumerKeyKind"/> (int16) and the group's name, and then a member's id or a
/// regular expression if the kind has one. A value is the version 0 (int16), and a flexible structure.</remarks>
internal static class ConsumerRecords
{
    public const short Version = 0;

    public static bool IsKey(short kind) =>
        kind > (short)ConsumerKeyKind.ClassicGroup && Enum.IsDefined((ConsumerKeyKind)kind);

    public static byte[] KeyOf(ConsumerRecord record)
    {
        using var writer = new WireWriter();
        writer.Int16((short)record.Key.Kind);
        writer.String(record.Group, compact: false);
        if (HasName(record.Key.Kind)) writer.String(record.Key.Name, compact: false);
        return writer.ToArray();
    }

    public static byte[]? ValueOf(ConsumerRecord record) => record.Value switch
    {
        GroupEpoch v => Write(EpochValue.Layout, new() { Epoch = v.Epoch, Detail = v.TopicsHash }),
        TargetEpoch v => Write(EpochValue.Layout, new() { Epoch = v.Epoch, Detail = v.AtMs }),
        TargetAssignment v =>
            Write(PartitionsById.Layout, new() { TopicPartitions = TopicIdPartitions.Of(v.Partitions) }),
        MatchedTopics v =>
            Write(RegexValue.Layout, new() { Topics = [.. v.Topics], Version = v.Version, Timestamp = v.AtMs }),
        ConsumerMember v => Write(ConsumerMemberValue.Layout, new()
        {
            InstanceId = v.Instance,
            RackId = v.Rack,
            ClientId = v.ClientId,
            ClientHost = v.ClientHost,
            Topics = [.. v.Topics],
            Regex = v.Regex ?? "",
            RebalanceTimeoutMs = v.RebalanceTimeoutMs,
            Assignor = v.Assignor,
            Classic = v.Classic is not { } classic ? null : new()
            {
                SessionTimeoutMs = classic.SessionTimeoutMs,
                Protocols = [.. classic.Protocols
                    .Select(p => new JoinGroupProtocol { Name = p.Name, Metadata = [.. p.Metadata.Bytes] })],
            },
        }),
        MemberAssignment v => Write(AssignmentValue.Layout, new()
        {
            Epoch = v.Epoch,
            PreviousEpoch = v.PreviousEpoch,
            State = !v.Revoking.IsEmpty ? AssignmentValue.Unrevoked
                : v.AwaitsRelease ? AssignmentValue.Unreleased : AssignmentValue.Stable,
            Assigned = TopicsOf(v.Assigned),
            Revoking = TopicsOf(v.Revoking),
        }),
        _ => null,
    };

    /// <exception cref="MalformedRequestException">The bytes aren't such a record.</exception>
    public static ConsumerRecord Of(byte[] key, byte[]? value)
    {
        var reader = new WireReader(key);
        var kind = (ConsumerKeyKind)reader.Int16();
        var (group, name) = (reader.String(compact: false), HasName(kind) ? reader.String(compact: false) : "");
        if (group is null || name is null) throw new MalformedRequestException("a key with a null string");
        return new(group, new(kind, name), value is null ? null : ValueOf(kind, value));
    }

    private static ConsumerValue ValueOf(ConsumerKeyKind kind, byte[] bytes) => kind switch
    {
        ConsumerKeyKind.Epoch when Read(EpochValue.Layout, bytes) is var v => new GroupEpoch(v.Epoch, v.Detail),
        ConsumerKeyKind.AssignmentEpoch when Read(EpochValue.Layout, bytes) is var v =>
            new TargetEpoch(v.Epoch, v.Detail),
        ConsumerKeyKind.Target =>
            new TargetAssignment(TopicIdPartitions.SetOf(Read(PartitionsById.Layout, bytes).TopicPartitions)),
        ConsumerKeyKind.Matches when Read(RegexValue.Layout, bytes) is var v =>
            new MatchedTopics(ConsumerMember.Sorted(v.Topics), v.Version, v.Timestamp),
        ConsumerKeyKind.Assignment when Read(AssignmentValue.Layout, bytes) is var v => new MemberAssignment(
            v.Epoch, v.PreviousEpoch, EpochsOf(v.Assigned, v.Epoch), EpochsOf(v.Revoking, v.Epoch),
            v.State == AssignmentValue.Unreleased),
        _ => MemberOf(Read(ConsumerMemberValue.Layout, bytes)),
    };

    private static ConsumerMember MemberOf(ConsumerMemberValue v) => new(
        v.InstanceId, v.RackId, v.ClientId, v.ClientHost,
        ConsumerMember.Sorted(v.Topics), v.Regex is "" ? null : v.Regex, v.RebalanceTimeoutMs, v.Assignor,
        v.Classic is not { } classic ? null
            : new(classic.SessionTimeoutMs,
                [.. classic.Protocols.Select(p => new GroupProtocol(p.Name, new([.. p.Metadata])))]));

    private static bool HasName(ConsumerKeyKind kind) =>
        kind is not (ConsumerKeyKind.Epoch or ConsumerKeyKind.AssignmentEpoch);

    private static HeldTopic[] TopicsOf(PartitionEpochs held) =>
    [
        .. held.GroupBy(one => one.Key.Topic).Select(topic => new HeldTopic
        {
            TopicId = topic.Key.ToGuid(),
            Partitions = [.. topic.Select(one => one.Key.Partition)],
            Epochs = [.. topic.Select(one => one.Value)],
        }),
    ];

    private static PartitionEpochs EpochsOf(HeldTopic[] topics, int otherwise) => PartitionEpochs.Empty.SetItems(
        topics.SelectMany(topic => topic.Partitions.Select((partition, at) => KeyValuePair.Create(
            new TopicIdPartition(topic.TopicId.ToTopicUuid(), partition),
            at < topic.Epochs?.Length ? topic.Epochs[at] : otherwise))));

    private static T Read<T>(Layout<T> layout, byte[] value) where T : class, new()
    {
        var reader = new WireReader(value);
        return reader.Int16() == Version ? layout.For(Version, flexible: true).Read(ref reader)
            : throw new MalformedRequestException($"a consumer group's value of a version other than {Version}");
    }

    private static byte[] Write<T>(Layout<T> layout, T what) where T : class, new()
    {
        using var writer = new WireWriter();
        writer.Int16(Version);
        layout.For(Version, flexible: true).Write(writer, what);
        return writer.ToArray();
    }
}
