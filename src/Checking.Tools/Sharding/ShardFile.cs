using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Reference.Checking.Tools.Sharding;

/// <summary>The results of one shard, or of all shards after <see cref="Merge"/>.</summary>
/// <param name="Command">The name of the command.</param>
/// <param name="Arguments">Every argument that affects the results. They must be equal in all shards.</param>
/// <param name="Items">The result of each finished item, by its number.</param>
internal sealed record ShardFile(
    string Command, Shard Shard, JsonObject Arguments, ImmutableSortedDictionary<long, JsonNode> Items)
{
    /// <summary>The build that made the results. Another build may make other runs from the same seed.</summary>
    public string Version { get; init; } =
        Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
        ?? "";

    /// <summary>Writes the file under another name first, so that a killed process leaves no half.</summary>
    public void Save(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        File.WriteAllText($"{path}.part", new JsonObject
        {
            ["command"] = Command,
            ["shard"] = $"{Shard}",
            ["version"] = Version,
            ["arguments"] = Arguments.DeepClone(),
            ["items"] = new JsonObject(
                Items.Select(item => KeyValuePair.Create($"{item.Key}", (JsonNode?)item.Value.DeepClone()))),
        }.ToJsonString() + "\n");
        File.Move($"{path}.part", path, overwrite: true);
    }

    /// <summary>Reads the files of all shards of one run, and returns their items together.</summary>
    /// <exception cref="InvalidDataException">A shard is missing, repeated, damaged or from another run.</exception>
    public static ShardFile Merge(IReadOnlyList<string> paths)
    {
        var shards = paths.Select(path => (Path: path, File: Load(path))).ToList();
        var first = shards[0].File;
        foreach (var (path, file) in shards)
            if (first.Differences(file).FirstOrDefault() is { } difference)
                throw new InvalidDataException($"{shards[0].Path} and {path} are from different runs: {difference}.");
        if (shards.GroupBy(shard => shard.File.Shard).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new InvalidDataException(
                $"Shard {twice.Key} is repeated, in {Words.List(twice.Select(shard => shard.Path))}. Pass it once.");
        var missing = Enumerable.Range(0, first.Shard.Count).Select(index => first.Shard with { Index = index })
            .Except(shards.Select(shard => shard.File.Shard)).ToList();
        if (missing.Count > 0)
            throw new InvalidDataException($"Shard {missing[0]} of {first.Command} is missing"
                + $"{(missing.Count > 1 ? $", and {missing.Count - 1} more" : "")}. Pass the files of all shards.");
        return first with
        {
            Shard = Shard.Whole,
            Items = shards.SelectMany(shard => shard.File.Items).ToImmutableSortedDictionary(),
        };
    }

    private IEnumerable<string> Differences(ShardFile other)
    {
        if (Command != other.Command) yield return $"the commands are {Command} and {other.Command}";
        if (Shard.Count != other.Shard.Count) yield return $"the shards are {Shard} and {other.Shard}";
        if (Version != other.Version) yield return $"the program's versions are {Version} and {other.Version}";
        foreach (var name in Arguments.Concat(other.Arguments).Select(argument => argument.Key))
            if (!JsonNode.DeepEquals(Arguments[name], other.Arguments[name]))
                yield return $"{name} is {Text(Arguments[name])} and {Text(other.Arguments[name])}";

        static string Text(JsonNode? value) => value?.ToJsonString() ?? "not set";
    }

    private static ShardFile Load(string path)
    {
        try
        {
            if (JsonNode.Parse(File.ReadAllText(path)) is JsonObject json && (string?)json["command"] is { } command
                && Shard.Parse((string?)json["shard"] ?? "") is { } shard && (string?)json["version"] is { } version
                && json["arguments"] is JsonObject arguments && json["items"] is JsonObject items
                && items.All(item => item.Value is not null && shard.Has(long.Parse(item.Key))))
                return new(command, shard, arguments,
                    items.ToImmutableSortedDictionary(item => long.Parse(item.Key), item => item.Value!))
                { Version = version };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException
            or OverflowException or ArgumentException)
        {
            throw new InvalidDataException($"{path} is damaged, or isn't the result of a shard: {e.Message}");
        }
        throw new InvalidDataException($"{path} isn't the result of a shard. Write one with --shard and --json.");
    }
}
