namespace Reference.Checking;

/// <summary>Helps to build English sentences.</summary>
public static class Words
{
    public static string Capital(string text) => text.Length == 0 ? text : char.ToUpperInvariant(text[0]) + text[1..];

    /// <summary>Lists items as a sentence does: "1, 2 and 3".</summary>
    public static string List<T>(IEnumerable<T> items, string ifEmpty = "nothing") =>
        items.Select(item => $"{item}").ToArray() switch
        {
            [] => ifEmpty,
            [var only] => only,
            [.. var first, var last] => $"{string.Join(", ", first)} and {last}",
        };

    /// <summary>Returns a number with its noun: "1 step" or "2 steps".</summary>
    public static string Count(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count:N0} {noun}s";
}
