using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>A checkpoint file with one offset for each partition.</summary>
/// <remarks>The broker usually writes a checkpoint file in the background, because a stored offset that is too low does
/// no harm. A stored offset beyond the end of a log would wrongly apply to future records. So <see cref="Lower"/> waits
/// until the file is on disk.</remarks>
internal sealed class CheckpointFile
{
    private const string BackgroundSuffix = ".next";

    private readonly IDisk _disk;
    private readonly string _path;

    /// <summary>Maps each partition to the highest offset that the checkpoint file might contain for it. The exact
    /// offset on disk is uncertain, because a power failure can bring back an older version of the file.</summary>
    private Dictionary<PartitionId, long> _highest;

    /// <summary>The offsets in the latest write to this checkpoint file. That write may still be in progress.</summary>
    private KeyValuePair<PartitionId, long>[] _latest;

    private volatile int _timesLowered;

    /// <param name="faults">Gets the file's damage. The file then counts as deleted, which is the remedy.</param>
    public CheckpointFile(IDisk disk, string path, StartFaults faults)
    {
        (_disk, _path, _highest) = (disk, path, []);
        faults.Try(() => _highest = OffsetCheckpoint.Read(disk, path));
        _latest = [.. _highest];
    }

    /// <inheritdoc cref="_latest"/>
    public IReadOnlyList<KeyValuePair<PartitionId, long>> Latest => _latest;

    /// <summary>Returns the highest offset that the checkpoint file might contain for a partition, now or after the
    /// current write has finished. Returns 0 for a partition that isn't in the file.</summary>
    public long HighestOf(PartitionId partition) => _highest.GetValueOrDefault(partition);

    /// <summary>Waits for the given task, and then rewrites the checkpoint file with the given offsets in the
    /// background.</summary>
    public async Task WriteAsync(Task before, KeyValuePair<PartitionId, long>[] offsets)
    {
        var timesLowered = _timesLowered;
        _latest = offsets;
        foreach (var (partition, offset) in offsets)
            if (offset > HighestOf(partition)) _highest[partition] = offset;

        await before.ConfigureAwait(false);
        var temporary = _path + BackgroundSuffix;
        try
        {
            await TextFile.WriteAsync(_disk, temporary, OffsetCheckpoint.Format(offsets)).ConfigureAwait(false);
            // If Lower has replaced the file meanwhile, the offsets of this write are out of date.
            if (timesLowered == _timesLowered) _disk.Rename(temporary, _path);
            else _disk.Delete(temporary);
        }
        catch (IOException) when (timesLowered != _timesLowered)
        {
            // CancelBackgroundWrite has deleted the file.
        }
    }

    /// <summary>Copies the offsets of partitions from another directory's file, and waits until they are on disk.
    /// </summary>
    public void TakeOver(IReadOnlyList<PartitionId> partitions, CheckpointFile from)
    {
        var higher = partitions.Where(partition => from.HighestOf(partition) > HighestOf(partition)).ToArray();
        if (higher.Length == 0) return;
        foreach (var partition in higher) _highest[partition] = from.HighestOf(partition);
        _latest = [.. _highest];
        TextFile.Replace(_disk, _path, OffsetCheckpoint.Format(_latest));
    }

    /// <summary>Changes one partition's offset, and waits until the file is on disk.</summary>
    public void Set(PartitionId partition, long offset)
    {
        CancelBackgroundWrite();
        _latest = [.. _latest.Where(entry => entry.Key != partition), new(partition, offset)];
        _highest[partition] = Math.Max(offset, HighestOf(partition));
        TextFile.Replace(_disk, _path, OffsetCheckpoint.Format(_latest));
        _highest = new(_latest);
    }

    /// <summary>Caps each partition's offset in the checkpoint file at <c>limitOf(partition)</c>, and waits until the
    /// file is on disk. Skips the write if all offsets are already within their limits.</summary>
    public void Lower(Func<PartitionId, long> limitOf)
    {
        if (_highest.All(entry => entry.Value <= limitOf(entry.Key))) return;

        CancelBackgroundWrite();
        _highest = [];
        foreach (var (partition, offset) in _latest) _highest[partition] = Math.Min(offset, limitOf(partition));
        _latest = [.. _highest];
        TextFile.Replace(_disk, _path, OffsetCheckpoint.Format(_latest));
    }

    /// <summary>Keeps a write that has begun from replacing the file. It may be about to rename its copy, so this
    /// method deletes that copy instead of waiting. Either the rename has then happened, or it fails.</summary>
    private void CancelBackgroundWrite()
    {
        Interlocked.Increment(ref _timesLowered);
        _disk.Delete(_path + BackgroundSuffix);
    }
}
