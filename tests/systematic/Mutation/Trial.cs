using Reference.Mutation.Making;
using Reference.Mutation.Running;

namespace Reference.Systematic.Mutation;

public class TrialTests
{
    private static readonly Outcome Fails = new(new Failure(Fate.Invariant, "broken"));

    [Fact]
    public void No_unit_test_runs_if_a_simulation_finds_the_mutant() =>
        Assert.Equal("Walk: Invariant", Try(_ => Fails, Method.Walk, Method.UnitTest));

    [Fact]
    public void Unit_tests_run_when_the_simulations_have_used_up_their_steps() => Assert.Equal(
        "Walk Walk UnitTest: UnitTestOnly",
        Try(check => check.Method == Method.UnitTest ? Fails : Passes(), Method.Walk, Method.UnitTest));

    [Fact]
    public void A_crash_is_reported_as_a_crash_unless_another_run_breaks_a_property()
    {
        var crash = new Outcome(new(Fate.Exception, "thrown"));
        Assert.Equal("Hostile Hostile Walk Walk: Exception",
            Try(_ => crash, Method.Hostile, Method.Walk, Method.UnitTest));
        Assert.Equal("Hostile Hostile Walk: Invariant",
            Try(check => check.Method == Method.Hostile ? crash : Fails, Method.Hostile, Method.Walk));
    }

    [Fact]
    public void The_pinned_hash_counts_only_if_nothing_else_finds_the_mutant()
    {
        Assert.Equal("UnitTest: UnitTestOnly", Try(_ => Fails, Method.UnitTest, Method.Pin));
        Assert.Equal("UnitTest Pin: PinnedOnly", Try(_ => new() { Hash = "other" }, Method.UnitTest, Method.Pin));
    }

    [Fact]
    public void A_mutant_that_no_check_reaches_survives_without_a_run() => Assert.Equal(": Survived", Try(_ => Fails));

    [Fact]
    public void A_mutant_of_a_static_field_gets_its_own_process_and_all_checks() =>
        Assert.Equal("Reset Start Hostile Hostile Walk Walk UnitTest Pin Reset: Survived",
            Try(_ => Passes(), Method.Start));

    [Fact]
    public void A_goal_is_lost_only_if_no_run_reaches_it()
    {
        Assert.Equal("Walk Walk: LostGoal", Try(_ => Passes(elected: 0), Method.Walk));
        Assert.Equal("Walk Walk: Survived", Try(check => Passes(elected: check.Round), Method.Walk));
    }

    [Fact]
    public void The_control_run_rejects_a_failing_check_and_a_cache()
    {
        var visits = 100;
        Assert.Throws<InvalidDataException>(() => Control(_ => Fails));
        Assert.Throws<InvalidDataException>(() => Control(_ => Passes() with { Visits = [visits--] }));
    }

    [Theory, Trait("Tier", "Full")]
    [InlineData("while :; do :; done", "no result")]
    [InlineData("echo Stack overflow. >&2; exit 1", "crashed: Stack overflow.")]
    public void A_process_that_hangs_or_crashes_is_reported_and_replaced(string fault, string details)
    {
        using var worker = new WorkerProcess("sh", "-c", $"read order; echo {{}}; read order; {fault}");
        Assert.Null(Run().Failure);
        Assert.Contains(details, Run().Failure!.Details, StringComparison.Ordinal);
        Assert.Null(Run().Failure);

        Outcome Run() => worker.Run(Check.Start, 0, limitSeconds: 0.2);
    }

    private static Outcome Passes(long elected = 10) =>
        new() { Steps = 1, Goals = new Dictionary<string, long> { ["elected"] = elected } };

    private static ControlRun Control(Func<Check, Outcome> answer) =>
        ControlRun.Make(new FakeWorker(answer), [new(Method.Hostile, "spec"), new(Method.Walk, "world")],
            [new(Method.UnitTest, "test")], new(Method.Pin, "core"), steps: 10);

    /// <summary>Tries out the mutation testing tool on fake tests. <c>reaching</c> says which fake tests claim to
    /// execute the mutated code. <c>withMutant</c> decides whether each fake test passes or fails. Returns the names of
    /// the fake tests that ran, followed by the tool's verdict, such as "Survived".</summary>
    private static string Try(Func<Check, Outcome> withMutant, params Method[] reaching)
    {
        var control = Control(check => Passes() with { Visits = [reaching.Contains(check.Method) ? 1 : 0] });
        var worker = new FakeWorker(withMutant);
        var verdict = new Trial(worker, control, mutant: 0, steps: 2).Run();
        return $"{string.Join(' ', worker.Log)}: {verdict.Fate}";
    }

    private sealed class FakeWorker(Func<Check, Outcome> answer) : IWorker
    {
        public List<string> Log { get; } = [];

        public void Reset() => Log.Add("Reset");

        public Outcome Run(Check check, int mutant, double limitSeconds)
        {
            if (mutant != MutantSwitch.None) Log.Add($"{check.Method}");
            return answer(check);
        }
    }
}
