namespace Reference.Coyote;

/// <summary>What an exhaustive search without a failure has shown. Its text says the same.</summary>
public sealed class ExplorationResult
{
    private const string Assumption = " This assumes sequentially consistent memory.";

    private readonly string? _whyIncomplete;

    internal ExplorationResult(int schedules, int? preemptions, int? states, string? whyIncomplete) =>
        (Schedules, Preemptions, States, _whyIncomplete) = (schedules, preemptions, states, whyIncomplete);

    /// <summary>Whether the test passes in every schedule, if memory is sequentially consistent. A processor or
    /// compiler that reorders accesses can still break it.</summary>
    public bool IsComplete => _whyIncomplete is null;

    /// <summary>How many schedules were run for this result. Each stands for all that only swap independent steps.
    /// </summary>
    public int Schedules { get; }

    /// <summary>If the search has stopped early, all schedules with up to this many preemptions have passed. Null if it
    /// has run to its end, or hasn't finished even those without a preemption.</summary>
    public int? Preemptions { get; }

    /// <summary>How many different states the test has described, or null if it describes none.</summary>
    public int? States { get; }

    /// <inheritdoc/>
    public override string ToString()
    {
        var schedules = Schedules == 1 ? "1 schedule" : FormattableString.Invariant($"{Schedules:N0} schedules");
        var states = States is { } count ? FormattableString.Invariant($", {count:N0} states") : "";
        return IsComplete ? $"The test passes in every schedule ({schedules}{states}).{Assumption}"
            : Preemptions is { } most ? $"The test passes in every schedule with up to {most} "
                + $"{(most == 1 ? "preemption" : "preemptions")} ({schedules}{states}). But {_whyIncomplete}."
                + Assumption
            : $"The test passes in some schedules ({schedules}{states}). But {_whyIncomplete}.";
    }
}
