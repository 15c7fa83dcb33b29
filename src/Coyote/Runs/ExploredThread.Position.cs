using Reference.Coyote.Steps;
using static Reference.Coyote.Runs.Positions;

namespace Reference.Coyote.Runs;

/// <summary>Keeps a thread's part of the <see cref="Positions"/>.</summary>
internal sealed partial class ExploredThread
{
    /// <summary>The places that the thread has passed, and the states in which it has read something. They stand for
    /// its stack and its local variables.</summary>
    private readonly List<ulong> _reads = [];

    public ulong Name { get; set; }

    /// <summary>The name of the async method that runs on this thread, or else the thread's own.</summary>
    public ulong CurrentName => Flowing.Value is { } method && method.Thread == this ? method.Name : Name;

    public ulong Position => Mix(Mix(_reads.Aggregate(0ul, Mix), (ulong)Site), Mix(CurrentName, Stage));

    /// <summary>Tells apart the places at which a thread can stop at one site: before, inside and after a call.
    /// </summary>
    private ulong Stage => (ulong)(_locks << 16 | _calls.Count << 3 | (_isReturning ? 4 : 0) | (IsAtPoint ? 2 : 0)
        | (WantedLock is null ? 0 : 1));

    /// <param name="value">A result that the state doesn't decide.</param>
    public void Reads(ulong value = 0) => Remember(Mix(Mix(run.Positions?.Visible ?? 0, (ulong)Site), value));

    /// <summary>Records a read of a field or an element. For a number, only its value is hashed, not the whole
    /// state.</summary>
    /// <param name="intent">Ends with the name of the field.</param>
    public void Reads(object? owner, Location location, string? intent)
    {
        if (run.Positions is not { } positions) return;
        var value = owner is Array { Rank: 1 } array
            ? (uint)location.Part < array.Length ? array.GetValue(location.Part) : null
            : owner?.GetType() is { BaseType.BaseType: null } type && intent?.Split(' ') is [_, var name]
                ? (type.GetField(name, Internals.Any) ?? type.GetField($"<{name}>k__BackingField", Internals.Any))
                    ?.GetValue(owner)
                : null;
        if (value is bool or int or long) Remember((ulong)Convert.ToInt64(value, provider: null));
        else if (positions.HasChanged(location) || (owner is Array && positions.HasChanged(Location.Library))) Reads();
    }

    /// <summary>Forgets the previous loop iteration's reads. Otherwise no state would ever repeat.</summary>
    /// <param name="firstRead">Where the reads of the loop's method begin.</param>
    public void Loops(int firstRead, int loop)
    {
        var start = Mix((ulong)loop, ulong.MaxValue);
        if (_reads.LastIndexOf(start) is var at && at >= firstRead) _ = TakeReads(at);
        Remember(start);
    }

    private void Remember(ulong hash)
    {
        if (run.Positions is not null) _reads.Add(hash);
    }

    private List<ulong> TakeReads(int first)
    {
        var taken = _reads[Math.Min(first, _reads.Count)..];
        _reads.RemoveRange(_reads.Count - taken.Count, taken.Count);
        return taken;
    }
}
