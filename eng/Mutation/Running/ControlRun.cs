using Reference.Mutation.Making;

namespace Reference.Mutation.Running;

/// <summary>A check, and its outcome without any mutant.</summary>
internal sealed record Baseline(Check Check, Outcome Outcome)
{
    public bool Reaches(int mutant) => Outcome.Visits[mutant] > 0;
}

/// <summary>The outcomes of all checks without any mutant. They say which checks reach which mutants.</summary>
internal sealed record ControlRun(Baseline Start, ImmutableArray<Baseline> Simulations, ImmutableArray<Baseline> Tests)
{
    /// <summary>Runs all tests once, and shares the given CPU time equally among the simulations.</summary>
    /// <exception cref="InvalidDataException">A check fails, or a simulation can't be repeated.</exception>
    public static ControlRun Make(IWorker worker, IEnumerable<Check> simulations, IEnumerable<Check> tests,
        double seconds)
    {
        return new(Run(Check.Start), [.. Rounds(simulations, Run, seconds)],
            [.. tests.Select(Run).OrderBy(test => test.Outcome.Seconds)]);

        Baseline Run(Check check)
        {
            var outcome = worker.Run(check, MutantSwitch.None, double.PositiveInfinity);
            return outcome.Failure is null ? new(check, outcome)
                : throw new InvalidDataException($"A check fails without a mutant: {check}: {outcome.Failure.Details}");
        }
    }

    /// <summary>Always continues the simulation that will have used the least time after its next round.</summary>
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

    /// <summary>Runs a check twice to detect caches. A cache that outlives a check would hide mutants, or carry the
    /// results of one mutant over to the next.</summary>
    private static Baseline Repeat(Check check, Func<Check, Baseline> run)
    {
        var (first, second) = (run(check), run(check));
        return first.Outcome.Visits.SequenceEqual(second.Outcome.Visits) ? second
            : throw new InvalidDataException($"A repetition of {check} ran other code. Look for a static cache.");
    }
}
