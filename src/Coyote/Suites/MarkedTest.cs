using System.Diagnostics;
using Microsoft.Coyote;
using Microsoft.Coyote.SystematicTesting;
using Reference.Coyote.Harnesses;
using Reference.Coyote.Reports;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Suites;

/// <summary>Explores a test that has an <see cref="UnderCoyoteAttribute"/>. It wasn't written for Coyote, so this tells
/// a bug from a test that Coyote can't control or repeat.</summary>
[StackTraceHidden]
internal sealed class MarkedTest(UnderCoyoteAttribute settings, Harness harness, Lifecycle lifecycle)
{
    /// <summary>A test that fails in so many schedules in a row is taken to fail in all.</summary>
    private const uint Probes = 20;

    /// <summary>How long we wait outside Coyote for code that may never end.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly Stopwatch _clock = new();
    private (string Verdict, string Reason) _outcome = ("failed", "");
    private bool _hasTasks;

    /// <summary>Checks the settings, and notes a test that we won't call.</summary>
    public bool IsLeftToFramework()
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(settings.Runs, nameof(settings.Runs));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(settings.Seconds, 0, nameof(settings.Seconds));
        if ((settings.Exclude ?? lifecycle.Obstacle) is not { } reason) return false;
        _outcome = (settings.Exclude is null ? "not explored" : "excluded", reason);
        Record(runs: 0);
        if (settings.Exclude is null) GiveUp(reason, skips: false);
        return true;
    }

    /// <summary>Returns if the test has passed.</summary>
    public void Judge()
    {
        OnOwnThread(lifecycle.TakeOver).Wait(Patience);
        _clock.Start();
        using var results = new NUnitResults();
        var search = new Search(Configure, configuration =>
        {
            FinishTearDown();
            return TestingEngine.Create(configuration, () =>
            {
                results.BeginRun();
                Run.Current!.Faults.AreAllowed = !settings.Strict;
                lifecycle.RunOnce();
                _hasTasks |= Internals.NextIdOf(Run.Current.Runtime) > 1;
            });
        });
        try
        {
            if (CoyoteTest.ReplayedPlan() is { } plan) Conclude(search.Replay(plan), "replayed");
            else Explore(search);
        }
        finally
        {
            FinishTearDown();
            Record(search.Runs);
        }
    }

    private void Explore(Search search)
    {
        // The second sample begins with the same schedule again, which shows whether the test can be repeated.
        var failure = search.Sample(1);
        if (failure is null && _hasTasks && settings.Runs > 1)
        {
            var budget = TimeSpan.FromSeconds(Math.Min(settings.Seconds, int.MaxValue));
            failure = search.Sample((uint)settings.Runs - 1, budget - _clock.Elapsed);
        }

        var isFirst = search.Runs == 1;
        if (failure is null) Conclude(null, _hasTasks ? "explored" : "sequential");
        else if (failure.Bug.StartsWith($"Invoking '{nameof(CoyoteTest)}'", StringComparison.Ordinal))
        {
            RunPlainly();
            _outcome = ("excluded", $"It calls {nameof(CoyoteTest)} itself.");
        }
        else if (settings.Strict) Fail();
        else if (failure.IsUncontrolled || failure.Bug.StartsWith("Executing thread", StringComparison.Ordinal)
            || (isFirst && failure.Bug.StartsWith("Scheduling steps bound", StringComparison.Ordinal)))
        {
            RunPlainly();
            GiveUp(Remedy.WithoutSettings(Report.Tidy(failure.Bug)));
        }
        else if (search.Runs > 2 || IsVerdictOfCoyote(failure) || PassesSometimes(search)) Fail();
        else if (!isFirst)
        {
            GiveUp("It passes only once, so it depends on state that runs share, such as a static field or a fixture. "
                + Report.Tidy(failure.Bug));
        }
        else if (!RunPlainly(mayHang: failure.Kind == "Deadlock")) Fail();
        else
        {
            GiveUp("It fails in each schedule tried, but passes without Coyote, so it may depend on real threads or "
                + $"real time. {Report.Tidy(failure.Bug)}");
        }

        void Fail() => CoyoteTest.ThrowIfFailed(search.WithReport(search.Shrink(failure)), test: lifecycle.Name);
    }

    /// <summary>A test that passes without Coyote doesn't disprove a race on a collection.</summary>
    private static bool IsVerdictOfCoyote(Failure failure) =>
        failure.Bug.StartsWith("Race on", StringComparison.Ordinal);

    private static bool PassesSometimes(Search search) => Plan.SeriesOf(Probes)
        .SelectMany(series => Enumerable.Range(0, (int)series.Runs)
            .Select(index => series.First with { Seed = series.First.Seed + (uint)index }))
        .Prepend(Plan.SeriesOf(1).First().First with { Detours = [] }).Any(search.Passes);

    private void Conclude(Failure? failure, string verdict)
    {
        CoyoteTest.ThrowIfFailed(failure, test: lifecycle.Name);
        _outcome = (verdict, "");
    }

    private void GiveUp(string reason, bool skips = true)
    {
        _outcome = ("not explored", reason);
        var message = $"Coyote hasn't explored {lifecycle.DisplayName}. {reason}";
        if (settings.Strict) throw new InvalidOperationException(message);
        if (skips && harness.Skipping(message) is { } skip) throw skip;
        Console.WriteLine(message);
    }

    /// <summary>Runs the test without Coyote, and returns whether it has ended.</summary>
    private bool RunPlainly(bool mayHang = false)
    {
        FinishTearDown();
        var test = OnOwnThread(lifecycle.RunOnce);
        if (mayHang && Task.WaitAny([test], Patience) < 0) return false;
        _outcome = ("not explored", "It fails or skips itself without Coyote too.");
        test.GetAwaiter().GetResult();
        return true;
    }

    /// <summary>A stopped run gets its teardown in a run of its own, which ends even if it waits for a stopped task.
    /// </summary>
    private void FinishTearDown()
    {
        while (lifecycle.NeedsTearDown)
        {
            new Search(Configure, configuration => TestingEngine.Create(configuration, () =>
            {
                using var isolated = NUnitResults.Isolate();
                _ = lifecycle.TearDown();
            })).Sample(1);
        }
    }

    private void Configure(Configuration configuration)
    {
        if (!settings.Strict) configuration.WithLongestStall(TimeSpan.Zero);
    }

    /// <summary>On the framework's thread, a wait could block the context in which the code wants to go on.</summary>
    private static Task OnOwnThread(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Record(int runs) =>
        Summary.Add(_outcome.Verdict, runs, _clock.Elapsed, lifecycle.DisplayName, _outcome.Reason);
}
