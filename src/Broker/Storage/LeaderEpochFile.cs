using System.Globalization;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>The file <c>leader-epoch-checkpoint</c> of a partition log. For each leader epoch, the file contains the
/// offset at which the epoch starts.</summary>
/// <remarks>The first line is the version 0, the second line is the number of entries, and each further line has the
/// form <c>epoch offset</c>. Both numbers rise from line to line. Each change rewrites the whole file, and is on disk
/// before anything depends on it. If the log has no entry for its <see cref="Current"/> epoch, a last line gives it
/// the largest offset. Apache Kafka and earlier releases drop that line, like any other beyond the log's end.</remarks>
public sealed class LeaderEpochFile
{
    private const long NoStart = long.MaxValue;

    private readonly IDisk _disk;
    private readonly string _folder;
    private ImmutableArray<(int Epoch, long StartOffset)> _entries, _stored;

    private LeaderEpochFile(IDisk disk, string folder, ImmutableArray<(int Epoch, long StartOffset)> lines)
    {
        (_disk, _folder, _stored) = (disk, folder, lines);
        _entries = lines.RemoveAll(line => line.StartOffset == NoStart);
        Current = lines is [.., var last] ? last.Epoch : -1;
    }

    public const string Name = "leader-epoch-checkpoint";

    /// <summary>All leader epochs in the file with their start offsets, oldest first.</summary>
    public ImmutableArray<(int Epoch, long StartOffset)> Entries => _entries;

    /// <summary>The latest leader epoch in the file, or −1 if the file contains none.</summary>
    public int Last => _entries.IsEmpty ? -1 : _entries[^1].Epoch;

    /// <summary>The log's current epoch (REPL-EPOCH-4), or −1.</summary>
    internal int Current { get; private set; }

    /// <summary>Opens the leader epoch file of a log. If the file is missing, the log has no leader epochs.</summary>
    /// <exception cref="CorruptFileException">The file has another format.</exception>
    public static LeaderEpochFile Open(IDisk disk, string folder)
    {
        var path = $"{folder}/{Name}";
        var entries = CheckpointText.Read(disk, path).Select(line => line.Values switch
        {
            [var epoch, var start] when int.TryParse(epoch, NumberStyles.None, CultureInfo.InvariantCulture, out var e)
                && long.TryParse(start, NumberStyles.None, CultureInfo.InvariantCulture, out var s) => (e, s),
            _ => throw CheckpointText.Corrupt(disk, path, line.Offset, "the line must contain an epoch and an offset"),
        }).ToArray();
        if (entries.Zip(entries.Skip(1)).Any(pair => pair.First.e >= pair.Second.e || pair.First.s > pair.Second.s))
            throw CheckpointText.Corrupt(disk, path, 0, "the epochs and their offsets must rise");
        return new(disk, folder, [.. entries]);
    }

    internal static LeaderEpochFile Empty(IDisk disk, string folder) => new(disk, folder, []);

    /// <summary>Returns the latest leader epoch that starts before the given offset, or −1 if no epoch does.</summary>
    public int LastBefore(long offset)
    {
        var (entries, low) = (_entries, -1);
        for (var high = entries.Length; high - low > 1;)
        {
            var middle = (low + high) / 2;
            if (entries[middle].StartOffset < offset) low = middle;
            else high = middle;
        }
        return low < 0 ? -1 : entries[low].Epoch;
    }

    /// <summary>Adds a leader epoch with its start offset. First removes every entry whose epoch is at least
    /// <c>epoch</c> or whose start offset is at least <c>startOffset</c>.</summary>
    public void Assign(int epoch, long startOffset)
    {
        Hold(epoch, startOffset);
        Store();
    }

    /// <summary>Like <see cref="Assign"/>, but leaves the file as it is until <see cref="Store"/> or the next change.
    /// </summary>
    internal void Hold(int epoch, long startOffset)
    {
        _entries = _entries.RemoveAll(e => e.StartOffset >= startOffset || e.Epoch >= epoch).Add((epoch, startOffset));
        HoldCurrent(epoch);
    }

    /// <summary>Raises <see cref="Current"/>, but leaves the file as it is until <see cref="Store"/>.</summary>
    [Rule("REPL-EPOCH-4")]
    internal void HoldCurrent(int epoch) => Current = Math.Max(Current, epoch);

    /// <summary>Corrects a file that was copied at another moment than its log. Entries that the log confirms stay,
    /// because compaction may have removed an epoch's first records.</summary>
    /// <param name="inLog">Each epoch of the log's batches, with the first offset that it still has.</param>
    /// <param name="endOffset">The end of the log.</param>
    [Rule("LOG-DIR-9")]
    internal void AlignWithLog(List<(int Epoch, long StartOffset)> inLog, long endOffset)
    {
        foreach (var (epoch, offset) in inLog)
            if (LastBefore(offset + 1) != epoch) Hold(epoch, offset);
        if (LastBefore(endOffset) != inLog[^1].Epoch) _entries = _entries.RemoveAll(e => e.Epoch > inLog[^1].Epoch);
    }

    /// <summary>Forgets the epochs after a log's last record, also as the current one. The file stays as it
    /// is until <see cref="Store"/>.</summary>
    internal void ForgetFrom(long endOffset)
    {
        _entries = _entries.RemoveAll(entry => entry.StartOffset >= endOffset);
        Current = Last;
    }

    /// <summary>Removes all leader epochs that start at or after the log's new end offset.</summary>
    public void TruncateFromEnd(long endOffset) => Replace(_entries.RemoveAll(entry => entry.StartOffset >= endOffset));

    /// <summary>Removes leader epochs whose records are all before the log's new start offset. The first remaining
    /// epoch then starts at the new start offset.</summary>
    public void TruncateFromStart(long startOffset)
    {
        var before = _entries.Count(entry => entry.StartOffset <= startOffset);
        if (before == 0) return;
        var there = _entries[before - 1] with { StartOffset = startOffset };
        Replace([there, .. _entries[before..]]);
    }

    /// <summary>Removes all epochs.</summary>
    public void Clear() => Replace([]);

    /// <summary>Replaces all leader epochs in the file.</summary>
    public void Replace(ImmutableArray<(int Epoch, long StartOffset)> entries)
    {
        if (_entries.SequenceEqual(entries)) return;
        _entries = entries;
        HoldCurrent(Last);
        // An epoch that was only held has a note in the journal, which keeps it as the current one.
        if (!_stored.Where(line => line.StartOffset != NoStart).SequenceEqual(entries)) Store();
    }

    internal void Store()
    {
        var all = Current > Last ? _entries.Add((Current, NoStart)) : _entries;
        if (_stored.SequenceEqual(all)) return;
        var lines = all
            .Select(entry => string.Create(CultureInfo.InvariantCulture, $"{entry.Epoch} {entry.StartOffset}"));
        TextFile.Replace(_disk, $"{_folder}/{Name}", CheckpointText.Format(lines));
        _stored = all;
    }
}
