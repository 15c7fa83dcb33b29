using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>The sizes at which a broker begins to save descriptors and flushes. Checks lower them, to get there with a
/// few partitions.</summary>
internal sealed record StorageLimits
{
    /// <summary>The most files that all logs together keep open. By default, that is half of the process's
    /// descriptors without the reserve.</summary>
    public int? OpenFiles { get; init; }

    /// <summary>A directory with more logs than this uses its <see cref="LogJournal"/>.</summary>
    public int LogsWithoutJournal { get; init; } = 256;

    /// <summary>Returns the pool for one of some directories, or null if the disk uses no descriptors. They can't
    /// share one, because a pool holds its lock while it opens or flushes a file.</summary>
    [Rule("LIMIT-FILES-1")]
    public FilePool? PoolFor(IDisk disk, int dirs) =>
        OpenFiles is { } files ? new(files / dirs)
        : disk is FileDisk && Descriptors.Limit is { } limit ? new((limit - Descriptors.ReserveOf(limit)) / 2 / dirs)
        : null;
}
