using System.Text.Json.Nodes;

namespace Reference.Integration.Release;

internal static class JsonKeys
{
    /// <summary>Returns the path of every key in a JSON text, such as <c>.bugs[].id</c>.</summary>
    public static IEnumerable<string> In(string json) => Below("", JsonNode.Parse(json));

    private static IEnumerable<string> Below(string path, JsonNode? node) => node switch
    {
        JsonObject keys => keys.SelectMany(key => Below($"{path}.{key.Key}", key.Value).Prepend($"{path}.{key.Key}")),
        JsonArray items => items.SelectMany(item => Below($"{path}[]", item)),
        _ => [],
    };
}
