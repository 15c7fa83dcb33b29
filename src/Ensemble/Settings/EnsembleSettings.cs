using System.Globalization;
using System.Net;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Settings;

/// <summary>The settings of an ensemble server. They have the same names and meanings as in ZooKeeper's configuration
/// file <c>zoo.cfg</c>.</summary>
public sealed record EnsembleSettings
{
    /// <summary>The id of this server. It comes from the command line or from the file <c>myid</c> in the data
    /// folder.</summary>
    public required int MyId { get; init; }

    /// <summary>The server's data folder. Its subfolder <c>version-2</c> contains the server's log and
    /// snapshots.</summary>
    public required string DataDir { get; init; }

    /// <summary>The servers of the ensemble. For each server id, the dictionary contains the host and port to which the
    /// other servers connect.</summary>
    public required ImmutableSortedDictionary<int, (string Host, int Port)> Servers { get; init; }

    /// <summary>The address where clients connect.</summary>
    public required IPEndPoint ClientAddress { get; init; }

    /// <summary>The length of a tick in milliseconds. <see cref="InitLimit"/> and <see cref="SyncLimit"/> are measured
    /// in ticks.</summary>
    public int TickTime { get; init; } = 2000;

    /// <summary>The time in ticks that a follower has to find its leader and to synchronize with this leader.</summary>
    public int InitLimit { get; init; } = 10;

    /// <summary>The timeout for messages between a leader and its followers, in ticks. A follower that hears nothing
    /// for this long looks for a new leader. A leader steps down if it hasn't heard from a quorum for this
    /// long.</summary>
    public int SyncLimit { get; init; } = 5;

    /// <summary>ZAB's timeouts, which are computed from <see cref="TickTime"/>, <see cref="InitLimit"/> and
    /// <see cref="SyncLimit"/>.</summary>
    public AlarmTimes Alarms => new(TickTime, InitLimit, SyncLimit);

    /// <summary>The approximate number of transactions after which the server writes a new snapshot.</summary>
    public int SnapCount { get; init; } = 100_000;

    /// <summary>How many snapshots the server keeps. It deletes older snapshots, and the log files that only the older
    /// snapshots need.</summary>
    public int SnapRetainCount { get; init; } = 3;

    /// <summary>The maximal number of client connections from the same IP address. 0 means no limit.</summary>
    public int MaxClientCnxns { get; init; } = 60;

    /// <summary>The maximal size of a frame from a client, in bytes (<c>jute.maxbuffer</c>).</summary>
    public int JuteMaxBuffer { get; init; } = 0xfffff;

    /// <summary>How many bytes of memory the server may use for all clients together (<c>queuedMaxBytes</c>). The limit
    /// covers requests that are still arriving and responses that clients haven't read yet.</summary>
    public long QueuedMaxBytes { get; init; } = ClientMemory.DefaultLimit;

    /// <summary>The shortest session timeout that the server grants, in milliseconds.</summary>
    public int MinSessionTimeout { get; init; } = 4000;

    /// <summary>The longest session timeout that the server grants, in milliseconds.</summary>
    public int MaxSessionTimeout { get; init; } = 40_000;

    /// <summary>The four-letter commands to which the server responds. <c>*</c> stands for all commands.</summary>
    public ImmutableSortedSet<string> Whitelist { get; init; } = ["srvr"];

    /// <summary>The path of the file to which the server writes a trace of its protocol steps, or null for no
    /// trace.</summary>
    public string? Trace { get; init; }

    /// <summary>Whether the server checks its invariants after every step.</summary>
    public bool CheckInvariants { get; init; }

    /// <summary>The address of the admin port, or null if the admin port is turned off.</summary>
    public IPEndPoint? AdminAddress { get; init; }

    /// <summary>Settings in the configuration file that this server ignores. The server logs their names when it
    /// starts.</summary>
    public IReadOnlyList<string> IgnoredKeys { get; init; } = [];

