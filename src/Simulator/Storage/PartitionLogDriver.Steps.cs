using Reference.Broker.Storage;
using Reference.Deterministic.Scheduling;
using Reference.Replication.Replicas;

namespace Reference.Deterministic.Storage;

/// <summary>Calls the log as the event loop of a broker's partitions does. Flushes, compactions and checkpoints go on
/// in the background meanwhile.</summary>
internal sealed partial class PartitionLogDriver
{
    private const int MaxFetched = 8, NewEpochOneIn = 8, MaxStepMs = 10;

    private static readonly Replica Rules = new(new(1), long.MaxValue, ProducerRules.Standard);

    private readonly Action[] _steps;
    private (PartitionLog Log, Task Done, FlushPoint Point)? _flush;
    private Task<CompactionResult?>? _compaction;
    private Task _checkpoints = Task.CompletedTask;
    private FutureLog? _future;
    private long _highWatermark;
    private int _epoch;

    /// <summary>Each run has its own mix, so that rare steps meet often in some. A mix favours compaction, or flushes,
    /// or takes each step's weight from any column.</summary>
    private Action[] ChooseSteps()
    {
        (Action Step, int[] Weights)[] all =
        [
            (() => Append(1, isFetched: false), [8, 8, 16, 4]),
            (() => Append(_random.Next(1, MaxFetched), isFetched: true), [2, 1, 0, 8]),
            (Commit, [8, 1, 4, 8]), (Flush, [12, 16, 2, 8]), (Compact, [16, 0, 8, 8]), (Judge, [0, 0, 1, 1]),
            (Checkpoint, [1, 1, 0, 4]), (Truncate, [0, 0, 1, 3]), (DeleteRecords, [3, 0, 1, 1]), (Retain, [0, 0, 0, 1]),
            (Move, [0, 0, 0, 4]), (Roll, [6, 4, 0, 1]), (FallBehind, [0, 0, 0, 1]),
        ];
        var mix = _random.Next(6);
        return [.. all.SelectMany(one => Enumerable.Repeat(one.Step, one.Weights[mix < 2 ? mix : _random.Next(4)]))];
    }

    private void Step()
    {
        _run.Clock.Jump(_random.Next(2) * _random.Next(MaxStepMs));
        _random.Any(_steps)();
        _log.UpdateLedger();
        _log.NoteHighWatermark(_highWatermark);
        _model.Acknowledged = _model.End;
    }

    private void Append(int count, bool isFetched)
    {
        if (_run.OneIn(NewEpochOneIn)) _epoch++;
        if (_log.Epochs.Last != _epoch) _log.StoreEpoch(_epoch, _log.EndOffset);
        List<byte> bytes = [];
        for (; count > 0; count--)
        {
            var batch = _traffic.Next(_model.End, _epoch, isFetched);
            _run.Reach(batch.Header.IsMarker ? "marker" : "append", $"{batch.BaseOffset} to {batch.Header.LastOffset}"
                + (batch.Header.ProducerId < 0 ? "" : $", {batch.Header}")
                + string.Concat(batch.Records.Where(record => record.Key is not null)
                    .Select(record => $", {record.Key}{(record.Value is null ? " deleted" : "")}")));
            _model.Append(batch);
            bytes.AddRange(BatchGenerator.BytesOf(batch));
        }
        _log.Append([.. bytes]);
    }

    private void Commit()
    {
        _highWatermark = _run.OneIn(2) ? _model.End : BoundaryFrom(_highWatermark);
        _run.Reach("commit", $"up to {_highWatermark}");
    }

    /// <summary>Ends the flush if it is done, or begins one if none runs.</summary>
    private void Flush()
    {
        if (_flush is not var (log, done, point))
        {
            _run.Note($"a flush begins up to {_log.EndOffset}");
            var begun = _log.BeginFlush();
            _flush = (_log, begun.Done, begun.Point);
        }
        else if (done.IsCompleted)
        {
            _flush = null;
            done.GetAwaiter().GetResult();
            if (log != _log || !log.MarkFlushed(point)) return;
            _model.Flushed = Math.Max(_model.Flushed, point.Offset);
            _run.Reach("flushed", $"up to {point.Offset}");
        }
    }

    /// <summary>Waits until all is flushed, as a broker does before it answers.</summary>
    private async Task FlushAllAsync()
    {
        while (_flush is not null || _model.Flushed < _model.End)
        {
            if (_flush is { Done: var done }) await done;
            Flush();
        }
        _log.UpdateLedger();
    }

