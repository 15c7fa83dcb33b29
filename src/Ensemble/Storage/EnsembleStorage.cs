using Microsoft.Extensions.Logging;
using Reference.Ensemble.Origins;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Wire.Peers;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>Stores a ZooKeeper server's transaction log, epochs and snapshots on disk. Writes become durable in the
/// order in which they were submitted. If several log records are queued for writing, a single fsync covers all of
/// them.</summary>
public sealed class EnsembleStorage : IDisposable
{
    /// <summary>A snapshot is synced in steps of this size, because a sync of the log has to wait for it.</summary>
    private const int SnapshotStepBytes = 4 << 20;

    private readonly IDisk _disk;
    private readonly IClock _clock;
    private readonly ILogger _logger;
    private readonly SnapshotRetention _retention;
    private readonly Action<int> _persisted;
    private readonly MessageQueue<object?> _inbox = new(int.MaxValue);
    private LogFile _log;
    private Zxid _last;
    private int _acceptedEpoch;
    private bool _hasVote;
    private volatile bool _hasFounders;
    private long _logSize;
    private volatile string[] _lostFiles;

    /// <param name="disk">The data folder of the server.</param>
    /// <param name="recovered">The state that recovery found in this folder.</param>
    /// <param name="retain">The number of snapshots to keep.</param>
    /// <param name="persisted">Called with the number of writes that have become durable since the last call.</param>
    /// <param name="logger">Logs which old files are deleted.</param>
    public EnsembleStorage(IDisk disk, Recovered recovered, int retain, Action<int> persisted, IClock clock,
        ILogger logger)
    {
        _clock = clock;
        (_disk, _log, _persisted, _logger) = (disk, recovered.Log, persisted, logger);
        _retention = new(disk, retain, logger);
        (_last, _acceptedEpoch, _hasVote) =
            (recovered.Durable.History.Last, recovered.Durable.AcceptedEpoch, recovered.Durable.HasVote);
        _hasFounders = recovered.Durable.Founders is not null;
        _lostFiles = [.. LostTransactionsFile.AllIn(disk)];
        if (LostTransactions is { } lost) logger.LogWarning("{Lost}", lost);
        PublishSize();
    }

    /// <summary>The total size of the records in the current log file, in bytes. Any thread can read this
    /// property.</summary>
    public long LogSize => Volatile.Read(ref _logSize);

    /// <summary>How long the disk needs to store each batch of transactions.</summary>
    public Durations Syncs { get; } = new();

    /// <summary>Whether the folder has a <see cref="FoundersFile"/>.</summary>
    internal bool HasFounders => _hasFounders;

    /// <summary>Describes a <see cref="LostTransactionsFile"/> that is still in the folder, or is null. Any thread can
    /// read this property.</summary>
    internal string? LostTransactions =>
        _lostFiles.FirstOrDefault(_disk.Exists) is { } name ? LostTransactionsFile.Describe(_disk, name) : null;

    /// <summary>Queues a write. The next call to <see cref="Start"/> begins the write.</summary>
    public void Add(Write write) => _inbox.Add(write);

    /// <summary>Queues the ensemble's id like a write, which <see cref="IdStored"/> reports.</summary>
    internal void Add(EnsembleId id) => _inbox.Add(id);

    /// <summary>Queues a <see cref="LostTransactionsFile"/>, which is on disk before any later write begins.</summary>
    internal void SetAside(ImmutableArray<Entry> lost) => _inbox.Add(lost);

    /// <summary>Queues a change to a file that nobody waits for.</summary>
    internal void AddUnsyncedChange(Action<IDisk> change) => _inbox.Add(change);

    internal Action<EnsembleId> IdStored { get; init; } = _ => { };

    /// <summary>Whether to skip or delete snapshots when the disk is nearly full. A controller must keep running then,
    /// because it is needed to delete a topic.</summary>
    internal bool KeepsHeadroom { get; init; }

    /// <summary>Starts the queued writes. If earlier writes are still in progress, the queued writes begin after
    /// them.</summary>
    public void Start() => _inbox.Wake();

