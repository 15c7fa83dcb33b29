namespace Reference.Checking;

/// <summary>The last part of a random run, in which no fault begins or ends. Without it, the next fault would usually
/// restart a long deadline before that deadline is missed.</summary>
/// <param name="Tick">The kind of event that lets time pass. A check of recovery counts as one long tick.</param>
/// <param name="Ticks">How many of these events the longest deadline needs.</param>
/// <param name="GoesOn">Selects the events that still happen between the ticks. Faults never do.</param>
internal sealed record QuietEnd(int Tick, int Ticks = 1, Predicate<Move>? GoesOn = null)
{
    /// <summary>Limits the run of a livelocked protocol, whose clock never ticks.</summary>
    public const int MaxSteps = 10_000;
}

/// <summary>A world with a progress property.</summary>
internal interface IEndsQuietly
{
    /// <summary>The fault-free final phase that a random run gets after this state.</summary>
    QuietEnd? QuietEnd { get; }
}
