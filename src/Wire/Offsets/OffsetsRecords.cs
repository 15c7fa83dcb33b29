using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;
using Reference.Wire.Protocol;

namespace Reference.Wire.Offsets;

/// <summary>Reads and writes the records of the topic <c>__consumer_offsets</c>. New records have the format of Kafka
/// 2.4. Older formats can be read, and so can the flexible version 4 of values.</summary>
/// <remarks>A key and a value each begin with a version (int16). Keys of versions 0 and 1 name a committed offset, and
/// keys of version 2 name a classic group. <see cref="ConsumerRecords"/> has the others.
/// A record without a value deletes what its key names. The header
/// <c>topic-id</c> of an offset holds the two int64 of its <see cref="TopicId"/>. It is a header because readers that
/// don't know it pass over it.</remarks>
public static class OffsetsRecords
{
    private const short OffsetKeyVersion = 1, GroupKeyVersion = 2, ValueVersion = 3, FlexibleVersion = 4;
    private const string TopicIdHeader = "topic-id";
    private const int MaxBatchBytes = 100 * 1024 * 1024;

    public static void Add(BatchBuilder batch, GroupRecord record, long nowMs)
    {
        RecordHeader[] headers = record is OffsetRecord { Value.TopicId: { } id } ? [HeaderOf(id)] : [];
        batch.Add(KeyOf(record), ValueOf(record), headers, nowMs);
    }

    /// <summary>Returns the bytes of a record's key.</summary>
    public static byte[] KeyOf(GroupRecord record) => record switch
    {
        OffsetRecord r => Write(OffsetKey.Layout, OffsetKeyVersion,
            new() { Group = r.Group, Topic = r.Partition.Topic, Partition = r.Partition.Partition }),
        GenerationRecord r => Write(GroupKey.Layout, GroupKeyVersion, new() { Group = r.Group }),
        ConsumerRecord r => ConsumerRecords.KeyOf(r),
        _ => throw new ArgumentException($"{record} has no key", nameof(record)),
    };

    /// <summary>Returns the bytes of a record's value, or null if the record deletes an offset or a group.</summary>
    public static byte[]? ValueOf(GroupRecord record) => record switch
    {
        OffsetRecord { Value: { } o } => Write(OffsetValue.Layout, VersionOf(o), new()
        {
            Offset = o.Offset,
            LeaderEpoch = o.LeaderEpoch,
            Metadata = o.Metadata,
            CommitTimestamp = o.CommittedMs,
            ExpireTimestamp = o.ExpiresMs ?? -1,
        }),
        GenerationRecord { Value: { } g } => Write(GroupValue.Layout, ValueVersion, new()
        {
            ProtocolType = g.ProtocolType ?? "",
            Generation = g.Generation,
            Protocol = g.Protocol,
            Leader = g.Leader,
            CurrentStateTimestamp = g.SinceMs,
            Members = [.. g.Members.Select(m => new MemberValue
            {
                MemberId = m.Id,
                GroupInstanceId = m.Instance,
                ClientId = m.ClientId,
                ClientHost = m.ClientHost,
                RebalanceTimeoutMs = m.RebalanceTimeoutMs,
                SessionTimeoutMs = m.SessionTimeoutMs,
                Subscription = Unwrap(m.Subscription),
                Assignment = Unwrap(m.Assignment),
            })],
        }),
        ConsumerRecord r => ConsumerRecords.ValueOf(r),
        _ => null,
    };

    /// <summary>Decodes record batches from the topic <c>__consumer_offsets</c>. Skips batches that can't be
    /// decoded, and records of unknown types.</summary>
    /// <param name="batches">One or several whole batches.</param>
    /// <param name="onSkipped">Receives the offset of each skipped record or batch, and the reason.</param>
    /// <exception cref="DamagedRecordException">A record has a known type, but its bytes are malformed.</exception>
    public static ImmutableArray<GroupRecord> Read(ReadOnlySpan<byte> batches, Action<long, string> onSkipped) =>
        Read(batches, onSkipped, (offset, why) => throw new DamagedRecordException(offset, why));

