using System.Diagnostics;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>A retry with jitter must replay, also where the test allows itself really random values.</summary>
[Replaces(typeof(Random), OnlyInPackages = true)]
internal static class PackageRandoms
{
    public static Random Shared { get; } = new Randoms(isInPackage: true);

    public static Random New() => Shared;
}

/// <summary>A package may keep its GUIDs in a static table, where those of a repeated run would collide.</summary>
[Replaces(typeof(Guid), OnlyInPackages = true)]
internal static class PackageGuids
{
    public static Guid NewGuid() => Guid.NewGuid();

    public static Guid CreateVersion7() => Guid.CreateVersion7();

    public static Guid CreateVersion7(DateTimeOffset time) => Guid.CreateVersion7(time);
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

/// <summary>The first edition doesn't switch at a package's static semaphore.</summary>
[Replaces(typeof(SemaphoreSlim), OnlyInPackages = true)]
internal static class PackageSemaphores
{
    public static SemaphoreSlim New(int count) => New(count, int.MaxValue);

    public static SemaphoreSlim New(int count, int most) =>
        Run.Current is not { IsFirstEdition: false } && Control.IsOn
        && new StackTrace().GetFrames().Any(frame => frame.GetMethod()?.Name == ".cctor")
            ? new(count, most)
            : RunSemaphore.Create(count, most);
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
