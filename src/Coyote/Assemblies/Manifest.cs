using System.Reflection;
using System.Text.Json.Nodes;

namespace Reference.Coyote.Assemblies;

/// <summary>The test project's <c>deps.json</c>, which tells .NET the files of its assemblies.</summary>
internal sealed class Manifest
{
    private const string Ours = "Reference.Coyote.Rewritten/1.0.0";

    /// <summary>The version of a rewritten library. With its own, a later .NET would load the original instead.
    /// </summary>
    public static readonly Version Newest = new(65534, 0, 0, 0);

    private readonly string _path;
    private readonly JsonNode _root;
    private readonly JsonObject _assets, _libraries;

    public Manifest(string path)
    {
        (_path, _root) = (path, JsonNode.Parse(File.ReadAllText(path))!);
        _assets = _root["targets"]![$"{_root["runtimeTarget"]!["name"]}"]!.AsObject();
        _libraries = _root["libraries"]!.AsObject();
        _assets.Remove(Ours);
        _libraries.Remove(Ours);
        Projects = FilesOf("runtime", "project");
        Packages = FilesOf("runtime", "package", "reference");
        PerPlatform = FilesOf("runtimeTargets", "package");
    }

    public HashSet<string> Projects { get; }

    public HashSet<string> Packages { get; }

    /// <summary>The assemblies of which .NET loads another copy, from the folder <c>runtimes</c>.</summary>
    public HashSet<string> PerPlatform { get; }

    /// <summary>Saves a copy in which these output files override those of the shared frameworks. .NET loads the higher
    /// version, and takes that from the first entry for a file.</summary>
    public void Prefer(IEnumerable<string> names, string folder)
    {
        var files = new JsonObject(names.Select(name => KeyValuePair.Create<string, JsonNode?>(name, new JsonObject
        {
            ["assemblyVersion"] = $"{AssemblyName.GetAssemblyName(name).Version}",
            ["fileVersion"] = $"{Newest}",
        })));
        if (files.Count > 0)
        {
            _assets.Insert(0, Ours, new JsonObject { ["runtime"] = files });
            _libraries.Insert(0, Ours, new JsonObject { ["type"] = "reference", ["sha512"] = "" });
        }
        File.WriteAllText(Path.Join(folder, Path.GetFileName(_path)), _root.ToString());
    }

    private HashSet<string> FilesOf(string group, params string[] types) =>
    [
        .. from library in _assets
           where types.Contains($"{_libraries[library.Key]?["type"]}")
           from file in library.Value![@group]?.AsObject() ?? []
           select Path.GetFileName(file.Key),
    ];
}
