using System.Globalization;
using System.Text.Json;

namespace Reference.Systematic.Coyote;

/// <summary>The results of a search for bugs with Microsoft Coyote.</summary>
/// <remarks><paramref name="Uncontrolled"/> lists calls that Coyote couldn't control. Such a call makes a schedule
/// impossible to repeat. <paramref name="Reached"/> says how many schedules reached each goal, and
/// <paramref name="Bug"/> describes the first bug.</remarks>
public sealed record CoyoteReport(
    string World, string Strategy, long Iterations, double Seconds, int Bugs, ImmutableSortedSet<string> Uncontrolled,
    ImmutableSortedDictionary<string, long> Reached, string? Bug = null)
{
    /// <summary>The number of schedules that Coyote has tried per second.</summary>
    public double PerSecond => Iterations / Math.Max(Seconds, 1e-9);

    /// <summary>Combines the results of two searches for bugs that ran in parallel.</summary>
    public CoyoteReport Merge(CoyoteReport other) => this with
    {
        Iterations = Iterations + other.Iterations,
        Seconds = Math.Max(Seconds, other.Seconds),
        Bugs = Bugs + other.Bugs,
        Uncontrolled = Uncontrolled.Union(other.Uncontrolled),
        Reached = Reached.ToImmutableSortedDictionary(r => r.Key, r => r.Value + other.Reached[r.Key],
            StringComparer.Ordinal),
        Bug = Bug ?? other.Bug,
    };

    public string ToJson() => JsonSerializer.Serialize(new
    {
        world = World,
        strategy = Strategy,
        iterations = Iterations,
        seconds = Seconds,
        schedulesPerSecond = PerSecond,
        bugs = Bugs,
        uncontrolled = Uncontrolled.Count,
        uncontrolledCalls = Uncontrolled,
        reached = Reached,
        bug = Bug,
    });

    public static CoyoteReport FromJson(string json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        return new(
            root.GetProperty("world").GetString()!,
            root.GetProperty("strategy").GetString()!,
            root.GetProperty("iterations").GetInt64(),
            root.GetProperty("seconds").GetDouble(),
            root.GetProperty("bugs").GetInt32(),
            [.. root.GetProperty("uncontrolledCalls").EnumerateArray().Select(e => e.GetString()!)],
            root.GetProperty("reached").EnumerateObject()
                .ToImmutableSortedDictionary(p => p.Name, p => p.Value.GetInt64(), StringComparer.Ordinal),
            root.GetProperty("bug").GetString());
    }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"{World}, {Strategy}: {Iterations:N0} schedules in {Seconds:F1} s ({PerSecond:N0}/s), {Uncontrolled.Count} "
        + $"calls that Coyote can't control; reached "
        + $"{string.Join(", ", Reached.Select(r => $"{r.Key} {r.Value:N0}"))}; {(Bugs == 0 ? "no bug found" : Bug)}");
}
