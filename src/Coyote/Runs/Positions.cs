using Reference.Coyote.Steps;

namespace Reference.Coyote.Runs;

/// <summary>The state that <c>DescribeState</c> can't capture: the program counters of threads and async methods, and
/// what they may have read into local variables.</summary>
/// <remarks>Each of them has a <i>name</i>, which is a hash of who has started it. Unlike an id, a name is used again
/// after its bearer has ended, so a cycle comes back to the same names.</remarks>
/// <param name="numberOf">Numbers the test's descriptions, alike in all runs.</param>
internal sealed class Positions(Func<object, int> numberOf)
{
    private readonly Dictionary<ulong, ulong> _byName = [];
    private readonly HashSet<Location> _changed = [];

    /// <summary>The state at the current decision, or null while the test describes none.</summary>
    public ulong? Hash { get; private set; }

    /// <summary>A hash of all state that the current step can read.</summary>
    public ulong Visible { get; private set; }

    public static ulong Mix(ulong one, ulong other)
    {
        var hash = (one * 0x9E3779B97F4A7C15 + other + 1) * 0xBF58476D1CE4E5B9;
        hash = (hash ^ (hash >> 29)) * 0x94D049BB133111EB;
        return hash ^ (hash >> 32);
    }

    public ulong Add(ulong parent)
    {
        for (ulong child = 0; ; child++)
            if (_byName.TryAdd(Mix(parent, child), 0)) return Mix(parent, child);
    }

    public void Move(ulong name, ulong position) => _byName[name] = position;

    public void Remove(ulong name) => _byName.Remove(name);

    /// <summary>Whether a location has changed since the run's first step, so that runs can read different values.
    /// </summary>
    public bool HasChanged(Location location) => _changed.Contains(location) || _changed.Contains(Location.Anything);

    /// <summary>Takes note of the step that a thread has just taken.</summary>
    public void Update(Execution run, ExploredThread thread, List<ExploredThread> ready)
    {
        if (run.Steps is [_, .., var step])
            _changed.UnionWith(step.Touches.Where(touch => touch.Use == Use.Write).Select(touch => touch.Location));
        if (_byName.ContainsKey(thread.Name)) Move(thread.Name, thread.Position);
        if (run.State is not { } state) return;

        Visible = Mix((ulong)numberOf(state()), run.Run.Clock?.Hash ?? 0);
        var positions = Mix(Sum(_byName.Select(it => Mix(it.Key, it.Value))), run.StepsSinceFault > 0 ? 1u : 0);
        Hash = Mix(Mix(Visible, positions), Sum(ready.Select(it => it.Name)));
    }

    public static ulong Sum(IEnumerable<ulong> hashes) => hashes.Aggregate(0ul, (sum, hash) => sum + hash);
}
