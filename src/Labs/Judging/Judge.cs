using Reference.Checking;
using Reference.Checking.Purity;

namespace Reference.Labs.Judging;

/// <summary>Lists a lab's searches, the smallest first.</summary>
/// <param name="checks">The ids of the invariants to evaluate. If there are none, all are, and the models too.</param>
internal delegate IEnumerable<Trial> Trials(Examiner examiner, ImmutableArray<string> checks);

internal sealed class Judge(object solution, Trials trials)
{
    private const int LookMs = 100, Looks = 50, ModelNumber = 30;

    private readonly Examiner _examiner = new();
    private readonly List<Passed> _passed = [];

    private static ImmutableArray<string> WithoutModels =>
    [
        Thrown.InvariantId,
        .. from family in (string[])["ZAB-INV", "ZAB-TIME", "REPL-INV"]
           from number in Enumerable.Range(1, ModelNumber - 1)
           select $"{family}-{number}",
    ];

    /// <summary>Judges on another thread, which it leaves behind if the solution doesn't return. It counts its looks
    /// instead of the time, so that a paused process blames nobody.</summary>
    public Grade Run()
    {
        var judging = Task.Factory.StartNew(Examine, TaskCreationOptions.LongRunning);
        for (var (last, looks) = ((string?)null, 0); !judging.Wait(LookMs);)
        {
            var open = System.Diagnostics.Debugger.IsAttached ? null : _examiner.OpenQuestion;
            (last, looks) = (open, open is not null && open == last ? looks + 1 : 0);
            if (looks == Looks)
                return new(Outcome.Endless, $"{open} hasn't returned for {Looks * LookMs / 1000} s. Check its loops.");
        }
        return judging.Result with
        {
            Checks = [.. _passed.GroupBy(one => one.World, (world, all) => new Passed(world,
                all.Sum(one => one.States), all.Sum(one => one.Runs), all.All(one => one.IsExhaustive)))],
        };
    }

    private Grade Examine()
    {
        try
        {
            RefuseChance();
            var run = FirstBadRun([], _passed);
            _passed.RemoveAll(one => one.World == run?.World);
            // A model ends a run at the first wrong step, but the harm that follows teaches more.
            if (run is not null && IsModel(run.Invariant)) run = FirstBadRun(WithoutModels, []) ?? run;
            _examiner.AskAllAgain();
            return run is null ? new(Outcome.Passed, "no run goes wrong, and the proved model allows each step.")
                : new(OutcomeOf(run.Invariant), $"a run breaks {run.Invariant}: {run.Claim}.", run);
        }
        catch (Disqualified e)
        {
            return new(e.Outcome, e.Message);
        }
    }

    private void RefuseChance()
    {
        try
        {
            new UserCode().Meet(solution);
        }
        catch (RefusalException e)
        {
            throw new Disqualified(Outcome.Impure,
                e.Message.Replace(UserCode.Advice, "An answer may depend only on the arguments."));
        }
    }

    private Counterexample? FirstBadRun(ImmutableArray<string> checks, List<Passed> passed)
    {
        foreach (var trial in trials(_examiner, checks))
        {
            var (work, found) = trial.Search();
            if (found is not null) return trial.Draw(found, _examiner);
            passed.Add(work);
        }
        return null;
    }

    private static bool IsModel(string id) => id.EndsWith($"-INV-{ModelNumber}", StringComparison.Ordinal);

    private static Outcome OutcomeOf(string id) => IsModel(id) ? Outcome.Unproved
        : id.Contains("-LIVE-") || id.Contains("-TIME-") ? Outcome.Stuck : Outcome.Unsafe;
}
