using System.Buffers.Binary;
using Reference.Replication;
using Reference.Replication.Transactions;
using Reference.Wire.Batches;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Offsets;

/// <summary>Reads and writes the records of the topic <c>__transaction_state</c>, in Kafka's schema.</summary>
/// <remarks>A key is the version 0 (int16) and the transactional id. A value is its version (int16) and the fields of
/// <see cref="Value"/>. Version 1 is flexible. Kafka's fields lack the epoch of
/// <see cref="Transaction.Former"/>, so we keep it in the header <c>former-producer</c> (id int64, epoch int16), which
/// other readers pass over.</remarks>
internal static class TransactionRecords
{
    private const short KeyVersion = 0, ValueVersion = 0, FlexibleValueVersion = 1, RaisedEpoch = 2;
    private const string FormerHeader = "former-producer";
    private const int FormerBytes = sizeof(long) + sizeof(short), MaxBatchBytes = 100 * 1024 * 1024;

    public static void Add(BatchBuilder batch, TransactionRecord record, long nowMs, bool flexible = false)
    {
        RecordHeader[] headers = record.Value?.Former is { } former ? [HeaderOf(former)] : [];
        batch.Add(KeyOf(record.Id), record.Value is { } t ? ValueOf(t, flexible) : null, headers, nowMs);
    }

    public static byte[] KeyOf(string id)
    {
        using var writer = new WireWriter();
        writer.Int16(KeyVersion);
        writer.String(id, compact: false);
        return writer.ToArray();
    }

    public static byte[] ValueOf(Transaction t, bool flexible = false)
    {
        using var writer = new WireWriter();
        var version = flexible ? FlexibleValueVersion : ValueVersion;
        writer.Int16(version);
        Value.Layout.For(version, flexible).Write(writer, new()
        {
            ProducerId = t.Producer.Id,
            ProducerEpoch = t.Producer.Epoch,
            TimeoutMs = t.TimeoutMs,
            Status = (sbyte)t.Phase,
            Topics = t.Phase == TransactionPhase.Empty ? null : ByTopic(t.Partitions),
            UpdatedMs = t.UpdatedMs,
            StartedMs = t.StartedMs,
            PreviousProducerId = t.Former is { } former && former.Id != t.Producer.Id ? former.Id : -1,
            ClientTransactionVersion = t is { Former: not null, Commits: not null } ? RaisedEpoch : default,
        });
        return writer.ToArray();
    }

    /// <summary>Decodes whole batches. Like Kafka, it skips records whose key has an unknown type. It also
    /// skips those that are malformed, at which Kafka stops.</summary>
    public static ImmutableArray<TransactionRecord> Read(
        ReadOnlySpan<byte> batches, Action<long, string> onSkipped, Action<long, string> onMalformed)
    {
        var records = ImmutableArray.CreateBuilder<TransactionRecord>();
        while (batches.Length > 0)
        {
            var batch = new RecordBatch(batches);
            batches = batches[batch.Size..];
            try
            {
                var reader = new RecordReader(batch, Decompression.All(batch, MaxBatchBytes));
                while (reader.MoveNext())
                {
                    if (batch.IsControl || reader.Key is not [0, (byte)KeyVersion, ..])
                        onSkipped(reader.Offset, "a key whose version isn't 0");
                    else if (Decode(reader, onMalformed) is { } record) records.Add(record);
                }
            }
            catch (UnreadableRecordsException e)
            {
                onSkipped(batch.BaseOffset, e.Message);
            }
        }
        return records.ToImmutable();
    }

    public static TopicPartitions[] ByTopic(IEnumerable<PartitionId> partitions) =>
    [
        .. partitions.GroupBy(p => p.Topic, p => p.Partition)
            .Select(topic => new TopicPartitions { Name = topic.Key, Partitions = [.. topic] }),
    ];

    public static ImmutableSortedSet<PartitionId> PartitionsOf(IEnumerable<TopicPartitions> topics) =>
        [.. topics.SelectMany(topic => topic.Partitions, (topic, index) => new PartitionId(topic.Name, index))];

    private static TransactionRecord? Decode(in RecordReader reader, Action<long, string> onMalformed)
    {
        try
        {
            return new(IdOf(reader.Key.ToArray()),
                reader.HasValue ? TransactionOf(reader.Value.ToArray(), reader.Headers()) : null);
        }
        catch (MalformedRequestException e)
        {
            onMalformed(reader.Offset, e.Message);
            return null;
        }
    }

    private static string IdOf(byte[] key)
    {
        var reader = new WireReader(key);
        reader.Int16();
        return reader.String(compact: false) ?? throw new MalformedRequestException("a key without an id");
    }

    private static Transaction TransactionOf(byte[] bytes, IReadOnlyList<RecordHeader> headers)
    {
        var reader = new WireReader(bytes);
        var version = reader.Int16();
        if (version is not (ValueVersion or FlexibleValueVersion))
            throw new MalformedRequestException($"a value of version {version}; 0 and 1 are known");
        var value = Value.Layout.For(version, flexible: version == FlexibleValueVersion).Read(ref reader);
        if (value.ProducerId < 0 || value.ProducerEpoch < 0)
            throw new MalformedRequestException("a transaction without a producer");
        var phase = (TransactionPhase)value.Status;
        if (phase is < TransactionPhase.Empty or > TransactionPhase.CompleteAbort)
            throw new MalformedRequestException($"a transaction in state {value.Status}; 0 to 5 are known");
        var isUnderWay = phase is >= TransactionPhase.Ongoing and <= TransactionPhase.PrepareAbort;
        return new(new(value.ProducerId, value.ProducerEpoch), phase, value.TimeoutMs,
            PartitionsOf(isUnderWay ? value.Topics ?? [] : []), value.StartedMs, value.UpdatedMs)
        {
            Former = headers is [{ Name: FormerHeader, Value: { Length: FormerBytes } former }, ..]
                ? new(BinaryPrimitives.ReadInt64BigEndian(former),
                    BinaryPrimitives.ReadInt16BigEndian(former.AsSpan(sizeof(long))))
                : null,
        };
    }

    private static RecordHeader HeaderOf(ProducerIdentity former)
    {
        var bytes = new byte[FormerBytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, former.Id);
        BinaryPrimitives.WriteInt16BigEndian(bytes.AsSpan(sizeof(long)), former.Epoch);
        return new(FormerHeader, bytes);
    }

    private sealed class Value
    {
        public long ProducerId;
        public short ProducerEpoch;
        public int TimeoutMs;
        public sbyte Status;
        public TopicPartitions[]? Topics;
        public long UpdatedMs;
        public long StartedMs;
        public long PreviousProducerId = -1;
        public short ClientTransactionVersion;

        public static Layout<Value> Layout { get; } = new()
        {
            { Long, m => ref m.ProducerId },
            { Short, m => ref m.ProducerEpoch },
            { Int, m => ref m.TimeoutMs },
            { SignedByte, m => ref m.Status },
            { NullableArray(TopicPartitions.Layout), m => ref m.Topics },
            { Long, m => ref m.UpdatedMs },
            { Long, m => ref m.StartedMs },
            { Long, m => ref m.PreviousProducerId, "1+", 0 },
            { Short, m => ref m.ClientTransactionVersion, "1+", 2 },
        };
    }
}