    private void Compact()
    {
        if (_compaction is { IsCompleted: true } done)
        {
            _compaction = null;
            if (done.GetAwaiter().GetResult() is not { } result) return;
            if (_run.OneIn(3)) DeleteRecords();
            _run.Reach("compacted", $"up to {result.UpTo}");
            if (result.IsUnfinished) _run.Reach("full key buffer");
            _log.Replace(result, _run.Clock.WallMs);
            _future?.NoteTruncation(0);
            Judge();        // before new records hide what it has done to a key
        }
        if (_compaction is null && _future is null)
        {
            var stable = Math.Min(_highWatermark, _log.Transactions.FirstUnstable(_highWatermark));
            _compaction = _log.BeginCompaction(Math.Max(stable, _log.StartOffset), _run.Clock.WallMs, Rules,
                bufferBytes: _random.Any(0, 100, 10_000, 10_000));
            if (_compaction is null) return;
            _run.Note("a compaction begins");
            _model.BeginCompaction(_highWatermark, _run.Clock.WallMs, _settings.Compaction.TombstonesKeptMs);
        }
    }

    private void Checkpoint()
    {
        if (_checkpoints.IsCompleted) _checkpoints.GetAwaiter().GetResult();
        _run.Reach("checkpoint");
        _folders.NoteHighWatermark(Id, _highWatermark);
        foreach (var folder in _folders.All)
            _checkpoints = _run.OneIn(2) ? folder.CheckpointHighWatermarksAsync() : folder.CheckpointLogsAsync();
    }

    /// <summary>After an unclean election, even committed records go.</summary>
    private void Truncate()
    {
        var offset = BoundaryFrom(_run.OneIn(4) ? _model.Start : _highWatermark);
        _run.Reach("truncate", $"to {offset}");
        Shrink(offset == _model.Start ? 0 : offset, offset, _log.TruncateTo);
        _model.TruncateTo(offset);
        _future?.NoteTruncation(offset);
        _highWatermark = Math.Min(_highWatermark, offset);
    }

    private void FallBehind() => RestartAt(_model.End + 1 + _random.Next(_traffic.MaxGap));

    private void RestartAt(long offset)
    {
        _run.Reach("empty", $"the log, and go on at {offset}");
        _model.Start = Math.Max(_model.Start, offset);
        Shrink(0, offset, _log.RestartAt);
        _model.TruncateTo(0);
        _model.TruncateTo(offset);
        _future?.NoteTruncation(0);
        (_model.Start, _highWatermark, _log.IsIncomplete) = (offset, offset, false);
        _log.UpdateLedger();
    }

    private void Shrink(long keptBelow, long offset, Action<long> cut)
    {
        _epoch++;
        _model.GiveUp(keptBelow);
        _isShrinking = true;
        if (offset < _folders.HighWatermarkOf(Id)) _folders.NoteHighWatermark(Id, offset);
        _folders.PrepareTruncation(Id, offset);
        cut(offset);
        _isShrinking = false;
    }

    private void DeleteRecords()
    {
        var offset = _run.OneIn(4) ? BoundaryFrom(_model.Start) - _random.Next(2) : _log.Shapes[0].EndOffset;
        RaiseStart(Math.Min(_highWatermark, offset));
    }

    private void Retain() => RaiseStart(Retention.StartAfter(_log.Shapes, _log.StartOffset,
        new(Ms: -1, _random.Next(8) * _settings.SegmentBytes), _run.Clock.WallMs, _highWatermark));

    private void RaiseStart(long offset)
    {
        if (offset <= _model.Start) return;
        _run.Reach("delete", $"below {offset}");
        _model.Start = offset;
        _log.DeleteFiles(_log.RaiseStart(offset, keepsFiles: _run.OneIn(2)));
    }

    private void Roll()
    {
        if (_log.RollIfOld(long.MaxValue / 2)) _run.Reach("roll");
    }

    private void Move()
    {
        var home = _folders.HomeOf(Id)!;
        _future ??= _folders.All.First(folder => folder != home).CreateFuture(Id, _settings);
        _run.Note("a move copies");
        while (_future.CopyFrom(_log, _random.Any(1, 1000), _highWatermark) > 0) if (_run.OneIn(8)) return;
        if (!_future.IsLevelWith(_log) || _compaction is not null) return;
        _run.Reach("move", $"to {_future.Target.Name}");
        var target = _future.Target;
        _future.Log.CompleteAsCopyOf(_log);
        target.Prepare(_future, _highWatermark);
        home.DeleteFiles(target.Adopt(_future, home, _highWatermark));
        (_log, _future) = (target.Install(Id, target.Reopen(_future.Log)), null);
        _model.Flushed = _model.End;
    }

    /// <summary>Returns an offset from the given one on that is inside no batch.</summary>
    private long BoundaryFrom(long from) => _random.Any([
        .. _model.Batches.SelectMany(batch => (long[])[batch.BaseOffset, batch.NextOffset])
            .Where(offset => offset >= from),
        _model.End]);
}
