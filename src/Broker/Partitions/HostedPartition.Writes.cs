using System.Runtime.InteropServices;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication.Replicas;
using Reference.Wire.Batches;

namespace Reference.Broker.Partitions;

/// <summary>Carries out the replica's effects that append to its log or cut it.</summary>
public sealed partial class HostedPartition
{
    /// <summary>Saves the log's end offset in the file <c>log-ledger</c>. The broker must call this method before it
    /// acknowledges new records.</summary>
    public void UpdateLedger()
    {
        if (IsDeleted || IsParked) return;
        log.NoteHighWatermark(core.State.HighWatermark);
        SaveLedger();
    }

    private void SaveLedger()
    {
        if (!log.IsAheadOfLedger) return;
        Worker.Run(log, static log =>
        {
            log.UpdateLedger();
            return true;
        });
    }

    /// <summary>Precedes a leader's append, which would otherwise flush the log's files on the event loop. Returns
    /// whether that has begun a job.</summary>
    internal bool PrepareAppend()
    {
        if (log.NotedIn is null || IsParked || State.Lead is null) return false;
        SettleInBackground();
        return true;
    }

    private void RunWriteEpoch(WriteEpoch e)
    {
        log.Epochs.Hold(e.Epoch.Value, e.StartOffset);
        StoreEpochs();
    }

    /// <summary>Sends a fetch once the log's current epoch is on disk.</summary>
    [Rule("REPL-EPOCH-4")]
    private void RunFetch(Fetch e)
    {
        if (State.Log.CurrentEpoch.Value <= log.Epochs.Current) FetcherOf(e.Leader).Fetch(this, e.LeaderEpoch, e.From);
        else
        {
            log.Epochs.HoldCurrent(State.Log.CurrentEpoch.Value);
            StoreEpochs();
            WhenReady((Partition: this, e), static later => later.Partition.RunFetch(later.e));
        }
    }

    private void StoreEpochs()
    {
        if (Worker.Folder.IsCrowded) SettleInBackground();
        else Worker.Run(log.StoreEpochs);
    }

    [Rule("LOG-JOURNAL-2")]
    private void SettleInBackground() => InBackground(
        log =>
        {
            log.StoreOwnFiles();
            return true;
        },
        _ => Worker.Run(log.Settle));

    private void RunAppend(Append e, ReadOnlyMemory<byte> delivered)
    {
        // Nobody else uses the bytes of the request before the response, so this method may change them.
        var bytes = _held.Count > 0 && _held.Remove(e.Token, out var held) ? held.Bytes : delivered;
        var batch = MemoryMarshal.AsMemory(bytes).Span;
        RecordBatch.SetOffsetAndEpoch(batch, e.Batch.BaseOffset, e.Batch.Epoch.Value);
        LastAppendTimeMs = log.Settings.LogAppendTime ? host.Clock.WallMs : -1;
        if (log.Settings.LogAppendTime) RecordBatch.StampAppendTime(batch, LastAppendTimeMs);
        var records = e.Batch.LastOffset - e.Batch.BaseOffset + 1;
        _traffic.BytesIn += batch.Length;
        _traffic.RecordsIn += records;
        // One update at the end of the loop's batch serves many appends, but the responses don't wait if it stalls.
        Append(bytes, records, updatesLedger: Worker.MayStall);
    }

    private void RunAppendFetched(AppendFetched e, in Delivery delivery)
    {
        _traffic.ReplicationBytesIn += delivery.Batches.Length;
        var answer = (FetchAnswered)delivery.Input;
        var gaps = new GapMarks(IsCompacted: answer.FirstGap < answer.Horizon.Offset,
            answer.FirstGap < answer.Lost.Below ? answer.Lost : default);
        // The next fetch acknowledges these records.
        Append(delivery.Batches, e.End - e.From, updatesLedger: true, delivery.AppendedMs, gaps);
    }

    [Rule("LOG-LEDGER-1")]
    private void Append(ReadOnlyMemory<byte> batches, long records, bool updatesLedger, long appendedMs = -1,
        GapMarks gaps = default)
    {
        LoopBudget.Renew();
        Worker.Run((log, batches, updatesLedger, appendedMs, gaps), static append =>
        {
            append.log.Mark(append.gaps);
            append.log.Append(append.batches.Span);
            append.log.Backdate(append.appendedMs);
            if (append.updatesLedger) append.log.UpdateLedger();
            return true;
        });
        WhenReady((Partition: this, records), static done => done.Partition.OnAppended(done.records));
    }

    private void OnAppended(long records)
    {
        host.MarkChanged(this);
        _unflushed += records;
        if (_unflushed >= log.Settings.FlushMessages || log.SegmentCount > _segments) RequestFlush();
        _segments = log.SegmentCount;
        SetFlushDeadline();
    }

    private void RunSetAside(SetAside e)
    {
        var aside = Worker.Folder.SetAside;
        InBackground(log => aside.Add(id, log, e), files =>
        {
            if (files.Count > 0)
                host.LogError($"{id}: the leader lacks committed records from offset {e.From} on, so this replica "
                    + $"cuts them. They stay in {string.Join(", ", files)}, which dump-log reads");
        });
    }

    private void RunTruncate(Truncate e)
    {
        var before = log.EndOffset;
        if (e.End < before) Cut(e.End, log => log.TruncateTo(e.End));
        else Worker.Run(() =>
        {
            Worker.Folder.PrepareTruncation(id, e.End);
            log.TruncateTo(e.End);      // Only leader epochs without records go.
        });
        WhenReady(() => OnTruncated(e, before));
    }

    private void OnTruncated(Truncate e, long before)
    {
        Future?.NoteTruncation(e.End);
        host.MarkChanged(this);
        if (log.EndOffset != e.End)
            throw new InvalidOperationException(
                $"{id}: can't truncate the log to offset {e.End}, because this offset is inside a batch. "
                + $"The log now ends at offset {log.EndOffset}");
        if (before > e.End)
            host.LogInfo($"{id}: removed the last {before - e.End} records to match the leader's log. "
                + $"This log now ends at offset {e.End}");
    }

    private void RunTruncateFully(TruncateFully e)
    {
        if (e.Start < log.EndOffset && log.StartOffset < log.EndOffset)
            host.LogInfo($"{id}: this log ends at offset {log.EndOffset}, but may lack something before that. The "
                + $"replica deletes it, and copies the leader's from offset {e.Start}");
        Future?.NoteTruncation(0);
        Cut(e.Start, log => log.RestartAt(e.Start));
    }

    /// <summary>Lowers the directory's checkpoints to a log's new end, and then cuts the log in the background.
    /// </summary>
    private void Cut(long end, Action<PartitionLog> cut) => OnDisk(
        log =>
        {
            Worker.Folder.PrepareTruncation(id, end);
            log.Settle();
            return log.OutlineAfterCut(end);
        },
        outline => InBackground(
            log =>
            {
                cut(log);
                return true;
            },
            _ => host.Checkpoints.RequestForLogs(), outline));
}
