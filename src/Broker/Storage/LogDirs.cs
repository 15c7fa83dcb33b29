using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>The directories of <c>log.dirs</c> before their logs are open: their locks, their owner, and whether they
/// are the same as at the last start.</summary>
internal sealed class LogDirs : IDisposable
{
    private const string LockFile = ".lock";

    private readonly IDisk[] _disks;
    private readonly FileDisk[] _opened;
    private readonly List<IDisposable> _locks = [];

    /// <param name="first">The first directory.</param>
    /// <param name="others">The other directories, or null to open those that the settings name.</param>
    /// <param name="limits">Limits the descriptors of all directories together.</param>
    public LogDirs(IDisk first, BrokerSettings settings, IReadOnlyList<IDisk>? others, StorageLimits? limits = null)
    {
        if (settings.CheckInvariants) LoopRule.IsOn = true;
        _opened = others is null ? [.. settings.LogDirs.Skip(1).Select(path => new FileDisk(path))] : [];
        Watched = [.. (others ?? _opened).Prepend(first).Select(disk => new WatchedDisk(disk))];
        Pools = [.. Watched.Select(_ => limits?.PoolFor(first, Watched.Count)).OfType<FilePool>()];
        _disks = Pools is [] ? [.. Watched] : [.. Pools.Zip(Watched, (pool, disk) => pool.Over(disk))];
    }

    public FolderStates States { get; init; } = FolderStates.Unchecked;

    public IReadOnlyList<WatchedDisk> Watched { get; }

    public IReadOnlyList<FilePool> Pools { get; }

    /// <summary>The paths of all directories, for messages.</summary>
    public string Roots => string.Join(',', _disks.Select(disk => disk.Root));

    /// <summary>The name by which the broker recognizes its own registration. It outlives the loss of a directory,
    /// unless that was the only one.</summary>
    public string RegistrationName => field ??=
        Stored.Select(set => set?.Registration).Concat(_disks.Select(disk => MetaProperties.Read(disk)?.Directory))
            .FirstOrDefault(name => name is not null) ?? NewId();

    /// <summary>The partitions that have a folder or a note.</summary>
    public IReadOnlyList<PartitionId> Partitions =>
    [
        .. Surveys.SelectMany(survey =>
            survey.Partitions.Union(survey.Futures.Select(future => future.Partition)).Union(survey.Notes.Keys)),
    ];

    /// <summary>Whether the ledgers may have forgotten partitions, so that the broker must ask ZooKeeper for its
    /// replicas.</summary>
    [Rule("LOG-DIR-2")]
    public bool NeedsAssignment => Surveys.Any(survey => !survey.HasLedger)
        || Stored.Any(set => set is not null && set.Members.Except(Ids).Any());

    /// <summary>Whether a directory's file system ignores case. The directories must be locked.</summary>
    public bool IgnoresCase => _disks.Any(IgnoresCaseOn);

    /// <inheritdoc cref="IgnoresCase"/>
    public static bool IgnoresCaseOn(IDisk disk) => disk.Exists(LockFile.ToUpperInvariant());

    /// <exception cref="UserError">A directory holds something that the broker must not open.</exception>
    public IReadOnlyList<FolderSurvey> Surveys => field ??= SurveyAll();

    private FolderSet?[] Stored => field ??= [.. _disks.Select(FolderSet.Read)];

    /// <summary>The id of each directory. A new directory gets a new id, and so does a copy of an earlier one.
    /// </summary>
    private string[] Ids => field ??=
    [
        .. Stored.Select((set, at) =>
            set is null || Stored[..at].Any(other => other?.Own == set.Own) ? NewId() : set.Own),
    ];

    /// <summary>Locks all directories that this object hasn't locked yet.</summary>
    /// <exception cref="UserError">A directory is in use.</exception>
    public void Lock()
    {
        foreach (var disk in _disks[_locks.Count..])
        {
            disk.CreateFolder("");
            _locks.Add(disk.TryLock(LockFile) ?? throw InUse(disk));
        }
    }

    /// <summary>Returns whether a running broker has a directory. This works on a full disk too.</summary>
    public static bool IsInUse(IDisk disk)
    {
        try
        {
            if (!disk.Exists(LockFile)) return false;
            using var held = disk.TryLock(LockFile);
            return held is null;
        }
        catch (DiskException e) when (e.IsFull)
        {
            return false;       // The lock was free, and only the process id didn't fit into its file.
        }
    }

