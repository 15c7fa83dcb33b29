using System.Text.Json.Nodes;

namespace Reference.Hosting;

/// <summary>Builds JSON from collections. These methods need no reflection, so they work in a native
/// executable.</summary>
public static class Json
{
    public static JsonArray ToJson<T>(this IEnumerable<T> items, Func<T, JsonNode?> convert) =>
        new([.. items.Select(convert)]);
}
