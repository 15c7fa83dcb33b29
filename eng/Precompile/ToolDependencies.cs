using System.Text.Json.Nodes;

namespace Reference.Precompile;

/// <summary>Lists the precompiled files in the tool's <c>deps.json</c>, as NuGet does for a library's users. .NET then
/// takes them on their platform, while other platforms and the commands that rewrite code take the originals.</summary>
internal static class ToolDependencies
{
    public static void AddPrecompiled(string work, string original, string changed)
    {
        var root = JsonNode.Parse(File.ReadAllText(original))!;
        var libraries = root["targets"]![(string)root["runtimeTarget"]!["name"]!]!.AsObject();
        foreach (var file in Directory.GetFiles(Path.Combine(work, "runtimes"), "*.dll", SearchOption.AllDirectories))
        {
            var path = Path.GetRelativePath(work, file).Replace('\\', '/');
            foreach (var library in With(Path.GetFileName(file)).DefaultIfEmpty(With("Reference.Hosting.dll").First()))
            {
                (library["runtimeTargets"] ??= new JsonObject())[path] =
                    new JsonObject { ["rid"] = path.Split('/')[1], ["assetType"] = "runtime" };
            }
        }
        File.WriteAllText(changed, root.ToString());

        // The SDK lists the file of a project under two libraries.
        IEnumerable<JsonNode> With(string name) => libraries.Select(library => library.Value!).Where(library =>
            library["runtime"]?.AsObject().Any(asset => Path.GetFileName(asset.Key) == name) == true);
    }
}