    /// <summary>Writes queued changes to disk until the storage is closed. Throws at the first disk error, because a
    /// failed sync leaves the disk's contents unknown.</summary>
    public async Task RunAsync()
    {
        while (await _inbox.DrainAsync().ConfigureAwait(false) is { } batch)
        {
            // Even a write to the page cache can stall, so move to the flush thread. The flush needs that switch
            // anyway.
            var logs = WatchedDisk.Beneath(SplitDisk.OfLog(_disk));
            if (logs is FileDisk files) await files.OnOwnThread(StorageNames.Folder);
            else if (logs.SimulatesStalls && LoopScope.IsInsideAny) await Task.Yield();
            for (var i = 0; i < batch.Count;)
            {
                var records = AddRecords(batch, i);
                if (records > 0)
                {
                    var startUs = _clock.NowUs;
                    await _log.SyncAsync().ConfigureAwait(false);
                    Syncs.Record(startUs, _clock.NowUs);
                    PublishSize();
                    _persisted(records);
                    _log.SaveEnd();
                }
                else if (batch[i] is EnsembleId id)
                {
                    await EnsembleIdFile.WriteAsync(_disk, id).ConfigureAwait(false);
                    IdStored(id);
                }
                else if (batch[i] is Action<IDisk> hint) hint(_disk);
                else if (batch[i] is ImmutableArray<Entry> lost) await SetAsideAsync(lost).ConfigureAwait(false);
                else if (batch[i] is Write write)
                {
                    if (LacksRoomFor(write is InstallSnapshot copy ? SplitSnapshot.LengthOf(copy.Content.Bytes) : 0))
                    {
                        if (LoopScope.IsInsideAny) await Task.Yield();
                        _retention.KeepOnlyNewest();
                    }
                    if (write is AdoptFounders adopted) SaveFounders(adopted.Founders);
                    else await PersistAsync(write).ConfigureAwait(false);
                    PublishSize();
                    _persisted(1);
                }
                else
                {
                    Roll();
                    PublishSize();
                }
                i += Math.Max(records, 1);
            }
        }

        _log.Add(LogRecordKind.Seal, _last, []);
        await _log.SyncAsync().ConfigureAwait(false);
        _log.SaveEnd();
    }

    /// <summary>Writes a snapshot of the server's state to disk, while other writes continue. Afterwards, the storage
    /// deletes old log files and snapshots, and begins a new log file.</summary>
    /// <returns>The length of the snapshot in bytes.</returns>
    public async Task<long> TakeSnapshotAsync(Zxid zxid, IEnumerable<ReadOnlyMemory<byte>> parts) =>
        await TakeSnapshotAsync(zxid, parts, null).ConfigureAwait(false) ?? 0;

    /// <returns>The length of the snapshot in bytes, or null if it was skipped for lack of room.</returns>
    [Rule("LIMIT-DISK-13")]
    internal async Task<long?> TakeSnapshotAsync(
        Zxid zxid, IEnumerable<ReadOnlyMemory<byte>> parts, MemberConfig? members)
    {
        await Task.Yield();     // off the event loop, which must not wait for the disk
        LoopBudget.AssertOutside("write", SnapshotFile.NameOf(zxid));
        long bytes = 0, synced = 0;
        using (var file = SnapshotFile.Begin(_disk, zxid, members))
        {
            foreach (var part in parts)
            {
                if (LacksRoomFor(part.Length))
                {
                    file.Discard();
                    return null;
                }
                file.Write(part.Span);
                bytes += part.Length;
                if (bytes - synced >= SnapshotStepBytes)
                {
                    await file.FlushAsync().ConfigureAwait(false);
                    synced = bytes;
                }
                await Task.Yield();
            }
            await file.CompleteAsync().ConfigureAwait(false);
            await Task.Yield();     // off the thread that syncs the log: deleting a large file takes long
            file.Publish();
        }
        _retention.Purge();
        _inbox.Post(null);
        return bytes;
    }

    /// <summary>Closes the storage for new writes. <see cref="RunAsync"/> ends when the queued writes are
    /// done.</summary>
    public void Close() => _inbox.Close();

    /// <inheritdoc/>
    public void Dispose() => _log.Dispose();

    private bool LacksRoomFor(long bytes) => KeepsHeadroom && _retention.LacksRoomFor(bytes);

    private void PublishSize() => Volatile.Write(ref _logSize, _log.Size);

