using System.Buffers;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>Keeps the transactions that a leader has made this server cut off, although some were committed. The file
/// <c>lost.ZXID</c> has the <see cref="LogFormat"/>, and is named for its first transaction. Only the operator deletes
/// it.</summary>
[Rule("ZAB-DISK-14")]
internal static class LostTransactionsFile
{
    public const string Prefix = "lost.";

    public static string NameOf(Zxid first) => $"{StorageNames.Folder}/{Prefix}{first.Value:x}";

    public static IEnumerable<string> AllIn(IDisk disk) => Recovery.Zxids(disk, Prefix).Select(NameOf);

    /// <summary>Says what the file is, and what to do about it.</summary>
    public static string Describe(IDisk disk, string name) =>
        $"{Path.Combine(disk.Root, name)} has committed transactions that the ensemble has lost, because it elected a "
        + "leader with older data. Print them with dump-log, repeat those that you need, and move the file away";

    public static async Task WriteAsync(IDisk disk, ImmutableArray<Entry> entries)
    {
        var bytes = new ArrayBufferWriter<byte>();
        LogFormat.WriteFileHeader(bytes.GetSpan(LogFormat.FileHeader), sequence: 0, entries[0].Zxid);
        bytes.Advance(LogFormat.FileHeader);
        foreach (var (zxid, txn) in entries)
        {
            var size = LogFormat.SizeOf(txn.Bytes.Length);
            LogFormat.WriteRecord(bytes.GetSpan(size), LogRecordKind.Append, zxid, txn.Bytes.Span, bytes.WrittenCount);
            bytes.Advance(size);
        }
        await AtomicFile.WriteAsync(disk, NameOf(entries[0].Zxid), bytes.WrittenMemory).ConfigureAwait(false);
    }
}
