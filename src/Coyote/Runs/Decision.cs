namespace Reference.Coyote.Runs;

/// <summary>A point at which a run has <paramref name="Count"/> options. The first is the plain one.</summary>
/// <param name="Threads">The threads that can take the next step, or null if the test draws a value.</param>
/// <param name="CanGoOn">Whether the first thread is the running one, so that any other option preempts it.</param>
/// <param name="IsAtRest">Whether all threads wait for the clock.</param>
internal readonly record struct Decision(
    int Count, ExploredThread[]? Threads = null, bool CanGoOn = false, bool IsAtRest = false)
{
    public int CostOf(int option) => CanGoOn && option > 0 ? 1 : 0;
}

/// <summary>Makes the decisions of one run after another.</summary>
internal interface IDecider
{
    /// <summary>Numbers the test's descriptions of its state, if the search compares them.</summary>
    Func<object, int>? NumberOfState => null;

    /// <summary>Returns an option, or null to end a run that can show nothing new.</summary>
    int? Decide(Execution run, Decision decision);

    /// <summary>Learns from a run that has passed, and returns whether another is needed.</summary>
    bool PrepareNext(Execution run);
}

/// <summary>Replays one run, given the decisions that didn't take the first option.</summary>
internal sealed class Replay(IEnumerable<Detour> detours) : IDecider
{
    private readonly ILookup<int, ulong> _options = detours.ToLookup(detour => detour.Step, detour => detour.To);

    public int? Decide(Execution run, Decision decision) =>
        Math.Min((int)_options[run.Decisions].FirstOrDefault(), decision.Count - 1);

    public bool PrepareNext(Execution run) => false;
}