    private int AddRecords(List<object?> batch, int from)
    {
        var i = from;
        for (; i < batch.Count; i++)
        {
            switch (batch[i])
            {
                case Append { Txn: { Members: { } members } txn } w:
                    SaveFounders(members.Founders);
                    _log.Add(LogRecordKind.AppendMembers, _last = w.Zxid,
                        MemberConfigCodec.Pack(members, txn.Bytes.Span));
                    break;
                case Append w: _log.Add(LogRecordKind.Append, _last = w.Zxid, w.Txn.Bytes.Span); break;
                case Truncate w: _log.Add(LogRecordKind.Truncate, _last = w.Zxid, []); break;
                default: return i - from;
            }
        }
        return i - from;
    }

    private Task PersistAsync(Write write) => write switch
    {
        AcceptEpoch w => EpochFile.WriteAsync(_disk, StorageNames.AcceptedEpoch, _acceptedEpoch = w.Epoch, _hasVote),
        GainVote => GainVoteAsync(),
        EnterEpoch w => EnterEpochAsync(w.Epoch),
        InstallSnapshot w => InstallAsync(w),
        Append or Truncate or AdoptFounders => throw new InvalidOperationException($"{write} is saved elsewhere"),
    };

    /// <summary>Gives this server the right to vote in elections, and saves this right on disk. If the disk has no file
    /// for the current epoch yet, this method creates that file first.</summary>
    private async Task GainVoteAsync()
    {
        if (!_disk.Exists(StorageNames.CurrentEpoch))
            await EpochFile.WriteAsync(_disk, StorageNames.CurrentEpoch, 0).ConfigureAwait(false);
        _hasVote = true;
        await EpochFile.WriteAsync(_disk, StorageNames.AcceptedEpoch, _acceptedEpoch).ConfigureAwait(false);
        _logger.LogInformation("this server now has a vote");
    }

    private async Task EnterEpochAsync(int epoch)
    {
        await EpochFile.WriteAsync(_disk, StorageNames.CurrentEpoch, epoch).ConfigureAwait(false);
        if (!RestoredMarkerFile.Exists(_disk)) return;
        // So far, only the marker may have said that this server has no vote.
        await EpochFile.WriteAsync(_disk, StorageNames.AcceptedEpoch, _acceptedEpoch, _hasVote).ConfigureAwait(false);
        RestoredMarkerFile.Delete(_disk);
    }

    /// <summary>Replaces this server's data with a snapshot from a peer. The snapshot takes effect only when its
    /// temporary file is renamed. If the server crashes before the rename, the old data stays valid.</summary>
    private async Task InstallAsync(InstallSnapshot write)
    {
        if (LoopScope.IsInsideAny) await Task.Yield();      // Only a FileDisk has a thread of its own.
        LoopBudget.AssertOutside("write", SnapshotFile.NameOf(write.Zxid));
        if (write.Content.Members is { } members) SaveFounders(members.Founders);
        using var file = SnapshotFile.BeginInstall(_disk, write.Zxid, write.Content.Members);
        foreach (var part in SplitSnapshot.PartsOf(write.Content.Bytes)) file.Write(part.Span);
        await file.CompleteAsync().ConfigureAwait(false);
        _log.Add(LogRecordKind.InstallSnapshot, _last = write.Zxid, []);
        await _log.SyncAsync().ConfigureAwait(false);
        file.Publish();
        _log.SyncEnd();     // From here on, recovery notices if the record or its snapshot is gone.
    }

    private async Task SetAsideAsync(ImmutableArray<Entry> lost)
    {
        if (LoopScope.IsInsideAny) await Task.Yield();
        await LostTransactionsFile.WriteAsync(_disk, lost).ConfigureAwait(false);
        var name = LostTransactionsFile.NameOf(lost[0].Zxid);
        _lostFiles = [.. _lostFiles, name];
        _logger.LogError("{Lost}", LostTransactionsFile.Describe(_disk, name));
    }

    private void SaveFounders(ImmutableSortedSet<NodeId> founders)
    {
        if (!_hasFounders) FoundersFile.Write(_disk, founders);
        _hasFounders = true;
    }

    private void Roll()
    {
        var next = new Zxid(_last.Value + 1);
        if (_disk.Exists(LogFile.NameOf(next))) return;
        var old = _log;
        _log = LogFile.Create(_disk, old.Sequence + 1, next);
        old.Dispose();
    }
}
