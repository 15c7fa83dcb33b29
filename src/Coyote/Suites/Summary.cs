using System.Text.RegularExpressions;

namespace Reference.Coyote.Suites;

/// <summary>The file in the output folder that says what Coyote has done with each marked test of this process.
/// </summary>
internal static class Summary
{
    private static readonly Lock Writing = new();
    private static bool _hasBegun;

    public static void Add(string verdict, int runs, TimeSpan time, string test, string reason)
    {
        var path = Path.Join(AppContext.BaseDirectory, "coyote-results.tsv");
        string[] cells = [verdict, $"{runs}", FormattableString.Invariant($"{time.TotalSeconds:F2}"), test, reason];
        var line = string.Join('\t', cells.Select(cell => Regex.Replace(cell, @"[\s\p{C}]+", " ")));
        try
        {
            lock (Writing)
            {
                if (!_hasBegun) File.WriteAllLines(path, ["verdict\truns\tseconds\ttest\treason"]);
                _hasBegun = true;
                File.AppendAllLines(path, [line]);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Console.WriteLine($"Coyote can't write {path}: {line}");
        }
    }
}
