using Reference.Checking;

namespace Reference.Worlds.Partitions;

/// <summary>A simulation that can repeat a step with the correct protocol rules, to show the effect of an injected
/// bug.</summary>
internal interface IComparableWorld<TSelf> where TSelf : class
{
    /// <summary>A hash of the simulation's state, used to detect whether an injected bug has changed the result of a
    /// step.</summary>
    ulong Outcome { get; }

    /// <summary>Returns a copy of the simulation that has the same state, but no injected bugs.</summary>
    TSelf Corrected();

    /// <summary>Executes an event, even if the event exceeds a configured limit such as the number of
    /// crashes.</summary>
    TSelf? Force(Move move);

    Cause CauseOf(Move move);

    IEnumerable<Happening> ChangesSince(TSelf before);
}

/// <summary>Describes a simulation step, and marks where an injected bug made the step differ from the correct
/// protocol.</summary>
internal static class StepComparison
{
    public static IEnumerable<RunEvent> Tell<T>(T before, Move move, T after, int number)
        where T : class, IComparableWorld<T>
    {
        var actual = Happenings(before, move, after);
        var wrong = Difference(before, move, after, actual);
        if (wrong is not null && !actual.Contains(wrong)) actual.Add(wrong);
        return actual.Select(happening => happening.InStep(number, happening == wrong));
    }

    /// <summary>Returns the events that can happen within the limits of a simulation.</summary>
    public static List<Move> Listed<T>(this T world) where T : class, IWorld<T>
    {
        var moves = new List<Move>();
        world.Moves(moves);
        return moves;
    }

    private static Happening? Difference<T>(T before, Move move, T after, List<Happening> actual)
        where T : class, IComparableWorld<T>
    {
        try
        {
            var corrected = before.Corrected();
            var result = corrected.Force(move);
            var expected = Happenings(corrected, move, result);
            return actual.Except(expected).MinBy(happening => happening.IsMinor)
                ?? expected.Except(actual).MinBy(happening => happening.IsMinor)?.Negated()
                ?? (result?.Outcome == after.Outcome ? null : new(actual[^1].Node, "ignores the rule"));
        }
        catch (Exception e) when (Thrown.IsByCore(e))
        {
            return null; // An injected bug has led to a state that the correct state machines can't handle.
        }
    }

    private static List<Happening> Happenings<T>(T before, Move move, T? after) where T : class, IComparableWorld<T> =>
        [.. before.CauseOf(move).Rows, .. after?.ChangesSince(before) ?? []];
}