    /// <summary>Also skips the malformed records of known types, and tells <paramref name="onMalformed"/>.</summary>
    [Rule("GROUP-LOAD-5")]
    internal static ImmutableArray<GroupRecord> Read(
        ReadOnlySpan<byte> batches, Action<long, string> onSkipped, Action<long, string> onMalformed)
    {
        var records = ImmutableArray.CreateBuilder<GroupRecord>();
        while (batches.Length > 0)
        {
            var batch = new RecordBatch(batches);
            batches = batches[batch.Size..];
            if (!batch.IsControl) Read(batch, records, onSkipped, onMalformed);
            else if (ControlBatch.MarkerOf(batch) is { } marker)
                records.Add(new MarkerRecord(marker.ProducerId, marker.Kind == BatchKind.Commit));
            else onSkipped(batch.BaseOffset, "a control batch that is no marker");
        }
        return records.ToImmutable();
    }

    /// <summary>Checks whether a record of <c>__consumer_offsets</c> has a known format. Returns null if it does, and a
    /// description of the problem otherwise.</summary>
    public static string? WhyUnknown(byte[]? key, byte[]? value)
    {
        if (key is null) return "a record without a key";
        if (key.Length < sizeof(short)) return "a key without a version";
        var type = BinaryPrimitives.ReadInt16BigEndian(key);
        if (type is < 0 or > GroupKeyVersion && !ConsumerRecords.IsKey(type)) return UnknownKey(type);
        if (value is null || value.Length < sizeof(short)) return null;
        var version = BinaryPrimitives.ReadInt16BigEndian(value);
        if (ConsumerRecords.IsKey(type))
            return version == ConsumerRecords.Version ? null : $"a value of version {version}";
        return version is < 0 or > FlexibleVersion ? UnknownValue(version) : null;
    }

    /// <summary>Reads a record from the bytes of its key and its value.</summary>
    /// <exception cref="MalformedRequestException">The bytes aren't a record of <c>__consumer_offsets</c>.</exception>
    public static GroupRecord Of(byte[] key, byte[]? value)
    {
        var reader = new WireReader(key);
        var version = reader.Int16();
        switch (version)
        {
            case 0 or OffsetKeyVersion:
                var offsetKey = OffsetKey.Layout.For(version, flexible: false).Read(ref reader);
                return new OffsetRecord(offsetKey.Group, new(offsetKey.Topic, offsetKey.Partition),
                    Read(OffsetValue.Layout, value) is { } o
                        ? new(o.Offset, o.LeaderEpoch, o.Metadata, o.CommitTimestamp)
                        {
                            ExpiresMs = o.ExpireTimestamp == -1 ? null : o.ExpireTimestamp,
                        }
                        : null);
            case GroupKeyVersion:
                var group = GroupKey.Layout.For(version, flexible: false).Read(ref reader);
                return new GenerationRecord(group.Group,
                    Read(GroupValue.Layout, value) is { } g ? Generation(Checked(g)) : null);
            default:
                return ConsumerRecords.IsKey(version) ? ConsumerRecords.Of(key, value)
                    : throw new MalformedRequestException(UnknownKey(version));
        }
    }

    /// <summary>Only version 1 has the time of expiry.</summary>
    private static short VersionOf(CommittedOffset offset) => offset.ExpiresMs is null ? ValueVersion : (short)1;

    private static void Read(RecordBatch batch, ImmutableArray<GroupRecord>.Builder to, Action<long, string> onSkipped,
        Action<long, string> onMalformed)
    {
        try
        {
            var reader = new RecordReader(batch, Decompression.All(batch, MaxBatchBytes));
            while (reader.MoveNext())
            {
                var key = reader.HasKey ? reader.Key.ToArray() : null;
                var value = reader.HasValue ? reader.Value.ToArray() : null;
                try
                {
                    if (WhyUnknown(key, value) is { } type) onSkipped(reader.Offset, type);
                    else to.Add(InTransactionOf(batch, WithTopicId(Of(key!, value), reader.Headers())));
                }
                catch (MalformedRequestException e)
                {
                    // Only a later coordinator writes version 4, so we can't tell damage from a format that we lack.
                    if (value is [0, (byte)FlexibleVersion, ..]) onSkipped(reader.Offset, "a value of version 4");
                    else onMalformed(reader.Offset, e.Message);
                }
            }
        }
        catch (UnreadableRecordsException e)
        {
            // Coordinators write only readable batches, so no coordinator wrote this batch.
            onSkipped(batch.BaseOffset, e.Message);
        }
    }

