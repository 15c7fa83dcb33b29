using Reference.Coyote.Steps;

namespace Reference.Coyote.Exhaustive;

/// <summary>Orders the steps of a run by vector clocks, and finds its <i>races</i>: two steps of different threads
/// that conflict, and between which nothing else stands.</summary>
internal sealed class HappensBefore
{
    private readonly List<Step> _steps;
    private readonly bool _countsPreemptions;

    /// <summary>The vector clock of each step: per thread, 1 + the index of its last step that happens before
    /// it.</summary>
    private readonly List<int[]> _clocks = [];

    private readonly Dictionary<Location, Dictionary<(int Thread, Use Use), int>> _lastUses = [];
    private readonly Dictionary<int, int> _lastSteps = [];
    private readonly int _threads;

    /// <param name="countsPreemptions">Whether it matters if a thread has to wait, since a switch is then free.</param>
    public HappensBefore(List<Step> steps, bool countsPreemptions)
    {
        (_steps, _countsPreemptions) = (steps, countsPreemptions);
        _threads = steps.Max(step => step.Thread) + 1;
        for (var step = 0; step < steps.Count; step++) Add(step);
    }

    /// <summary>Each race, with the vector clock of what its second step depends on if the two are reversed.</summary>
    public List<(int First, int Second, int[] Past)> Races { get; } = [];

    /// <summary>Returns the threads that can begin a run in which a race is swapped: those whose next step after the
    /// race's first needs no other.</summary>
    public List<int> ThreadsThatSwap(int first, int second, int[] past)
    {
        List<int> threads = [];
        Dictionary<int, int> starts = [];
        for (var at = first + 1; at <= second; at++)
        {
            var (thread, clock) = (_steps[at].Thread, at == second ? past : _clocks[at]);
            if (starts.ContainsKey(thread) || (at < second && Includes(clock, first))) continue;
            if (!starts.Values.Any(start => Includes(clock, start))) threads.Add(thread);
            starts[thread] = at;
        }
        return threads;
    }

    private void Add(int at)
    {
        var step = _steps[at];
        List<int> own = _lastSteps.TryGetValue(step.Thread, out var last) ? [last] : [];
        var conflicts = step.Touches.SelectMany(ConflictsOf).Distinct().ToList();
        var (needed, candidates) = _countsPreemptions && own is [_]
            ? (own, conflicts.Union(step.Causes).ToList())
            : ([.. own, .. step.Causes], conflicts);
        var past = Join(needed);
        var clock = Join([.. needed, .. candidates]);
        foreach (var first in candidates.Where(first => !Includes(past, first)))
        {
            if (!candidates.Exists(other => other != first && Includes(_clocks[other], first)) && !IsRelease(first))
                Races.Add((first, at, clock));
        }

        // An acquire can't be reordered with the preceding release, so it races with the preceding acquire.
        foreach (var (gate, _) in step.Touches.Where(touch => touch.Use == Use.Take))
        {
            var takes = UsesOf(gate).Where(use => use.Key.Use is Use.Take or Use.Write).Select(use => use.Value);
            if (takes.DefaultIfEmpty(-1).Max() is >= 0 and var first && !Includes(past, first))
                Races.Add((first, at, past));
        }

        clock[step.Thread] = at + 1;
        _clocks.Add(clock);
        _lastSteps[step.Thread] = at;
        foreach (var (location, use) in step.Touches)
        {
            if (use == Use.Write) UsesOf(location).Clear();
            UsesOf(location)[(step.Thread, use)] = at;
        }

        bool IsRelease(int first) => !_countsPreemptions && step.Touches.Any(touch =>
            touch.Use == Use.Take && _steps[first].Touches.Contains(touch with { Use = Use.Release }));

        // A run in which the task has completed before the await shows nothing more, unless its thread had more to do.
        IEnumerable<int> ConflictsOf(Touch touch) => UsesOf(touch.Location)
            .Where(use => Touch.Conflict(use.Key.Use, touch.Use)
                && (use.Key.Use != Use.Await || !step.IsTail || _countsPreemptions))
            .Select(use => use.Value);
    }

    private Dictionary<(int Thread, Use Use), int> UsesOf(Location location) =>
        _lastUses.TryGetValue(location, out var uses) ? uses : _lastUses[location] = [];

    private bool Includes(int[] clock, int step) => clock[_steps[step].Thread] > step;

    private int[] Join(List<int> steps)
    {
        var joined = new int[_threads];
        foreach (var step in steps)
            for (var thread = 0; thread < _threads; thread++)
                joined[thread] = Math.Max(joined[thread], _clocks[step][thread]);
        return joined;
    }
}
