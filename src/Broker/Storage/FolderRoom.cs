using Microsoft.Extensions.Logging;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Keeps some space of a folder's disk in reserve, with which a server can start once that disk is full. Any
/// thread may read the properties.</summary>
/// <remarks>The reserve is an empty file to which the file system has allotted blocks, so a backup doesn't grow by it.
/// </remarks>
[Rule("LIMIT-DISK-11")]
internal sealed class FolderRoom(IDisk disk)
{
    private const string Name = ".reserve";
    private const int MaxReserveBytes = 16 << 20, SharesOfSmallDisk = 8, CheckMs = 500;

    private readonly TaskCompletionSource _regained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isFull, _isExhausted;

    public string Root => disk.Root;

    /// <summary>Whether the folder takes no records from clients or leaders. Only a start can make this true.</summary>
    public bool IsFull => _isFull;

    /// <summary>Whether half of the reserve is used up too, so that the coordinators must not write either.</summary>
    public bool IsExhausted => _isExhausted;

    /// <summary>Completes once the folder has room, and its reserve.</summary>
    public Task Regained => _regained.Task;

    public string Trouble => $"the disk of {Root} is full, so its partitions take no records. Delete a topic, lower "
        + "its retention, or free other space. They then resume by themselves";

    /// <summary>Finds out whether the disk is full, and if so gives up the reserve.</summary>
    public void Check()
    {
        if (disk.Space is not var (total, usable) || usable >= 2 * ReserveOf(total)) return;
        if (usable >= ReserveOf(total) && disk.Exists(Name)) return;
        disk.Delete(Name);
        _isFull = true;
    }

    /// <summary>Waits until the disk has room for the reserve and as much again, and then takes the reserve.</summary>
    public async Task RunAsync(IClock clock, ILogger log, CancellationToken closing)
    {
        if (IsFull) log.LogError("{Trouble}", Trouble);
        while (IsFull && disk.Space is var (total, usable) && usable < 2 * ReserveOf(total))
        {
            _isExhausted = usable < ReserveOf(total) / 2;
            if (!await clock.TryDelay(CheckMs, closing).ConfigureAwait(false)) return;
        }
        if (disk.Space is var (size, _))
        {
            using var reserve = disk.Open(Name, create: true);
            reserve.Reserve(0, ReserveOf(size));
        }
        if (IsFull) log.LogInformation("the disk of {Folder} has room again", Root);
        (_isFull, _isExhausted) = (false, false);
        _regained.SetResult();
    }

    private static long ReserveOf(long totalBytes) => Math.Min(MaxReserveBytes, totalBytes / SharesOfSmallDisk);
}