    private static GroupRecord InTransactionOf(RecordBatch batch, GroupRecord record) =>
        batch.IsTransactional && record is OffsetRecord { Value: { } offset } r
            ? new PendingOffsetRecord(r.Group, r.Partition, offset, batch.ProducerId)
            : record;

    private static RecordHeader HeaderOf(TopicId id)
    {
        var bytes = new byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, id.Origin);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(sizeof(long)), id.Created);
        return new(TopicIdHeader, bytes);
    }

    private static GroupRecord WithTopicId(GroupRecord record, IReadOnlyList<RecordHeader> headers)
    {
        if (record is not OffsetRecord { Value: { } offset } stored) return record;
        if (headers is not [{ Name: TopicIdHeader, Value: { Length: 2 * sizeof(long) } bytes }, ..]) return record;
        var id = new TopicId(BinaryPrimitives.ReadInt64BigEndian(bytes),
            BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(sizeof(long))));
        return stored with { Value = offset with { TopicId = id } };
    }

    /// <summary>A coordinator relies on these of each generation that it has stored.</summary>
    private static GroupValue Checked(GroupValue g) =>
        g.Members.DistinctBy(m => m.MemberId).Count() < g.Members.Length
            ? throw new MalformedRequestException("a generation that lists a member twice")
        : g.Members.Length > 0 && !g.Members.Any(m => m.MemberId == g.Leader)
            ? throw new MalformedRequestException("a generation whose leader is no member")
        : g;

    private static StoredGeneration Generation(GroupValue g) => new(
        g.ProtocolType.Length == 0 ? null : g.ProtocolType, g.Generation, g.Protocol, g.Leader, g.CurrentStateTimestamp,
        [.. g.Members.Select(m => new StoredMember(
            m.MemberId, m.GroupInstanceId, m.ClientId, m.ClientHost, m.SessionTimeoutMs,
            m.RebalanceTimeoutMs < 0 ? m.SessionTimeoutMs : m.RebalanceTimeoutMs,
            Wrap(m.Subscription), Wrap(m.Assignment)))]);

    private static T? Read<T>(Layout<T> layout, byte[]? value) where T : class, new()
    {
        if (value is null) return null;
        var reader = new WireReader(value);
        var version = reader.Int16();
        if (version is < 0 or > FlexibleVersion) throw new MalformedRequestException(UnknownValue(version));

        // Like Kafka, we pass over any bytes after the last field.
        return layout.For(version, flexible: version == FlexibleVersion).Read(ref reader);
    }

    private static string UnknownKey(short version) => $"a key of version {version}; 0 to 3, 5 to 8 and 16 are known";

    private static string UnknownValue(short version) =>
        $"a value of version {version}; 0 to {FlexibleVersion} are known";

    private static byte[] Write<T>(Layout<T> layout, short version, T what) where T : class, new()
    {
        using var writer = new WireWriter();
        writer.Int16(version);
        layout.For(version, flexible: false).Write(writer, what);
        return writer.ToArray();
    }

    /// <summary>Converts a group member's data to the type <see cref="Opaque"/>, without copying the bytes.</summary>
    public static Opaque Wrap(byte[] bytes) => new(ImmutableCollectionsMarshal.AsImmutableArray(bytes));

    /// <summary>Returns the byte array inside an <c>Opaque</c> value, without copying the array.</summary>
    public static byte[] Unwrap(Opaque bytes) => ImmutableCollectionsMarshal.AsArray(bytes.Bytes) ?? [];
}

/// <summary>Reports that a record of <c>__consumer_offsets</c> has a known type but malformed bytes.</summary>
public sealed class DamagedRecordException(long offset, string why) : Exception(why)
{
    public long Offset { get; } = offset;
}
