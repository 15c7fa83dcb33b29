using Microsoft.Extensions.Logging;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Reserves some space on a log directory's disk, so that the server can still start when that disk is full.
/// Any thread may read the properties.</summary>
/// <remarks>The reserve is a file of length 0 with preallocated blocks, so it takes no space in a backup.</remarks>
[Rule("LIMIT-DISK-11")]
internal sealed class DiskReserve
{
    private const string Name = ".reserve";
    private const int MaxBytes = 16 << 20, SmallDiskDivisor = 8, CheckMs = 500;

    private readonly TaskCompletionSource _spaceRecovered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IDisk _disk;
    private volatile bool _isFull, _isExhausted;

    /// <summary>Checks whether the disk is full, without writing to it.</summary>
    public DiskReserve(IDisk disk)
    {
        _disk = disk;
        _isFull = disk.Space is var (_, usable) && usable < (disk.Exists(Name) ? 1 : 2) * Size;
    }

    public string Root => Path.TrimEndingDirectorySeparator(_disk.Root);

    /// <summary>Whether the directory rejects produced and replicated records. It becomes true only at
    /// startup.</summary>
    public bool IsFull => _isFull;

    /// <summary>Whether less than half of the released reserve is still free. Then even the group and transaction
    /// coordinators must not write.</summary>
    public bool IsExhausted => _isExhausted;

    /// <summary>Completes once the disk has free space, and the reserve file is allocated.</summary>
    public Task SpaceRecovered => _spaceRecovered.Task;

    public string Trouble => $"the disk of {Root} is full, so its partitions take no records. Delete a topic, lower "
        + "its retention, or free other space. They then resume by themselves";

    /// <summary>The reserve's size in bytes, or 0 while the directory doesn't exist. On a first start, the directory is
    /// created after this object.</summary>
    private long Size => _disk.Space is var (total, _) ? SizeOn(total) : 0;

    /// <summary>Returns the reserve's size on a disk of so many bytes.</summary>
    public static long SizeOn(long total) => Math.Min(MaxBytes, total / SmallDiskDivisor);

    /// <summary>Deletes the reserve file if the disk is full, unless another running broker has locked the
    /// directory.</summary>
    public void GiveUpIfFull()
    {
        if (IsFull && _disk.Exists(Name) && !LogDirs.IsInUse(_disk)) _disk.Delete(Name);
    }

    /// <summary>Waits until a full disk has free space again, and then allocates the reserve file.</summary>
    /// <param name="fullFolders">The number of full directories. They may share this disk, and each needs its reserve
    /// back.</param>
    public async Task RunAsync(int fullFolders, IClock clock, ILogger log, CancellationToken closing)
    {
        if (IsFull) log.LogError("{Trouble}", Trouble);
        var size = Size;
        while (IsFull && _disk.Space is var (_, usable) && usable < (fullFolders + 1) * size)
        {
            _isExhausted = usable < size / 2;
            if (!await clock.TryDelay(CheckMs, closing).ConfigureAwait(false)) return;
        }
        if (size > 0)
        {
            using var file = _disk.Open(Name, create: true);
            file.Reserve(0, size);
        }
        if (IsFull) log.LogInformation("the disk of {Folder} has room again", Root);
        (_isFull, _isExhausted) = (false, false);
        _spaceRecovered.SetResult();
    }
}
