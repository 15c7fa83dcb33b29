using Reference.Ensemble.Storage;
using Reference.Zab;

namespace Reference.Ensemble.Broadcasting;

/// <summary>This part of the event loop remembers across restarts what is committed, so that the server notices if a
/// leader lacks some of it.</summary>
internal sealed partial class BroadcastLoop
{
    /// <summary>A note splits the writes around it into two flushes, so a busy server takes few.</summary>
    private const int NoteIntervalMs = 100;

    private Zxid _noted;
    private long _nextNoteMs;

    /// <summary>Is set before the loop runs. Afterwards, only the storage may use it.</summary>
    public CommitNote CommitNote { get; set; } = null!;

    /// <summary>A read-only server shows the noted transactions after a restart, so it notes them promptly.</summary>
    private bool IsNoteDue =>
        _clock.NowMs >= _nextNoteMs || (_settings.ReadOnlyModeEnabled && State.Outstanding.Writes.IsEmpty);

    /// <summary>Queues a note of the last delivered zxid behind the writes of the log. So the note is never ahead of
    /// the log on disk, which recovery would take for a sign of a restore.</summary>
    [Rule("ZAB-DISK-10")]
    private void NoteCommit()
    {
        var delivered = State.Delivered;
        // A snapshot needs no note, and the proof of ZAB allows none before that snapshot is on disk.
        if (delivered <= _noted || delivered <= State.Durable.History.Base) return;
        (_noted, _nextNoteMs) = (delivered, _clock.NowMs + NoteIntervalMs);
        Storage.AddUnsyncedChange(_ => CommitNote.Save(delivered));
    }

    /// <summary>Saves what a TRUNC has just removed from the history, if any of it was committed. Call this before the
    /// truncation is queued.</summary>
    [Rule("ZAB-DISK-14")]
    private void SetAsideIfCommitted(History before)
    {
        var kept = State.LastZxid;
        if (kept >= _noted || kept >= before.Last) return;
        _noted = kept;
        Storage.SetAside([.. before.Entries.Skip(before.IndexAfter(kept))]);
        Storage.AddUnsyncedChange(_ => CommitNote.Save(kept));
    }
}
