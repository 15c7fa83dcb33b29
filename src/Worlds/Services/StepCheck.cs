using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>Finds the first invariant of the coordination service that a server's step breaks.</summary>
internal static class StepCheck
{
    /// <summary>Checks the latest step of a history.</summary>
    public static Broken? Of(ServiceHistory history)
    {
        var (_, before, input, step) = history.Latest!;
        return First(Invariants.OfServers, step.State, input)
            ?? First(Invariants.OfSteps, (before, step.State), input)
            ?? First(ServiceHistory.Invariants, history, input);
    }

    public static Broken? First<T>(ImmutableArray<Invariant<T>> invariants, T value, Input input) =>
        invariants.FirstOrDefault(invariant => !invariant.Holds(value)) is { } broken
            ? new(broken.Rule, broken.Claim, $"after {input}")
            : null;
}
