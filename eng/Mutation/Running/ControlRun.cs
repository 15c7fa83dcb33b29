using Reference.Mutation.Making;

namespace Reference.Mutation.Running;

/// <summary>A simulation or unit test, and its outcome on the unchanged code.</summary>
internal sealed record Baseline(Check Check, Outcome Outcome)
{
    public bool Reaches(int mutant) => Outcome.Visits[mutant] > 0;
}

/// <summary>The baseline for mutation testing: the results of all simulations and unit tests before any bug is
/// injected.</summary>
internal sealed record ControlRun(Baseline Start, ImmutableArray<Baseline> Simulations, ImmutableArray<Baseline> Tests)
{
    /// <summary>Runs the simulations and unit tests on the original code, without any injected bug. The simulations
    /// that check the code against its specification share a CPU time budget of <c>seconds</c>. The remaining
    /// simulations share a second budget of the same size.</summary>
    /// <exception cref="InvalidDataException">A simulation or test fails on the unchanged code, or a simulation behaves
    /// differently when it is repeated.</exception>
    public static ControlRun Make(IWorker worker, IEnumerable<Check> simulations, IEnumerable<Check> tests,
        double seconds)
    {
        var families = simulations.GroupBy(check => check.Method == Method.Compare);
        return new(Run(Check.Start), [.. families.SelectMany(family => Rounds(family, Run, seconds))],
            [.. tests.Select(Run).OrderBy(test => test.Outcome.Seconds)]);

        Baseline Run(Check check)
        {
            var outcome = worker.Run(check, MutantSwitch.None, double.PositiveInfinity);
            return outcome.Failure is null ? new(check, outcome)
                : throw new InvalidDataException(
                    $"A check fails without a mutant: {check}{SeedOf(check)}: {outcome.Failure.Details}");
        }
    }

    private static string SeedOf(Check check) =>
        check.Method is Method.Compare or Method.Walk ? $" with seed {check.Round}" : "";

    /// <summary>Runs the simulations in short turns until the time is used up. All simulations should get a similar
    /// share of the time. So each turn goes to the simulation that is expected to have the lowest total running time
    /// afterwards.</summary>
    private static IEnumerable<Baseline> Rounds(IEnumerable<Check> first, Func<Check, Baseline> run, double seconds)
    {
        var waiting = new PriorityQueue<(Check Check, double Used), double>();
        foreach (var done in first.Select(check => Repeat(check, run)).OrderBy(done => done.Outcome.Seconds))
            yield return PlanNext(done, 0);
        while (seconds > 0 && waiting.TryDequeue(out var next, out _))
            yield return PlanNext(run(next.Check), next.Used);

        Baseline PlanNext(Baseline done, double usedBefore)
        {
            var (check, took) = (done.Check, done.Outcome.Seconds);
            var (used, growth) = (usedBefore + took, check.Method == Method.Explore ? Check.Growth : 1);
            seconds -= took;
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
