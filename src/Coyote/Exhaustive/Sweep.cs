using Reference.Coyote.Runs;
using Reference.Coyote.Steps;

namespace Reference.Coyote.Exhaustive;

/// <summary>Tries all schedules with up to one preemption, with the reduction of a bounded <see cref="ScheduleTree"/>.
/// It often gets too few runs to finish, so the simplest schedules come first: those with the fewest detours, and among
/// them those that switch at a new place in the code.</summary>
internal sealed class Sweep : IDecider
{
    /// <summary>Each access is a step here. A test with more is left to the samples, which skip most accesses.
    /// </summary>
    private const int MostSteps = 10_000;

    private const int MostValues = 8, LivelockFactor = 10;

    private readonly PriorityQueue<Branch, (int Detours, int SiteUses, int Order)> _queue = new();
    private readonly Dictionary<int, int> _siteUses = [];
    private readonly SortedSet<string> _gaps = new(StringComparer.Ordinal);
    private readonly List<Node> _nodes = [];

    /// <summary>The schedules that are still to be tried, by their number of preemptions.</summary>
    private readonly int[] _open = [1, 0];

    private Branch _branch = new([], Parent: null, Preemptions: 0, Path: 0);
    private int? _plainSteps;
    private int _order;
    private string? _obstacle;

    /// <summary>A schedule that follows its parent up to its last detour.</summary>
    /// <param name="Path">A hash of all decisions up to that detour.</param>
    private sealed record Branch(Detour[] Detours, Branch? Parent, int Preemptions, ulong Path)
    {
        public int Fork => Detours is [.., var last] ? last.Step : -1;

        /// <summary>The later decisions whose other options are queued.</summary>
        public HashSet<int> Expanded { get; } = [];
    }

    private readonly record struct Node(Decision Decision, int Option, int Preemptions, int Site, ulong Path);

    public bool IsOver { get; private set; }

    /// <summary>The most preemptions with which all schedules have passed.</summary>
    public int? Preemptions => _obstacle is not null || _open[0] > 0 ? null : _open[1] > 0 ? 0 : 1;

    public string Result => Preemptions is not { } most
        ? $"It hasn't run in every schedule without a preemption{_obstacle}."
        : $"It passes in every schedule {(most == 0 ? "without a" : "with up to 1")} preemption"
            + (_gaps.Count == 0 ? "." : $", except for {string.Join(" and ", _gaps)}.");

    public int? Decide(Execution run, Decision decision)
    {
        var at = run.Decisions;
        if (at == 0) _nodes.Clear();
        if (at == MostSteps && _plainSteps is null) return null;
        var path = at == 0 ? 0 : _nodes[^1].Path;
        foreach (var thread in decision.Threads ?? []) path = Positions.Mix(path, (ulong)thread.Id);
        var option = 0;
        foreach (var detour in _branch.Detours)
            if (detour.Step == at) option = Math.Min((int)detour.To, decision.Count - 1);
        _nodes.Add(new(decision, option, run.Preemptions, decision.Threads?[0].Site ?? 0, path));
        return option;
    }

    public bool PrepareNext(Execution run)
    {
        if (_plainSteps is null && run.Decisions >= MostSteps) return GiveUp();
        _plainSteps ??= run.Run.Route.Steps;
        if (run.HasCutLoop) _gaps.Add("switches in long loops");
        if (_branch.Fork >= 0 && _nodes.ElementAtOrDefault(_branch.Fork).Path != _branch.Path)
            _obstacle = ", because it doesn't do the same in the same schedule";
        else Learn(run.Steps);
        _nodes.Clear();
        return TakeNext();
    }

    /// <summary>Returns whether a run that has used up Coyote's steps is a livelock, and gives up otherwise.</summary>
    public bool IsLivelock(int steps) => steps > LivelockFactor * _plainSteps || GiveUp();

    /// <summary>Goes on after a run that couldn't be finished.</summary>
    public void Skip()
    {
        _obstacle = ", because Coyote can't control some";
        TakeNext();
    }

    private bool TakeNext()
    {
        _open[_branch.Preemptions]--;
        IsOver = _queue.Count == 0;
        if (!IsOver) _branch = _queue.Dequeue();
        return !IsOver;
    }

    private bool GiveUp()
    {
        (IsOver, _obstacle) = (true, ", because it takes too many steps");
        return false;
    }

    private void Learn(List<Step> steps)
    {
        for (var at = 0; at < _nodes.Count; at++)
            if (_nodes[at].Decision.Threads is null) Expand(at);
        foreach (var (first, second, _) in new HappensBefore(steps, countsPreemptions: true).Races)
        {
            if (steps[first].MissedPoints + steps[second].MissedPoints > 0)
                _gaps.Add("switches in callbacks under a lock of .NET");
            var start = first;
            while (steps[start].Decision is >= 0 and var at && _nodes[at] is { Decision.CanGoOn: true, Option: 0 })
                start--;
            Expand(steps[first].Decision);
            Expand(steps[start].Decision);
        }
    }

    private void Expand(int at)
    {
        if (at < 0) return;
        var (node, owner) = (_nodes[at], _branch);
        var preemptions = node.Preemptions + node.Decision.CostOf(option: 1);
        while (owner.Fork >= at) owner = owner.Parent!;
        if (preemptions > 1 || node.Decision.Count == 1 || !owner.Expanded.Add(at)) return;

        var count = node.Decision.Threads?.Length ?? Math.Min(node.Decision.Count, MostValues);
        if (count < node.Decision.Count) _gaps.Add("most random values");
        var uses = _siteUses[node.Site] = _siteUses.GetValueOrDefault(node.Site) + 1;
        for (var option = 1; option < count; option++)
        {
            Branch branch = new([.. owner.Detours, new(at, (ulong)option)], owner, preemptions, node.Path);
            _queue.Enqueue(branch, (branch.Detours.Length, uses, _order++));
            _open[preemptions]++;
        }
    }
}
