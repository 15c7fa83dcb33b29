using Reference.Hosting;

namespace Reference.Commands;

/// <summary>Apache's scripts that start a server.</summary>
internal static class StartTools
{
    /// <summary>Runs <c>kafka-server-start FILE [--override key=value]…</c>.</summary>
    public static Task<int> StartKafkaAsync(string[] arguments) =>
        BrokerImage.StandsForVariables(FileFirst("kafka-server-start", arguments)[0])
            ? Root.RunAsync(["container", "broker", .. arguments[1..]])
            : Root.RunAsync(["broker", "--config", .. arguments]);

    /// <summary>Runs <c>zookeeper-server-start FILE</c>.</summary>
    public static Task<int> StartZooKeeperAsync(string[] arguments) =>
        StartEnsembleAsync(FileFirst("zookeeper-server-start", arguments)[0], arguments[1..]);

    /// <summary>Starts an ensemble server with ZooKeeper's defaults, from a file or else from the variables.</summary>
    public static Task<int> StartEnsembleAsync(string? path, params string[] options)
    {
        ShortPauses.Restart();
        if (path is null) return Root.RunAsync(["container", "ensemble"]);
        var file = Properties.ReadFile(path);
        var given = file.Keys.ToList();
        EnsembleImage.OpenToAll(file);
        return Root.RunAsync(
        [
            "ensemble", "--config", path,
            .. file.Keys.Except(given).SelectMany(key => (string[])["--override", $"{key}={file.Find(key)}"]),
            .. options,
        ]);
    }

    private static string[] FileFirst(string name, string[] arguments) => arguments switch
    {
        ["-daemon", ..] => throw new UserError($"{name} has no -daemon here: end the line with & instead"),
        [[not '-', ..], ..] => arguments,
        _ => throw new UserError($"USAGE: {name} FILE [--override property=value]*"),
    };
}
