using Reference.Mutation.Making;

namespace Reference.Mutation.Running;

/// <summary>Says whether and how a mutant was detected. <c>IsReached</c> is false if no simulation runs the mutated
/// code.</summary>
internal sealed record Verdict(Fate Fate, bool IsReached, string Details);

/// <summary>Tests whether a deliberate code change (a mutant) is detected. Runs three phases: simulations that compare
/// the code with its specifications, the remaining simulations, and unit tests. Each phase may use <c>seconds</c>
/// seconds of CPU time.</summary>
internal sealed class Trial(IWorker worker, ControlRun control, int mutant, double seconds)
{
    /// <summary>A situation, such as a commit, counts as frequent if it occurs in at least this many random runs of the
    /// correct code. If a frequent situation never occurs after a bug is injected, the bug counts as detected. Rare
    /// situations don't count, because they could be missing by chance.</summary>
    private const int FrequentGoal = 20;

    /// <summary>The extra time that a new worker process gets for JIT compilation.</summary>
    private const double WarmUpSeconds = 5;

    private readonly Dictionary<Check, Outcome> _outcomes = [];

    /// <summary>Whether the injected bug is in code that initializes static fields. Such a bug can affect every
    /// simulation and test, because they all share the static fields.</summary>
    private bool IsStatic => control.Start.Reaches(mutant);

    public Verdict Run()
    {
        if (IsStatic) worker.Reset();
        else worker.Run(Check.Start, MutantSwitch.None, double.PositiveInfinity);
        var failure = FirstFailure([control.Start])
            ?? FirstFailure(control.Simulations.Where(round => round.Check.Method == Method.Compare))
            ?? FirstFailure(control.Simulations.Where(round => round.Check.Method != Method.Compare)) ?? LostGoal()
            ?? (FirstFailure(control.Tests) is { } test ? test with { Fate = Fate.UnitTestOnly } : null);
        if (IsStatic) worker.Reset();
        return new(failure?.Fate ?? Fate.Survived, control.Simulations.Any(IsAffected), failure?.Details ?? "");
    }

    private bool IsAffected(Baseline baseline) => IsStatic || baseline.Reaches(mutant);

    private Failure? FirstFailure(IEnumerable<Baseline> baselines)
    {
        var left = seconds;
        foreach (var (check, usual) in baselines.Where(IsAffected))
        {
            var outcome = _outcomes[check] = worker.Run(check, mutant, WarmUpSeconds + 20 * usual.Seconds);
            if (outcome.Failure is { } failure) return failure with { Details = $"{check}: {failure.Details}" };
            // Count at most twice the check's usual time, so that JIT compilation doesn't use up the time limit.
            left -= Math.Min(outcome.Seconds, 2 * usual.Seconds);
            if (left <= 0) break;
        }
        return null;
    }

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
