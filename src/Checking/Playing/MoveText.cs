using System.Globalization;

namespace Reference.Checking.Playing;

/// <summary>Encodes the events of a simulated run as a short text for a web address. For example,
/// <c>11_12.1_1.0.0.1</c> encodes three events, separated by underscores.</summary>
/// <remarks>Each event consists of the four numbers of its <see cref="Move"/>, without zeros at the end.</remarks>
public static class MoveText
{
    public static string Write(IEnumerable<Move> moves) => string.Join('_', moves.Select(move => move switch
    {
        { Detail: not 0 } => $"{move.Kind}.{move.Owner}.{move.Other}.{move.Detail}",
        { Other: not 0 } => $"{move.Kind}.{move.Owner}.{move.Other}",
        { Owner: not 0 } => $"{move.Kind}.{move.Owner}",
        _ => $"{move.Kind}",
    }));

    /// <exception cref="InvalidDataException">The text isn't a list of events.</exception>
    public static ImmutableArray<Move> Read(string text) =>
        [.. text.Split('_', StringSplitOptions.RemoveEmptyEntries).Select(ReadOne)];

    private static Move ReadOne(string text)
    {
        var (parts, numbers) = (text.Split('.'), new int[4]);
        for (var i = 0; i < parts.Length; i++)
            if (i == numbers.Length || !int.TryParse(parts[i], CultureInfo.InvariantCulture, out numbers[i]))
                throw new InvalidDataException($"'{text}' isn't a step of a run");
        return new(numbers[0], numbers[1], numbers[2], numbers[3]);
    }
}
