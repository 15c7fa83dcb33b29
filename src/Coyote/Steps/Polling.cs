using System.Runtime.InteropServices;

namespace Reference.Coyote.Steps;

/// <summary>Notices that a thread or an async method polls. A loop that polls has infinitely many schedules, of which
/// the first never ends.</summary>
internal sealed class Polling
{
    /// <summary>How often a task may pass one call site, without a change and in total, before it must yield.</summary>
    public const int MostIdlePasses = 16, MostPasses = 1000;

    private readonly Dictionary<int, int> _idle = [], _all = [];
    private readonly HashSet<Location> _seen = [];

    public void Advance() => _idle.Clear();

    public void Access(Location location, bool writes)
    {
        if (_seen.Add(location) || writes) Advance();
    }

    /// <summary>Counts a pass, and returns whether it is one too many.</summary>
    public bool Passes(int site)
    {
        if (++CollectionsMarshal.GetValueRefOrAddDefault(_idle, site, out _) <= MostIdlePasses
            && ++CollectionsMarshal.GetValueRefOrAddDefault(_all, site, out _) <= MostPasses) return false;
        _idle.Clear();
        _all.Clear();
        return true;
    }
}
