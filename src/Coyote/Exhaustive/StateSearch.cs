using Reference.Coyote.Runs;
using Reference.Coyote.Steps;

namespace Reference.Coyote.Exhaustive;

/// <summary>A stateful search for tests that call <c>DescribeState</c>: each thread steps once from each state. Runs
/// are ordered by their number of preemptions, like paths in Dijkstra's algorithm.</summary>
/// <remarks>It uses no partial-order reduction, because a run that stops at a known state hides its later
/// races.</remarks>
internal sealed class StateSearch : IDecider
{
    private const int Taken = -1;

    private readonly Dictionary<object, int> _descriptions = [];

    /// <summary>The fewest preemptions with which each step is queued.</summary>
    private readonly Dictionary<ulong, int> _steps = [];

    private readonly PriorityQueue<Branch, (int Preemptions, int Order)> _queue = new();
    private Replay _replay = new([]);
    private Branch? _branch;
    private int _queued, _overtime;

    /// <summary>A run that replays its parent, and then makes one different decision.</summary>
    private sealed record Branch(Branch? Parent, Detour Detour, ulong? Step);

    public int States => _descriptions.Count;

    /// <summary>All runs with fewer preemptions have been made.</summary>
    public int Preemptions { get; private set; }

    public Func<object, int> NumberOfState => description =>
        _descriptions.TryGetValue(description, out var number) ? number : _descriptions[description] = States;

    public int? Decide(Execution run, Decision decision)
    {
        if (run.Decisions <= _branch?.Detour.Step) return _replay.Decide(run, decision);
        if (_overtime > 0) return ++_overtime < Execution.StepsToObserve || run.StepsSinceFault > 0 ? 0 : null;
        for (var option = 1; option < decision.Count; option++)
        {
            var (step, cost) = (StepOf(option), Preemptions + decision.CostOf(option));
            if (step is { } known && _steps.GetValueOrDefault(known, int.MaxValue) <= cost) continue;
            if (step is { } queued) _steps[queued] = cost;
            _queue.Enqueue(new(_branch, new(run.Decisions, (ulong)option), step), (cost, _queued++));
        }
        if (Take(StepOf(0))) return 0;

        // An exception is no part of the state, so a run that has one goes on until its effect shows.
        _overtime = Math.Sign(run.StepsSinceFault);
        return _overtime > 0 ? 0 : null;

        ulong? StepOf(int option) => decision.Threads is { } threads && run.Positions!.Hash is { } state
            ? Positions.Mix(state, threads[option].Name)
            : null;
    }

    public bool PrepareNext(Execution run)
    {
        _overtime = 0;
        while (_queue.TryDequeue(out _branch, out var rank))
        {
            if (!Take(_branch.Step)) continue;
            List<Detour> detours = [];
            for (var branch = _branch; branch is not null; branch = branch.Parent) detours.Add(branch.Detour);
            (_replay, Preemptions) = (new(detours), rank.Preemptions);
            return true;
        }
        return false;
    }

    private bool Take(ulong? step)
    {
        if (step is not { } key) return true;
        if (_steps.GetValueOrDefault(key) == Taken) return false;
        _steps[key] = Taken;
        return true;
    }
}
