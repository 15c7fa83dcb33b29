using System.Runtime.CompilerServices;
using Reference.Coyote.Steps;

namespace Reference.Coyote.Runs;

/// <summary>Finds the thread of the caller.</summary>
internal sealed partial class ExploredThread
{
    /// <summary>How many static constructors the caller is in. Only the first run executes them.</summary>
    [ThreadStatic] public static int Initializers;

    [ThreadStatic] private static ExploredThread? _current;

    /// <summary>Until a search has begun in this process, the hooks that only it needs cost one comparison.</summary>
    public static bool HasSearched { get; set; }

    /// <summary>The caller, if it belongs to an exhaustive search and can be interrupted.</summary>
    public static ExploredThread? Current
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => HasSearched ? Find() : null;
    }

    /// <summary>Coyote interrupts the threads of a run that has ended, but one that never waits again would loop on.
    /// </summary>
    public static bool HasOutlivedRun => HasSearched && Initializers == 0
        && Run.Current is { Execution.IsOver: true } run && !Internals.IsRunning(run.Runtime);

    /// <summary>Records an access by this library's own code, without a scheduling point.</summary>
    public static void Touches(Location location, Use use) => Current?.Execution.Touch(location, use);

    private static ExploredThread? Find()
    {
        if (Run.Current?.Execution is not { IsOver: false } run || Initializers > 0) return null;
        if (!Internals.IsInsideCoyote) return _current ??= run.ThreadOf(Internals.OperationOfThread!);

        // Coyote evaluates a condition of the test after each step, so any step may be the one that ends the wait.
        if (!run.IsDeciding) run.Touch(Location.Anything, Use.Write);
        return null;
    }
}
