using Microsoft.Extensions.Logging;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Keeps some space of a folder's disk in reserve, with which a server can start once that disk is full. Any
/// thread may read the properties.</summary>
/// <remarks>The reserve is an empty file to which the file system has allotted blocks, so a backup doesn't grow by it.
/// </remarks>
[Rule("LIMIT-DISK-11")]
internal sealed class DiskReserve
{
    private const string Name = ".reserve";
    private const int MaxBytes = 16 << 20, SmallDiskDivisor = 8, CheckMs = 500;

    private readonly TaskCompletionSource _spaceRecovered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IDisk _disk;
    private volatile bool _isFull, _isExhausted;

    /// <summary>Finds out whether the disk is full. This only reads.</summary>
    public DiskReserve(IDisk disk)
    {
        _disk = disk;
        _isFull = disk.Space is var (_, usable) && usable < (disk.Exists(Name) ? 1 : 2) * Size;
    }

    public string Root => Path.TrimEndingDirectorySeparator(_disk.Root);

    /// <summary>Whether the folder takes no records from clients or leaders. Only a start can make this true.</summary>
    public bool IsFull => _isFull;

    /// <summary>Whether half of the reserve is used up too, so that the coordinators must not write either.</summary>
    public bool IsExhausted => _isExhausted;

    /// <summary>Completes once the folder has room, and its reserve.</summary>
    public Task SpaceRecovered => _spaceRecovered.Task;

    public string Trouble => $"the disk of {Root} is full, so its partitions take no records. Delete a topic, lower "
        + "its retention, or free other space. They then resume by themselves";

    /// <summary>Zero until the folder exists, which at the first start is only after the constructor.</summary>
    private long Size => _disk.Space is var (total, _) ? Math.Min(MaxBytes, total / SmallDiskDivisor) : 0;

    /// <summary>Frees the reserve of a full disk, unless a running broker has the folder.</summary>
    public void GiveUpIfFull()
    {
        if (IsFull && _disk.Exists(Name) && !LogDirs.IsInUse(_disk)) _disk.Delete(Name);
    }

    /// <summary>Waits until a full disk has room again, and then takes the reserve.</summary>
    /// <param name="fullFolders">How many reserves were given up. They may all have been on this disk.</param>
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
