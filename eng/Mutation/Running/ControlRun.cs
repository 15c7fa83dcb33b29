using Reference.Mutation.Making;

namespace Reference.Mutation.Running;

/// <summary>The result of running one simulation or unit test on the correct code, before mutation testing injects any
/// bug.</summary>
internal sealed record Baseline(Check Check, Outcome Outcome)
{
    public bool Reaches(int mutant) => Outcome.Visits[mutant] > 0;
}

/// <summary>The baseline for mutation testing: the results of all simulations and unit tests before any bug is
/// injected.</summary>
internal sealed record ControlRun(Baseline Start, ImmutableArray<Baseline> Simulations, ImmutableArray<Baseline> Tests)
{
    /// <summary>Runs the simulations and unit tests on the original code, without any injected bug. The unit tests have
    /// no time limit. The simulations form two groups: those that compare the code with its specification, and all
    /// others. The parameter <c>seconds</c> is the CPU time for each group.</summary>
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

    /// <summary>Lets the simulations take short turns until the time is used up. To share the time fairly, the method
    /// adds up each simulation's past turns and the expected length of its next turn. The simulation with the smallest
    /// sum goes next.</summary>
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
