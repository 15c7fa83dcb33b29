using Reference.Checking;

namespace Reference.Worlds.Partitions;

/// <summary>A simulation that can repeat a step with the correct protocol rules, to show the effect of an injected
/// bug.</summary>
internal interface IComparableWorld<TSelf> where TSelf : class
{
    /// <summary>A hash of the simulation's state, used to detect whether an injected bug has changed the result of a
    /// step.</summary>
    ulong StateHash { get; }

    /// <summary>Returns a copy of the simulation that has the same state, but no injected bugs.</summary>
    TSelf WithoutBugs();

    /// <summary>Executes an event, even if the event exceeds a configured limit such as the number of
    /// crashes.</summary>
    TSelf? Force(Move move);

    Cause CauseOf(Move move);

    IEnumerable<DiagramRow> ChangesSince(TSelf before);
}

/// <summary>Describes a simulation step, and marks where an injected bug made the step differ from the correct
/// protocol.</summary>
internal static class StepComparison
{
    public static IEnumerable<RunEvent> Describe<T>(T before, Move move, T after, int number)
        where T : class, IComparableWorld<T>
    {
        var actual = RowsOf(before, move, after);
        var wrong = Difference(before, move, after, actual);
        if (wrong is not null && !actual.Contains(wrong)) actual.Add(wrong);
        return actual.Select(row => row.ToRunEvent(number, row == wrong));
    }

    /// <summary>Returns the events that can happen within the limits of a simulation.</summary>
    public static List<Move> ListMoves<T>(this T world) where T : class, IWorld<T>
    {
        var moves = new List<Move>();
        world.Moves(moves);
        return moves;
    }

    private static DiagramRow? Difference<T>(T before, Move move, T after, List<DiagramRow> actual)
        where T : class, IComparableWorld<T>
    {
        try
        {
            var corrected = before.WithoutBugs();
            var result = corrected.Force(move);
            var expected = RowsOf(corrected, move, result);
            return actual.Except(expected).MinBy(row => row.IsMinor)
                ?? expected.Except(actual).MinBy(row => row.IsMinor)?.Negated()
                ?? (result?.StateHash == after.StateHash ? null : new(actual[^1].Node, "ignores the rule"));
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            return null; // An injected bug has led to a state that the correct state machines can't handle.
        }
    }

    private static List<DiagramRow> RowsOf<T>(T before, Move move, T? after) where T : class, IComparableWorld<T> =>
        [.. before.CauseOf(move).Rows, .. after?.ChangesSince(before) ?? []];
}
