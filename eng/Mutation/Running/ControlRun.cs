using Reference.Mutation.Making;

namespace Reference.Mutation.Running;

/// <summary>The result of running one simulation or unit test on the correct code, before mutation testing injects any
/// bug.</summary>
internal sealed record Baseline(Check Check, Outcome Outcome)
{
    public bool Reaches(int mutant) => Outcome.Visits[mutant] > 0;
}

/// <summary>The baseline for mutation testing: the results of all simulations, unit tests and pinned runs before any
/// bug is injected.</summary>
internal sealed record ControlRun(
    Baseline Start, ImmutableArray<Baseline> Simulations, ImmutableArray<Baseline> Tests, Baseline Pinned)
{
    /// <summary>Runs all checks on the original code. The simulations form two groups: the hostile worlds, and all
    /// others. Each group may take <c>steps</c> simulated steps.</summary>
    /// <exception cref="InvalidDataException">A simulation or test fails on the unchanged code, or a simulation behaves
    /// differently when it is repeated.</exception>
    public static ControlRun Make(IWorker worker, IEnumerable<Check> simulations, IEnumerable<Check> tests,
        Check pinned, long steps)
    {
        var families = simulations.GroupBy(check => check.Method == Method.Hostile);
        return new(Run(Check.Start), [.. families.SelectMany(family => Rounds(family, Run, steps))],
            [.. tests.Select(Run).OrderBy(test => test.Check.Name, StringComparer.Ordinal)], Run(pinned));

        Baseline Run(Check check)
        {
            var outcome = worker.Run(check, MutantSwitch.None, double.PositiveInfinity);
            return outcome.Failure is null ? new(check, outcome)
                : throw new InvalidDataException(
                    $"A check fails without a mutant: {check}{SeedOf(check)}: {outcome.Failure.Details}");
        }
    }

    private static string SeedOf(Check check) =>
        check.Method is Method.Hostile or Method.Walk ? $" with seed {check.Round}" : "";

    /// <summary>Lets the simulations take short turns until the steps are used up. To share them fairly, the method
    /// adds up each simulation's past turns and the expected length of its next turn. The simulation with the smallest
    /// sum goes next.</summary>
    private static IEnumerable<Baseline> Rounds(IEnumerable<Check> first, Func<Check, Baseline> run, long steps)
    {
        var waiting = new PriorityQueue<(Check Check, long Used), long>();
        foreach (var done in first.Select(check => Repeat(check, run)).OrderBy(done => done.Outcome.Steps))
            yield return PlanNext(done, 0);
        while (steps > 0 && waiting.TryDequeue(out var next, out _))
            yield return PlanNext(run(next.Check), next.Used);

        Baseline PlanNext(Baseline done, long usedBefore)
        {
            var (check, took) = (done.Check, Math.Max(1, done.Outcome.Steps));
            var (used, growth) = (usedBefore + took, check.Method == Method.Explore ? Check.Growth : 1);
            steps -= took;
            if (!done.Outcome.IsFixpoint)
                waiting.Enqueue((check with { Round = check.Round + 1 }, used), used + growth * took);
            return done;
        }
    }

    /// <summary>Runs a simulation twice, and throws if the two runs differ in code coverage. A difference usually means
    /// that a static cache keeps data between runs, so that one test could influence the next.</summary>
    private static Baseline Repeat(Check check, Func<Check, Baseline> run)
    {
        var (first, second) = (run(check), run(check));
        return first.Outcome.Visits.SequenceEqual(second.Outcome.Visits) ? second
            : throw new InvalidDataException($"A repetition of {check} ran other code. Look for a static cache.");
    }
}
