using Reference.Mutation.Making;

namespace Reference.Mutation.Running;

/// <summary>Says whether and how a mutant was detected. <c>IsReached</c> is false if no simulation runs the mutated
/// code.</summary>
internal sealed record Verdict(Fate Fate, bool IsReached, string Details);

/// <summary>Tests whether a deliberate code change (a mutant) is detected. The hostile worlds go first, and then the
/// other simulations, each group for <c>steps</c> simulated steps. If they notice nothing, the unit tests run, and last
/// the pinned runs.</summary>
internal sealed class Trial(IWorker worker, ControlRun control, int mutant, long steps)
{
    /// <summary>A situation, such as a commit, counts as frequent if it occurs in at least this many random runs of the
    /// correct code. If a frequent situation never occurs after a bug is injected, the bug counts as detected. Rare
    /// situations don't count, because they could be missing by chance.</summary>
    private const int FrequentGoal = 20;

    /// <summary>The extra time that a new worker process gets for JIT compilation.</summary>
    private const double WarmUpSeconds = 5;

    private readonly Dictionary<Check, Outcome> _outcomes = [];

    /// <summary>The crashes so far. They don't end the trial, because another run may show a broken property.</summary>
    private readonly List<Failure> _crashes = [];

    /// <summary>Whether the injected bug is in code that initializes static fields. Such a bug can affect every
    /// simulation and test, because they all share the static fields.</summary>
    private bool IsStatic => control.Start.Reaches(mutant);

    public Verdict Run()
    {
        if (IsStatic) worker.Reset();
        else worker.Run(Check.Start, MutantSwitch.None, double.PositiveInfinity);
        var failure = FirstFailure([control.Start])
            ?? Simulate(control.Simulations.Where(round => round.Check.Method == Method.Hostile))
            ?? Simulate(control.Simulations.Where(round => round.Check.Method != Method.Hostile))
            ?? _crashes.FirstOrDefault() ?? LostGoal()
            ?? (FirstFailure(control.Tests) is { } test ? test with { Fate = Fate.UnitTestOnly } : ChangedEffects());
        if (IsStatic) worker.Reset();
        return new(failure?.Fate ?? Fate.Survived, control.Simulations.Any(IsAffected), failure?.Details ?? "");
    }

    private bool IsAffected(Baseline baseline) => IsStatic || baseline.Reaches(mutant);

    private Outcome Run(Baseline baseline)
    {
        var outcome = worker.Run(baseline.Check, mutant, WarmUpSeconds + 20 * baseline.Outcome.Seconds);
        return _outcomes[baseline.Check] = outcome.Failure is not { } failure ? outcome
            : outcome with { Failure = failure with { Details = $"{baseline.Check}: {failure.Details}" } };
    }

    private Failure? FirstFailure(IEnumerable<Baseline> baselines) =>
        baselines.Where(IsAffected).Select(baseline => Run(baseline).Failure).OfType<Failure>().FirstOrDefault();

    /// <summary>Returns the first broken property or hang.</summary>
    private Failure? Simulate(IEnumerable<Baseline> rounds)
    {
        var left = steps;
        foreach (var round in rounds.Where(IsAffected).TakeWhile(_ => left > 0))
        {
            left -= round.Outcome.Steps;
            if (Run(round).Failure is not { } failure) continue;
            if (failure.Fate != Fate.Exception) return failure;
            _crashes.Add(failure);
        }
        return null;
    }

    private Failure? ChangedEffects() =>
        IsAffected(control.Pinned) && Run(control.Pinned).Hash != control.Pinned.Outcome.Hash
            ? new(Fate.PinnedOnly, $"{control.Pinned.Check}") : null;

    private Failure? LostGoal() =>
        (from rounds in control.Simulations.GroupBy(round => round.Check with { Round = 0 })
         from goal in rounds.First().Outcome.Goals.Keys
         where IsLost(goal, [.. rounds])
         select new Failure(Fate.LostGoal, $"{rounds.Key}: no run reaches the goal \"{goal}\"")).FirstOrDefault();

    private bool IsLost(string goal, Baseline[] rounds)
    {
        var tried = rounds.Where(round => _outcomes.ContainsKey(round.Check)).ToArray();
        var withMutant = tried.Select(round => _outcomes[round.Check])
            .Concat(rounds.Where(round => !IsAffected(round)).Select(round => round.Outcome)).ToArray();
        if (withMutant.Any(outcome => outcome.Goals[goal] > 0)) return false;
        return rounds[0].Check.Method != Method.Explore ? tried.Sum(round => round.Outcome.Goals[goal]) >= FrequentGoal
            : withMutant.Any(outcome => outcome.IsFixpoint) && rounds.Any(round => round.Outcome.Goals[goal] > 0);
    }
}
