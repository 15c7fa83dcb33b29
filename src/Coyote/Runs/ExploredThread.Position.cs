using static Reference.Coyote.Runs.Positions;

namespace Reference.Coyote.Runs;

/// <summary>Keeps a thread's part of the <see cref="Positions"/>.</summary>
internal sealed partial class ExploredThread
{
    /// <summary>The states in which the thread has read something. They stand for its local variables.</summary>
    private readonly List<ulong> _reads = [];

    public ulong Name { get; set; }

    /// <summary>The name of the async method that runs on this thread, or else the thread's own.</summary>
    public ulong CurrentName => Flowing.Value is { } method && method.Thread == this ? method.Name : Name;

    public ulong Position => Mix(Mix(Sum(_reads), (ulong)Site), Mix(CurrentName, Stage));

    /// <summary>Tells apart the places at which a thread can stop at one site: before, inside and after a call.
    /// </summary>
    private ulong Stage => (ulong)(_locks << 16 | _calls.Count << 3 | (_isReturning ? 4 : 0) | (IsAtPoint ? 2 : 0)
        | (WantedLock is null ? 0 : 1));

    /// <param name="value">A result that the state doesn't decide.</param>
    public void Reads(int value = 0)
    {
        if (run.Positions is { } positions) _reads.Add(Mix(Mix(positions.Visible, (ulong)Site), (ulong)value));
    }

    /// <summary>Drops the reads of a method that awaits or begins another round of a loop, and returns their hash.
    /// Otherwise no cycle would ever close.</summary>
    public ulong Forget(int firstRead)
    {
        if (firstRead >= _reads.Count) return 0;
        var hash = Sum(_reads.Skip(firstRead));
        _reads.RemoveRange(firstRead, _reads.Count - firstRead);
        return hash;
    }
}
