using System.Diagnostics;
using System.Runtime.InteropServices.JavaScript;
using System.Runtime.Versioning;
using Reference.Checking.Playing;
using Reference.Worlds.Playground;

namespace Reference.Page.Searching;

/// <summary>The web page's long-running calculations. The script <c>worker.js</c> runs them in a web worker.</summary>
[SupportedOSPlatform("browser")]
public static partial class Jobs
{
    private const int EnoughRuns = 200, ReportMs = 150, LongestMs = 8_000;

    private static IEnumerator<Odds>? _odds;

    /// <summary>Searches for a simulated run that matches a query, and returns the run's web address. If no run is
    /// found, returns a message that says how much was searched.</summary>
    [JSExport]
    public static string Search(string query, [JSMarshalAs<JSType.Function<JSType.String>>] Action<string> progress)
    {
        var (scenario, conditions, _) = Query.Parse(query);
        var result = RunSearch.Find(scenario, conditions, progress);
        if (result.Moves is not { } moves) return result.Explanation;
        var run = new Address(scenario.World, scenario.Off, MoveText.Write(moves));
        return $"{run}&where={string.Join(',', conditions)}&note={Uri.EscapeDataString(result.Explanation)}";
    }

    /// <summary>Starts estimating how the risk of an invariant violation changes during a simulated run. The URL
    /// <c>address</c> describes the run. The estimator tries many random continuations from evenly spaced steps of the
    /// run, and counts how many of them fail.</summary>
    [JSExport]
    public static void BeginOdds(string address) => _odds = Reports(Address.Parse(address)).GetEnumerator();

    /// <summary>Returns a better estimate of the risk that a simulated run will violate an invariant. Each call tries
    /// more random continuations of the run. Returns null once the estimation has finished. Call
    /// <see cref="BeginOdds"/> first.</summary>
    [JSExport]
    public static string? NextOdds() => _odds!.MoveNext() ? $"{_odds.Current}" : null;

    private static IEnumerable<Odds> Reports(Address address)
    {
        var (last, _) = address.Replay(Moment.First(new Scenario(address.World, address.Off).Stage()));
        var (clock, due) = (Stopwatch.StartNew(), 0L);
        foreach (var odds in Odds.Estimate(new(last)).Take(EnoughRuns))
        {
            if (clock.ElapsedMilliseconds < due && odds.Runs < EnoughRuns) continue;
            yield return odds;
            due = clock.ElapsedMilliseconds + ReportMs;
            if (due > LongestMs) yield break;
        }
    }
}