    /// <summary>Reads the settings from <c>zoo.cfg</c>. If <paramref name="id"/> is null, the file <c>myid</c> in the
    /// data folder contains the server's id.</summary>
    /// <exception cref="UserError">A key or value is unknown, missing or wrong.</exception>
    public static EnsembleSettings From(Properties p, int? id = null)
    {
        var tick = p.Int("tickTime", 2000, 1, int.MaxValue / 20);   // The default maxSessionTimeout is 20 ticks.
        var dataDir =
            Path.GetFullPath(p.Required("dataDir", "the folder where this server keeps its log and snapshots"));
        var port = p.Int("clientPort", 0, 1, 65535);
        if (port == 0) p.Required("clientPort", "the port where clients connect, such as 2181");
        var address = p.Text("clientPortAddress", "127.0.0.1");
        if (!IPAddress.TryParse(address, out var ip)) throw p.Invalid("clientPortAddress", address, "an IP address");

        var servers = ImmutableSortedDictionary.CreateBuilder<int, (string, int)>();
        foreach (var (rest, value) in p.WithPrefix("server."))
        {
            if (!int.TryParse(rest, NumberStyles.None, CultureInfo.InvariantCulture, out var server)
                || server is < 1 or > 255)
                throw p.Invalid("server." + rest, value, "named server.N with N from 1 to 255");
            var parts = value.Split(';')[0].Split(':');
            if (parts.Length is < 2 or > 4
                || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var peerPort)
                || peerPort is < 1 or > 65535)
                throw p.Invalid("server." + rest, value,
                    "host:port, or host:port:electionport as ZooKeeper has it (the first port serves both here)");
            if (parts.Length == 4 && parts[3] != "participant")
                throw p.Invalid("server." + rest, value,
                    "a participant, because this server doesn't support observers");
            servers[server] = (parts[0], peerPort);
        }

        if (id is < 1 or > 255) throw new UserError($"{id} isn't a server id: give --id a number from 1 to 255");
        var myId = id ?? ReadMyId(dataDir);
        if (servers.Count == 0) servers[myId] = (ip.ToString(), 0);
        if (!servers.ContainsKey(myId))
            throw new UserError($"server id {myId} isn't among the members "
                + $"{string.Join(", ", servers.Keys.Select(k => $"server.{k}"))}: correct "
                + $"{Path.Combine(dataDir, "myid")} or the list of members");

        var min = p.Int("minSessionTimeout", 2 * tick, 1);
        var settings = new EnsembleSettings
        {
            MyId = myId,
            DataDir = dataDir,
            Servers = servers.ToImmutable(),
            ClientAddress = new(ip, port),
            TickTime = tick,
            InitLimit = p.Int("initLimit", 10, 1),
            SyncLimit = p.Int("syncLimit", 5, 1, int.MaxValue / tick),
            SnapCount = p.Int("snapCount", 100_000, 2),
            SnapRetainCount = p.Int("autopurge.snapRetainCount", 3, 3),
            MaxClientCnxns = p.Int("maxClientCnxns", 60),
            JuteMaxBuffer = p.Int("jute.maxbuffer", 0xfffff, 1024),
            QueuedMaxBytes = p.Long("queuedMaxBytes", ClientMemory.DefaultLimit, 16 * 1024 * 1024),
            MinSessionTimeout = min,
            MaxSessionTimeout = p.Int("maxSessionTimeout", 20 * tick, min),
            Whitelist = [.. p.List("4lw.commands.whitelist", "srvr")],
            AdminAddress = AdminSettings.Read(p),
        };
        return settings with { IgnoredKeys = p.RefuseUnknownKeys(Ignored) };
    }

    private static int ReadMyId(string dataDir)
    {
        var path = Path.Combine(dataDir, "myid");
        if (!File.Exists(path))
            throw new UserError($"{path} is missing: write this server's id (1 to 255) into it, or give --id");
        var text = File.ReadAllText(path).Trim();
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id is >= 1 and <= 255
            ? id
            : throw new UserError($"{path}: '{text}' isn't a server id: write a number from 1 to 255");
    }

    /// <summary>ZooKeeper settings that the server accepts in its configuration file, but ignores.</summary>
    private static readonly ImmutableSortedSet<string> Ignored =
    [
        "admin.commandURL", "autopurge.purgeInterval", "dataLogDir", "electionAlg", "forceSync",
        "globalOutstandingLimit", "leaderServes", "maxCnxns", "preAllocSize", "quorumListenOnAllIPs",
        "reconfigEnabled", "standaloneEnabled", "syncEnabled", "cnxTimeout", "localSessionsEnabled",
    ];
}