    /// <summary>Returns the broker and the cluster to which the directories belong, or null if all are new.</summary>
    /// <exception cref="UserError">The directories belong to different brokers or clusters.</exception>
    public MetaProperties? ReadMeta()
    {
        (IDisk Disk, MetaProperties Meta)? known = null;
        foreach (var disk in _disks)
        {
            if (MetaProperties.Read(disk) is not { } meta) continue;
            if (known is var (first, owner) && Differ(owner, meta))
                throw new UserError($"{first.Root} belongs to broker {owner.BrokerId} of cluster {owner.ClusterId}, "
                    + $"but {disk.Root} to broker {meta.BrokerId} of cluster {meta.ClusterId}, by their "
                    + $"{MetaProperties.Name}. Remove the other broker's folder from log.dirs");
            if (known?.Meta.ClusterId is null) known = (disk, meta);
        }
        return known?.Meta;

        static bool Differ(MetaProperties a, MetaProperties b) => a.BrokerId != b.BrokerId
            || (a.ClusterId is not null && b.ClusterId is not null && a.ClusterId != b.ClusterId);
    }

    /// <exception cref="UserError">A directory belongs to another broker.</exception>
    public void CheckOwner(int brokerId)
    {
        foreach (var disk in _disks)
            if (MetaProperties.Read(disk) is { } meta) (meta with { BrokerId = brokerId }).CheckAndWrite(disk);
    }

    /// <summary>Writes <c>meta.properties</c> in each directory that belongs to no cluster yet.</summary>
    public void Join(int brokerId, string cluster)
    {
        var name = RegistrationName;        // It must not come from a file that this loop writes.
        foreach (var disk in _disks)
        {
            var stored = MetaProperties.Read(disk);
            if (stored?.ClusterId == cluster) continue;
            var directory = stored?.Directory ?? (_disks.Length == 1 ? name : NewId());
            new MetaProperties(brokerId, cluster, directory).CheckAndWrite(disk);
        }
    }

    /// <summary>Notes in each directory which others are in use. The ledgers must already hold what was lost with a
    /// missing directory, because the next start won't miss it. An offline one stays listed, so that its logs are
    /// trusted when it returns.</summary>
    [Rule("LOG-DIR-2")]
    public void Remember()
    {
        if (ReadMeta() is { ClusterId: { } cluster } meta) Join(meta.BrokerId, cluster);
        if (Stored is [null]) return;
        var absent = States.Offline.IsEmpty ? [] : Stored.SelectMany(set => set?.Members ?? []);
        var all = string.Join(',', Ids.Union(absent).Order(StringComparer.Ordinal));
        // New directories come last. Otherwise, after a crash, the others would seem to have forgotten them.
        foreach (var at in Enumerable.Range(0, _disks.Length).OrderBy(at => Stored[at]?.Own != Ids[at]))
            if (new FolderSet(Ids[at], all, RegistrationName) is var set && set != Stored[at]) set.Write(_disks[at]);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var held in _locks) held.Dispose();
        foreach (var disk in _opened) disk.Dispose();
    }

    private List<FolderSurvey> SurveyAll()
    {
        var (surveys, faults) = (new List<FolderSurvey>(), new StartFaults());
        foreach (var (disk, own) in _disks.Zip(Stored))
            faults.Try(() => surveys.Add(new(disk)
            {
                HasBeenAway = Stored.Any(other => own?.IsForgottenBy(other) == true),
            }));
        faults.ThrowIfAny();
        return surveys;
    }

    private UserError InUse(IDisk disk)
    {
        var process = disk.LockedBy(LockFile);
        if (process == Environment.ProcessId && _locks.Count > 0)
            return new($"{disk.Root} is in use by this process: does log.dirs name one folder twice, through a link?");
        return new($"{disk.Root} is in use by {(process is null ? "another process" : $"process {process}")}. "
            + "Stop that process, or choose another log.dirs");
    }

    /// <summary>Returns a random id in Kafka's format: 16 random bytes, written as 22 characters of URL-safe
    /// base64.</summary>
    public static string NewId() => System.Buffers.Text.Base64Url.EncodeToString(SecureRandom.Bytes(16));
}
