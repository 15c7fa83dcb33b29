using System.Runtime.InteropServices;
using Reference.Hosting;
using Reference.Wire.Batches;

namespace Reference.Broker.Storage;

/// <summary>A new segment file that a compaction writes. It is deleted on disposal, unless <see cref="Keep"/> was
/// called.</summary>
/// <remarks>A second file lists the batches, so that they can be indexed later without reading them. In memory, that
/// list would grow with the log.</remarks>
internal sealed class CompactionOutput : IDisposable
{
    private const int EntriesAtOnce = 1024;

    private readonly IDisk _disk;
    private readonly string _path;
    private readonly IFile _file;
    private readonly List<Entry> _entries = [];
    private IFile? _list;
    private long _listBytes;
    private bool _isKept;

    public CompactionOutput(IDisk disk, string path)
    {
        (_disk, _path) = (disk, path);
        Delete(disk, path);
        _file = disk.Open(path, create: true);
    }

    public int Length { get; private set; }

    /// <summary>Reads the batch list that was written beside a finished segment file.</summary>
    public static IEnumerable<Entry> BatchesOf(IDisk disk, string path)
    {
        using var list = disk.Open(ListOf(path), create: false);
        var entries = new Entry[EntriesAtOnce];
        for (long at = 0; list.Read(at, MemoryMarshal.AsBytes(entries.AsSpan())) is > 0 and var bytes; at += bytes)
            for (var i = 0; i < bytes / Entry.Bytes; i++) yield return entries[i];
    }

    /// <summary>Reads a segment file's batch list into memory, and deletes the list's file.</summary>
    public static ImmutableArray<(long, long, int, int)> TakeBatchesOf(IDisk disk, string path)
    {
        ImmutableArray<(long, long, int, int)> batches =
            [.. BatchesOf(disk, path).Select(one => (one.LastOffset, one.MaxTimestamp, one.Position, one.Size))];
        disk.Delete(ListOf(path));
        return batches;
    }

    /// <summary>Deletes a segment file and its batch list, if they exist.</summary>
    public static void Delete(IDisk disk, string path)
    {
        disk.Delete(path);
        disk.Delete(ListOf(path));
    }

    public void Add(RecordBatch batch)
    {
        _file.Write(Length, batch.Bytes);
        _entries.Add(new(batch.LastOffset, batch.MaxTimestamp, Length, batch.Size));
        Length += batch.Size;
        if (_entries.Count == EntriesAtOnce) WriteEntries();
    }

    /// <summary>Flushes the file to disk, and returns its path.</summary>
    /// <param name="appendedMs">The last append to its sources, from which retention counts.</param>
    public string Keep(long appendedMs)
    {
        WriteEntries();
        _file.Backdate(appendedMs);
        _list!.Flush();     // Only a flush reports a write that has failed in the background.
        _file.Flush();
        _isKept = true;
        return _path;
    }

    public void Dispose()
    {
        _file.Dispose();
        _list?.Dispose();
        if (!_isKept) Delete(_disk, _path);
    }

    /// <summary>Returns the path of the batch list. Its suffix makes both our broker and Kafka's delete it at
    /// startup.</summary>
    private static string ListOf(string path) =>
        path[..^(Segment.LogSuffix + LogCompaction.Suffix).Length] + Segment.TimeIndexSuffix + LogCompaction.Suffix;

    private void WriteEntries()
    {
        _list ??= _disk.Open(ListOf(_path), create: true);
        _list.Write(_listBytes, MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_entries)));
        _listBytes += _entries.Count * Entry.Bytes;
        _entries.Clear();
    }

    [StructLayout(LayoutKind.Sequential, Size = Bytes)]
    internal readonly record struct Entry(long LastOffset, long MaxTimestamp, int Position, int Size)
    {
        public const int Bytes = 24;
    }
}
