using Reference.Coyote.Exhaustive;
using Reference.Coyote.Runs;
using Reference.Coyote.Steps;

namespace Reference.Coyote;

/// <param name="Reduces">See <see cref="ScheduleTree"/>.</param>
/// <param name="Trees">Our tests try each tree alone.</param>
internal sealed record SearchLimits(int Runs, int? Preemptions, bool Reduces = true, Trees Trees = Trees.Both);

internal enum Trees { Both, Bounded, Unbounded }

/// <summary>An exhaustive search that interleaves an unbounded schedule tree with iterative preemption bounding. The
/// former finishes sooner. The latter finds the simplest bug, and has a partial result at any time.</summary>
internal sealed class Deepening
{
    private const int SharedRuns = 200;

    private readonly Search _search;
    private readonly SearchLimits _limits;
    private Plan _plan = Plan.Exhaustive with { IsSlow = true };
    private ScheduleTree? _all;
    private ScheduleTree _bounded = null!;
    private StateSearch? _states;
    private (int Preemptions, int Schedules)? _finished;
    private int? _allSchedules;
    private int _runs;
    private bool _hasCutLoop, _hasMissedPoints, _hasDiverged, _mustRestart;

    public Deepening(Search search, SearchLimits limits)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limits.Runs, "runs");
        ArgumentOutOfRangeException.ThrowIfNegative(limits.Preemptions ?? 0, "preemptions");
        (_search, _limits) = (search, limits);
        Restart();
    }

    /// <summary>Text for the report on how many preemptions the failing run has.</summary>
    public string Remark { get; private set; } = "";

    public ExplorationResult Result
    {
        get
        {
            var stop = _allSchedules is not null ? null
                : HasReachedBound ? "no more preemptions were asked for"
                : FormattableString.Invariant($"the search has stopped after {_runs:N0} runs, so raise runs:");
            if (_limits.Preemptions is { } wanted && _allSchedules is null && !HasReachedBound)
                throw new InvalidOperationException($"Coyote hasn't tried all schedules with {Count(wanted)}: {stop}");

            var loop = $"a task that passed one place {Polling.MostIdlePasses} times without a change, or "
                + $"{Polling.MostPasses} times at all, let the others go first";
            const string Callback = "tasks couldn't switch in a callback that ran under a lock of .NET";
            string?[] reasons = [_hasCutLoop ? loop : null, _hasMissedPoints ? Callback : null, stop];
            var why = string.Join(", and ", reasons.OfType<string>()) is [_, ..] all ? all : null;
            return new(_allSchedules ?? _finished?.Schedules ?? _runs, stop is null ? null : _finished?.Preemptions,
                _states?.States, why);
        }
    }

    private bool HasReachedBound => _finished?.Preemptions >= _limits.Preemptions;

    private int Bound => _finished?.Preemptions + 1 ?? 0;

    private IDecider Next =>
        _states ?? (IDecider)(_all is not null && (_limits.Trees != Trees.Both || IsTurnOfAll) ? _all : _bounded);

    /// <summary>The two searches alternate at first, which finds most bugs, and then the bounded one gets every third
    /// run. The limit of runs has no say, so raising it never finds a bug later.</summary>
    private bool IsTurnOfAll => _runs < SharedRuns ? _runs % 2 == 0 : _runs % 3 > 0;

    /// <summary>Returns a failing run, with the fewest preemptions that can be found within the run limit.</summary>
    public Failure? Run()
    {
        var failure = Explore(goesOn: () => true);
        if (failure is not { Run.Execution: { Preemptions: var preemptions }, IsUncontrolled: false }) return failure;
        if (_states is null && preemptions > Bound)
        {
            _all = null;
            failure = Explore(goesOn: () => Bound < preemptions) ?? failure;
            preemptions = failure.Run!.Execution!.Preemptions;
        }
        Remark = $" with {Count(preemptions)}" + (failure.Run!.Execution!.HasCutLoop ? ", besides one in a long loop"
            : preemptions > 0 && (_states is not null || preemptions <= Bound) ? ", the fewest that any needs" : "");
        return failure;
    }

    private static string Count(int preemptions) => preemptions == 1 ? "1 preemption" : $"{preemptions} preemptions";

    private Failure? Explore(Func<bool> goesOn)
    {
        while (true)
        {
            _mustRestart = false;
            var failure = _search.Explore(_plan, () => Next, run => Learn(run) && goesOn() && _runs < _limits.Runs);
            if (failure is null && _mustRestart) continue;

            // A failure in a long stall counts only if the test doesn't rely on the lengths of its timers.
            if (failure?.Run?.Execution is { } failed && ShowsThatPlanIsWrong(failed)) continue;
            return failure ?? (HasDiverged ? throw NotRepeatable() : null);
        }
    }

    private bool HasDiverged => _all?.HasDiverged == true || _bounded.HasDiverged;

    private static InvalidOperationException NotRepeatable() => new("The test doesn't do the same in the same "
        + "schedule, so Coyote can't try all schedules. Create all its state inside the test, since runs share static "
        + "fields, and use no random numbers or hash codes of objects.");

    /// <summary>Returns whether the search needs another run with the same plan.</summary>
    private bool Learn(Execution run)
    {
        if (ShowsThatPlanIsWrong(run)) return false;
        var decider = Next;
        var hasMore = decider.PrepareNext(run);
        (_runs, _hasCutLoop) = (_runs + 1, _hasCutLoop || run.HasCutLoop);
        _hasMissedPoints |= (decider as ScheduleTree)?.HasMissedPoints ?? run.Steps.Exists(it => it.MissedPoints > 0);
        if (HasDiverged)
        {
            // The first run may differ because it has filled a static cache.
            if (!_hasDiverged) Restart();
            _hasDiverged = true;
            return false;
        }
        if (_states is not null)
        {
            if (!hasMore) _allSchedules = _runs;
            else if (_states.Preemptions > Bound) _finished = (_states.Preemptions - 1, _runs);
        }
        else if (!hasMore && decider is ScheduleTree tree)
        {
            if (!tree.HasMetBound) _allSchedules = tree.Schedules;
            else (_finished, _bounded) = ((Bound, tree.Schedules), new(Bound + 1, _limits.Reduces));
        }
        return _allSchedules is null && !HasReachedBound;
    }

    /// <summary>Only a run shows whether the test describes its state, and whether it has <see cref="Stalls"/> of any
    /// length.</summary>
    private bool ShowsThatPlanIsWrong(Execution run)
    {
        var isTimed = _plan.IsSlow && run.Run.Clock?.Stalls.IsTimed == true;
        if (!isTimed && (run.State is null || _states is not null)) return false;
        if (isTimed) _plan = _plan with { IsSlow = false };
        Restart();
        _states = run.State is null ? null : new();
        return true;
    }

    private void Restart()
    {
        _all = _limits.Trees == Trees.Bounded || _limits.Preemptions is not null
            ? null
            : new(bound: null, _limits.Reduces);
        (_bounded, _finished, _runs, _mustRestart) = (new(bound: 0, _limits.Reduces), null, 0, true);
    }
}
