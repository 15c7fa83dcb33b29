using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Reference.Replication.Groups;
using Reference.Wire.Batches;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Broker.Storage;

/// <summary>Says which details <see cref="LogDump"/> prints in addition to the batches.</summary>
/// <param name="Records">Whether to print a line for each record.</param>
/// <param name="Contents">Whether to print the keys and values of the records as text.</param>
/// <param name="Offsets">Whether to decode keys and values as records of the offsets topic.</param>
public sealed record LogDumpOptions(bool Records, bool Contents, bool Offsets);

/// <summary>Prints the contents of segment files in the same format as Kafka 2.4's tool DumpLogSegments. Also reports
/// damaged data.</summary>
public sealed partial class LogDump(TextWriter to, LogDumpOptions options)
{
    private const int MaxBatchBytes = 100 * 1024 * 1024;
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>True as long as no damage has been found in the files passed to <c>Dump</c>.</summary>
    public bool IsIntact { get; private set; } = true;

    /// <summary>Prints the contents of a file whose name ends with <c>.log</c>, <c>.index</c>, <c>.timeindex</c>,
    /// <c>.txnindex</c>, <c>.snapshot</c> or <c>.set-aside</c>.</summary>
    /// <exception cref="IOException">The file can't be read.</exception>
    public void Dump(string path)
    {
        var name = SetAsideRecords.NameAsSegment(path) ?? path;
        var (kind, digits) = (Path.GetExtension(name), Path.GetFileNameWithoutExtension(name));
        if (!LogFiles.IsKind(kind)
            || !long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var baseOffset))
        {
            to.WriteLine($"Ignoring unknown file {path}");
            return;
        }
        var bytes = File.ReadAllBytes(path);
        to.WriteLine($"Dumping {path}");
        if (kind == Segment.LogSuffix) DumpLog(Path.GetFileName(path), bytes, baseOffset);
        else if (kind == Segment.IndexSuffix) DumpIndex(path, bytes, baseOffset);
        else if (kind == AbortedIndex.Suffix) DumpAborted(path, bytes, baseOffset);
        else if (kind == ProducerSnapshot.Suffix) DumpSnapshot(path, bytes);
        else DumpTimeIndex(path, bytes, baseOffset);
    }

    private void DumpLog(string name, ReadOnlySpan<byte> log, long baseOffset)
    {
        to.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Starting offset: {baseOffset}"));
        var position = 0;
        for (var rest = log; rest.Length >= RecordBatch.HeaderSize; rest = log[position..])
        {
            var batch = new RecordBatch(rest);
            if (batch.Size < RecordBatch.HeaderSize || batch.Size > rest.Length) break;
            if (batch.Magic != RecordBatch.CurrentMagic) break;
            DumpBatch(batch, position);
            if (options.Records || options.Contents) DumpRecords(batch);
            position += batch.Size;
        }
        if (position == log.Length) return;
        IsIntact = false;
        to.WriteLine($"Found {log.Length - position} invalid bytes at the end of {name}");
    }

    private void DumpBatch(RecordBatch b, int position)
    {
        var isValid = b.Crc == b.ComputeCrc();
        IsIntact &= isValid;
        to.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"baseOffset: {b.BaseOffset} lastOffset: {b.LastOffset} count: {b.Count} "
            + $"baseSequence: {b.BaseSequence} lastSequence: {Sequence(b, b.LastOffsetDelta)} "
            + $"producerId: {b.ProducerId} producerEpoch: {b.ProducerEpoch} partitionLeaderEpoch: {b.LeaderEpoch} "
            + $"isTransactional: {Text(b.IsTransactional)} isControl: {Text(b.IsControl)} "
            + $"position: {position} {TimestampType(b)}: {b.MaxTimestamp} size: {b.Size} magic: {b.Magic} "
            + $"compresscodec: {b.Compression.ToString().ToUpperInvariant()} crc: {b.Crc} isvalid: {Text(isValid)}"));
    }

    private void DumpRecords(RecordBatch batch)
    {
        try
        {
            var record = new RecordReader(batch, Decompression.All(batch, MaxBatchBytes));
            while (record.MoveNext())
            {
                var (key, value) = (record.HasKey ? record.Key.Length : -1, record.HasValue ? record.Value.Length : -1);
                to.Write(string.Create(CultureInfo.InvariantCulture,
                    $"| offset: {record.Offset} {TimestampType(batch)}: {record.Timestamp} "
                    + $"keysize: {key} valuesize: {value} "
                    + $"sequence: {Sequence(batch, record.Offset - batch.BaseOffset)} "
                    + $"headerKeys: [{string.Join(',', record.HeaderKeys())}]"));
                if (batch.IsControl) WriteMarker(batch);
                else if (options.Contents) WriteContents(record);
                to.WriteLine();
            }
        }
        catch (UnreadableRecordsException e)
        {
            IsIntact = false;
            to.WriteLine($"| the records of this batch can't be read: {e.Message}");
        }
    }

    private void WriteContents(in RecordReader record)
    {
        if (options.Offsets && record.HasKey)
        {
            var (key, value) =
                DescribeOffsetsRecord(record.Key.ToArray(), record.HasValue ? record.Value.ToArray() : null);
            to.Write($" key: {key} payload: {value}");
            return;
        }
        if (record.HasKey) to.Write($" key: {Utf8.GetString(record.Key)}");
        if (record.HasValue) to.Write($" payload: {Utf8.GetString(record.Value)}");
    }

    private (string Key, string Value) DescribeOffsetsRecord(byte[] key, byte[]? value)
    {
        var unknown = OffsetsRecords.WhyUnknown(key, value);
        if (unknown is not null) return ($"0x{Convert.ToHexString(key)}", $"unknown: {unknown}");
        try
        {
            return OffsetsRecords.Of(key, value) switch
            {
                OffsetRecord r => (
                    $"offset_commit::group={r.Group},partition={r.Partition}",
                    r.Value is not { } o
                        ? "<DELETE>"
                        : string.Create(CultureInfo.InvariantCulture,
                            $"offset={o.Offset}{(o.Metadata.Length == 0 ? "" : $",metadata={o.Metadata}")}")),
                GenerationRecord r => ($"group_metadata::group={r.Group}", r.Value is { } g ? Describe(g) : "<DELETE>"),
                ConsumerRecord r => (
                    $"consumer_group::group={r.Group},type={r.Key.Kind},name={r.Key.Name}",
                    r.Value is null ? "<DELETE>" : Describe(r.Value)),
                var other => (other.ToString(), ""),
            };
        }
        catch (MalformedRequestException e)
        {
            IsIntact = false;
            return ($"0x{Convert.ToHexString(key)}", $"not a record of the offsets topic: {e.Message}");
        }
    }

    private static string Describe(ConsumerValue value)
    {
        return value switch
        {
            ConsumerMember v =>
                $"instance={v.Instance},client={v.ClientId},topics=[{string.Join(',', v.Topics)}],regex={v.Regex}"
                + $",protocol={(v.Classic is null ? "consumer" : "classic")}",
            MemberAssignment v => $"epoch={v.Epoch},assigned={List(v.Assigned.Keys)},revoking={List(v.Revoking.Keys)}",
            TargetAssignment v => $"target={List(v.Partitions)}",
            MatchedTopics v => $"topics=[{string.Join(',', v.Topics)}]",
            GroupEpoch v => $"epoch={v.Epoch}",
            _ => $"epoch={((TargetEpoch)value).Epoch}",
        };

        static string List(IEnumerable<TopicIdPartition> partitions) =>
            $"[{string.Join(',', partitions.Select(p => $"{p.Topic}-{p.Partition}"))}]";
    }

    private static string Describe(StoredGeneration g)
    {
        var assignments = g.Members
            .Select(m => $"{m.Id}={Convert.ToHexString(m.Assignment.Bytes.AsSpan()).ToLowerInvariant()}");
        return new JsonObject
        {
            ["protocolType"] = g.ProtocolType ?? "",
            ["protocol"] = g.Protocol,
            ["generationId"] = g.Generation,
            ["assignment"] = "{" + string.Join(',', assignments) + "}",
        }.ToJsonString();
    }

    private void DumpIndex(string path, ReadOnlySpan<byte> index, long baseOffset)
    {
        var log = LogOf(path);
        var mismatches = new List<(long Index, long Log)>();
        for (var i = 0; i + 8 <= index.Length; i += 8)
        {
            var offset = baseOffset + BinaryPrimitives.ReadInt32BigEndian(index[i..]);
            var position = BinaryPrimitives.ReadInt32BigEndian(index[(i + 4)..]);
            if (offset == baseOffset && i > 0) break;      // The rest of the file was only preallocated.
            to.WriteLine(string.Create(CultureInfo.InvariantCulture, $"offset: {offset} position: {position}"));
            var inLog = position >= 0 && position + RecordBatch.HeaderSize <= log.Length
                ? new RecordBatch(log.AsSpan(position)).LastOffset
                : -1;
            if (inLog != offset) mismatches.Add((offset, inLog));
        }
        if (mismatches.Count == 0) return;
        IsIntact = false;
        to.WriteLine($"Mismatches in :{path}");
        foreach (var (offset, inLog) in mismatches)
            to.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  Index offset: {offset}, log offset: {inLog}"));
    }

    private void DumpTimeIndex(string path, ReadOnlySpan<byte> index, long baseOffset)
    {
        var log = LogOf(path);
        List<(long Timestamp, long Log)> mismatches = [], disorder = [];
        var last = -1L;
        for (var i = 0; i + 12 <= index.Length; i += 12)
        {
            var timestamp = BinaryPrimitives.ReadInt64BigEndian(index[i..]);
            var offset = baseOffset + BinaryPrimitives.ReadInt32BigEndian(index[(i + 8)..]);
            if (offset == baseOffset && i > 0) break;
            to.WriteLine(string.Create(CultureInfo.InvariantCulture, $"timestamp: {timestamp} offset: {offset}"));
            if (timestamp < last) disorder.Add((timestamp, last));
            last = Math.Max(last, timestamp);
            if (TimestampAt(log, offset) is var inLog && inLog != timestamp) mismatches.Add((timestamp, inLog));
        }
        Report($"Found timestamp mismatch in :{path}", mismatches, "log timestamp");
        Report($"Found out of order timestamp in :{path}", disorder, "Previously indexed timestamp");
    }

    private void Report(string what, List<(long Timestamp, long Other)> found, string other)
    {
        if (found.Count == 0) return;
        IsIntact = false;
        to.WriteLine(what);
        foreach (var (timestamp, its) in found)
            to.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"  Index timestamp: {timestamp}, {other}: {its}"));
    }

    /// <summary>Returns the largest timestamp of the batch that contains the given offset, or −1 if no batch contains
    /// the offset.</summary>
    private static long TimestampAt(ReadOnlySpan<byte> log, long offset)
    {
        for (; log.Length >= RecordBatch.HeaderSize; log = log[new RecordBatch(log).Size..])
        {
            var batch = new RecordBatch(log);
            if (batch.Size < RecordBatch.HeaderSize || batch.Size > log.Length) break;
            if (batch.LastOffset >= offset) return batch.BaseOffset <= offset ? batch.MaxTimestamp : -1;
        }
        return -1;
    }

    private static byte[] LogOf(string index)
    {
        var log = Path.ChangeExtension(index, Segment.LogSuffix);
        return File.Exists(log) ? File.ReadAllBytes(log) : [];
    }

    /// <summary>Returns the sequence number of a record. Sequence numbers wrap around to 0 after
    /// <c>int.MaxValue</c>.</summary>
    private static long Sequence(RecordBatch batch, long delta) =>
        batch.BaseSequence < 0 ? -1 : (batch.BaseSequence + delta) & int.MaxValue;

    private static string TimestampType(RecordBatch batch) => batch.IsLogAppendTime ? "LogAppendTime" : "CreateTime";

    private static string Text(bool value) => value ? "true" : "false";
}
