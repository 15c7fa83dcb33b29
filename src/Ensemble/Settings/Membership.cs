using Reference.Hosting;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Settings;

/// <summary>The servers that a config file lists, and this server's own id.</summary>
/// <param name="Lines">The <c>server.N</c> lines. A standalone server needs none.</param>
/// <param name="MyId">The id of this server.</param>
/// <param name="HasOwnId">Whether the id comes from <c>myid</c> or <c>--id</c>.</param>
internal sealed record Membership(IReadOnlyList<ServerLine> Lines, long MyId, bool HasOwnId)
{
    private const string DynamicKey = DynamicFile.Key;
    private const long StandaloneId = 1;

    public ServerLine? Own => Lines.FirstOrDefault(line => line.Id == MyId) ?? Removed;

    /// <summary>The last line of a server that its config file no longer lists. It may have to go on until the
    /// ensemble has removed it.</summary>
    private ServerLine? Removed { get; init; }

    /// <summary>Reads the server lines, from the dynamic file if there is one, and the id.</summary>
    /// <param name="p">The config file. Any errors are reported to it.</param>
    /// <param name="dataDir">The folder of <c>myid</c>, or null if the configuration lacks it.</param>
    /// <param name="id">The value of <c>--id</c>.</param>
    public static Membership Read(Properties p, string? dataDir, int? id)
    {
        var isComplete = p.Find(DynamicKey) is not { } file || p.Try(() => Include(p, file), false);
        var (all, keys) = (ServerLines.ReadAll(p), p.WithPrefix(ServerLine.Prefix).Count);
        if (id < 0) p.Report(new UserError($"{id} isn't a server id: give --id a whole number of at least 0"));
        var myId = id ?? (dataDir is null ? null : ReadMyId(p, Path.Combine(dataDir, "myid"), isNeeded: keys > 1));

        var membership = new Membership(all, myId ?? all.FirstOrDefault()?.Id ?? StandaloneId, myId is not null);
        if (all.Count == keys && keys > 0 && all.TrueForAll(line => line.IsObserver))
            p.Report(all[0].Key, "every server is an observer, so none can lead: add a line for a participant");
        CheckPeerType(p, membership.Own?.IsObserver == true ? "observer" : "participant");
        if (!isComplete || keys == 0 || all.Count != keys || myId is not >= 0 || membership.Own is not null)
            return membership;
        if (dataDir is not null && EarlierLines.Find(dataDir, myId.Value) is { } last)
            return membership with { Removed = p.Find("clientPort") is null ? last : last with { Client = null } };
        p.Report(new UserError($"server id {myId} isn't among the members "
            + $"{string.Join(", ", all.Select(line => line.Key))}: correct "
            + $"{(id is null ? Properties.Shown(Path.Combine(dataDir!, "myid")) : "--id")} or the server lines"));
        return membership;
    }

    /// <summary>Maps each configured server id to a 32-bit id for the peer protocol. An id that fits stays as it is.
    /// Larger ids get the highest free numbers in order, so all servers compute the same map. Observers come last, so
    /// that adding an observer renumbers no voter.</summary>
    public SortedDictionary<long, int> Numbers()
    {
        var numbers = new SortedDictionary<long, int>();
        var lines = Lines.OrderBy(line => line.IsObserver).ThenByDescending(line => line.Id);
        foreach (var id in lines.Select(line => line.Id).Append(MyId).Distinct())
        {
            var number = (int)Math.Min(id, int.MaxValue);
            while (numbers.ContainsValue(number)) number--;
            numbers[id] = number;
        }
        return numbers;
    }

    /// <summary>Warns if <c>peerType</c> contradicts the server's own <c>server.N</c> line. As in ZooKeeper, the line
    /// wins, because peers see only the line.</summary>
    private static void CheckPeerType(Properties p, string role)
    {
        const string Key = "peerType";
        var type = p.Text(Key, role).ToLowerInvariant();
        if (type is not ("observer" or "participant")) p.Report(p.Invalid(Key, type, "participant or observer"));
        else if (type != role)
            p.Warn(Key, $"this server's role is {role} in spite of {Key}={type}, because the server.N lines decide: "
                + $"end its line with :{type} in the files of all servers");
    }

    private static bool Include(Properties p, string file)
    {
        foreach (var key in p.Keys.Where(IsServerKey))
            p.Report(key, $"{Properties.Shown(key)} can't stand beside {DynamicKey}: move it into that file");
        var second = Properties.ReadFile(file);
        p.Include(second);
        foreach (var key in second.Keys.Where(key => !IsServerKey(key) && key != "version"))
            p.Report(key, "the file of dynamicConfigFile may have only server.N lines: move this one to zoo.cfg");
        if (!second.Keys.Any(IsServerKey))
            p.Report(DynamicKey, $"{Properties.Shown(file)} names no server: add a server.N line for each");
        return true;
    }

    private static bool IsServerKey(string key) => key.StartsWith(ServerLine.Prefix, StringComparison.Ordinal);

    /// <summary>Returns the id in the first line of <c>myid</c>. A standalone server tolerates a missing or invalid
    /// file, because Debian's sample <c>myid</c> contains a sentence instead of a number.</summary>
    private static long? ReadMyId(Properties p, string path, bool isNeeded)
    {
        string fault;
        try
        {
            var text = File.ReadLines(path).FirstOrDefault(line => line.Trim().Length > 0)?.Trim() ?? "";
            if (ServerLines.IdIn(text) is { } id) return id;
            fault = $"has '{Properties.Shown(text)}', which isn't a server id";
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            if (!isNeeded) return null;
            fault = "is missing";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            fault = $"can't be read ({Properties.Shown(e.Message)})";
        }

        fault = $"{Properties.Shown(path)} {fault}";
        if (isNeeded) p.Report(new UserError($"{fault}: write the N of this server's line into it, or give --id"));
        else p.Warn("dataDir", $"{fault}, but a standalone server needs none");
        return null;
    }
}
