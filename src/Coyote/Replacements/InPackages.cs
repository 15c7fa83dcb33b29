using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;
using CoyoteSemaphore = Microsoft.Coyote.Rewriting.Types.Threading.SemaphoreSlim;

namespace Reference.Coyote.Replacements;

/// <summary>Gives each run the same numbers, so that a retry with jitter can be replayed.</summary>
[Replaces(typeof(Random), OnlyInPackages = true)]
internal sealed class PackageRandoms : Random
{
    private static readonly ConditionalWeakTable<Run, Random> OfRun = [];

    private static Random Source => Run.Current is { } run ? OfRun.GetValue(run, _ => new(1)) : Random.Shared;

    public static new Random Shared { get; } = new PackageRandoms();

    public static Random New() => Shared;

    public override int Next() => Source.Next();

    public override int Next(int minValue, int maxValue) => Source.Next(minValue, maxValue);

    public override void NextBytes(byte[] buffer) => Source.NextBytes(buffer);

    protected override double Sample() => Source.NextDouble();
}

[Replaces(typeof(SynchronizationContext), OnlyInPackages = true)]
internal static class PackageContexts
{
    /// <summary>Without Coyote's context, the next <c>await</c> would resume on the thread pool.</summary>
    public static void SetSynchronizationContext(SynchronizationContext? context)
    {
        if (Run.Current is { } run) context ??= (SynchronizationContext?)Internals.Member(run.Runtime, "SyncContext");
        SynchronizationContext.SetSynchronizationContext(context);
    }
}

/// <summary>Coyote's semaphore belongs to one run, but one in a static field must serve all later tests.</summary>
[Replaces(typeof(SemaphoreSlim), OnlyInPackages = true)]
internal static class PackageSemaphores
{
    public static SemaphoreSlim New(int count) => New(count, int.MaxValue);

    public static SemaphoreSlim New(int count, int most) =>
        Control.IsOn && new StackTrace().GetFrames().Any(frame => frame.GetMethod()?.Name == ".cctor")
            ? new(count, most)
            : CoyoteSemaphore.Create(count, most);
}

/// <summary>Coyote has no model of a <see cref="SpinLock"/>. So while a task holds one, no other may run and wait
/// for it.</summary>
internal static class PackageLocks
{
    public static void Enter()
    {
        if (Control.IsOn) SchedulingPoint.Suppress();
    }

    public static void Exit()
    {
        if (Control.IsOn) SchedulingPoint.Resume();
    }
}
