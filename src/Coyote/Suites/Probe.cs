using System.Diagnostics;
using Reference.Coyote.Runs;
using Specification = Microsoft.Coyote.Specifications.Specification;

namespace Reference.Coyote.Suites;

/// <summary>What a run of a marked test can do before each step, without changing its order.</summary>
internal static class Probe
{
    public const string TooLong = "A run takes more than";

    private const int FirstWaitMs = 250;

    public static void LimitTo(TimeSpan limit)
    {
        var clock = Stopwatch.StartNew();
        BeforeEachStep(() =>
        {
            if (clock.Elapsed > limit) Specification.Assert(false, $"{TooLong} {limit.TotalSeconds:F0} s.");
        });
    }

    /// <summary>Whenever all tasks wait, threads outside the run get real time to wake one, though ever less.</summary>
    public static void WaitForRealThreads()
    {
        var (run, waits) = (Run.Current!, 0);
        var runtimeLock = Internals.LockOf(run.Runtime);
        BeforeEachStep(() =>
        {
            if (waits < FirstWaitMs && run.Clock!.AllWait) Monitor.Wait(runtimeLock, FirstWaitMs / ++waits);
        });
    }

    /// <summary>Coyote calls this under its lock, before it looks for a deadlock.</summary>
    public static void BeforeEachStep(Action action) => Specification.RegisterStateHashingFunction(() =>
    {
        action();
        return 0;
    });
}
