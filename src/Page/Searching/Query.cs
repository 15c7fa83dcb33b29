using Reference.Checking.Playing;
using Reference.Worlds.Playground;

namespace Reference.Page.Searching;

/// <summary>A user's request to find a simulated run that meets the given conditions.</summary>
/// <param name="Scenario">The simulation, and the rules that are switched off.</param>
/// <param name="Conditions">The names of the conditions.</param>
/// <param name="StartsNow">Whether the search starts as soon as its address is opened.</param>
public sealed record Query(Scenario Scenario, ImmutableArray<string> Conditions, bool StartsNow = false)
{
    /// <summary>The search keyword for "find a simulated run that violates an invariant".</summary>
    public const string Broken = "broken";

    public static Query Parse(string address)
    {
        var values = Address.Parameters(address);
        return new(new(values.GetValueOrDefault("world", "oracle"), values.GetValueOrDefault("off", "")),
            [.. values.GetValueOrDefault("where", Broken).Split(',', StringSplitOptions.RemoveEmptyEntries)],
            values.ContainsKey("start"));
    }

    /// <summary>Returns the part of the web address that begins with <c>#</c>.</summary>
    public override string ToString() => $"#find?world={Scenario.World}&off={Scenario.Off}"
        + $"&where={string.Join(',', Conditions)}{(StartsNow ? "&start=now" : "")}";
}
