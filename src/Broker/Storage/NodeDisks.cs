using Microsoft.Extensions.Logging;
using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Says which of a server's folders are full, and which of several <c>log.dirs</c> can't be written at all.
/// </summary>
/// <remarks>This is decided at the start. A write that fails later may have left anything behind, so only a new start
/// goes on from there, with the recovery that every crash gets.</remarks>
internal sealed class NodeDisks
{
    private const string ProbeFile = ".probe";

    public static readonly NodeDisks Unchecked = new();

    private ImmutableArray<FolderRoom> _rooms = [];

    /// <summary>The log directories without which the broker runs, with the errors that they have given.</summary>
    public ImmutableArray<(string Root, string Why)> Offline { get; private init; } = [];

    /// <summary>What an operator must mend, or null if all folders work.</summary>
    public string? Trouble => Offline.Select(TroubleOf)
        .Concat(_rooms.Where(room => room.IsFull).Select(room => room.Trouble)).FirstOrDefault();

    /// <summary>Checks the folders. Returns the settings without the offline ones, unless no other is left.</summary>
    /// <param name="settings">The settings of a broker or a node.</param>
    /// <param name="folders">Returns the folder at a path, without creating it.</param>
    [Rule("LIMIT-DISK-12")]
    public static (NodeDisks Disks, BrokerSettings Settings) Check(BrokerSettings settings, Func<string, IDisk> folders)
    {
        var logDirs = settings.Node is { IsBroker: false } ? [] : settings.LogDirs;
        var metadata = settings.Node is { IsController: true } node ? folders(node.MetadataDir) : null;
        var (rooms, offline) = (new List<FolderRoom>(), new List<(string Root, string Why)>());
        foreach (var disk in logDirs.Select(folders).Append(metadata).OfType<IDisk>().DistinctBy(NameOf))
        {
            try
            {
                var room = new FolderRoom(disk);
                room.Check();
                if (logDirs.Length > 1) Probe(disk);
                rooms.Add(room);
            }
            catch (IOException e)
            {
                offline.Add((NameOf(disk), e.Message));
            }
        }
        var usable = logDirs.RemoveAll(path => offline.Exists(one => one.Root == NameOf(folders(path))));
        // The start then fails with the error of the first folder that it needs.
        if (usable.IsEmpty || (metadata is not null && offline.Exists(one => one.Root == NameOf(metadata))))
            return (new() { _rooms = [.. rooms] }, settings);
        return (new() { _rooms = [.. rooms], Offline = [.. offline] },
            settings with { LogDir = usable[0], OtherLogDirs = usable[1..] });
    }

    /// <summary>Returns whether a folder is full or offline here that works there.</summary>
    public bool IsWorseThan(NodeDisks earlier) =>
        Offline.Any(one => earlier.RoomOf(one.Root) is not null)
        || _rooms.Any(room => room.IsFull && earlier.RoomOf(room.Root) is { IsFull: false });

    public FolderRoom? RoomOf(string root) => _rooms.FirstOrDefault(room =>
        Path.TrimEndingDirectorySeparator(room.Root) == Path.TrimEndingDirectorySeparator(root));

    /// <summary>Logs what is wrong, and sees to the reserves. Call it once the folders are accepted and locked.
    /// </summary>
    public Task RunAsync(IClock clock, ILogger log, CancellationToken closing)
    {
        foreach (var folder in Offline) log.LogError("{Trouble}", TroubleOf(folder));
        return Task.WhenAll([.. _rooms.Select(room => room.RunAsync(clock, log, closing))]);
    }

    private static string NameOf(IDisk disk) => Path.TrimEndingDirectorySeparator(disk.Root);

    private static string TroubleOf((string Root, string Why) folder) =>
        $"the log folder {folder.Root} is offline, so this broker runs without its partitions: {folder.Why}";

    private static void Probe(IDisk disk)
    {
        disk.CreateFolder("");
        using (var file = disk.Open(ProbeFile, create: true))
        {
            file.Write(0, "?"u8);
            file.Flush();
        }
        disk.Delete(ProbeFile);
    }
}
