using System.Text.Json.Nodes;

namespace Reference.Checking.Tools;

/// <summary>Formats a list of counters as text or as JSON. Each counter has a name and a value.</summary>
internal static class Counts
{
    public static string ToText(this IEnumerable<KeyValuePair<string, long>> counts) =>
        string.Join(", ", counts.Select(count => $"{count.Key} {count.Value:N0}").DefaultIfEmpty("none"));

    public static JsonObject ToJson(this IEnumerable<KeyValuePair<string, long>> counts) =>
        new(counts.Select(count => new KeyValuePair<string, JsonNode?>(count.Key, count.Value)));
}
