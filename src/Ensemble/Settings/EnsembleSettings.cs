using System.Globalization;
using System.Net;
using Reference.Hosting;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Settings;

/// <summary>The settings of an ensemble server. They have the same names and meanings as in ZooKeeper's configuration
/// file <c>zoo.cfg</c>.</summary>
public sealed record EnsembleSettings
{
    /// <summary>The largest frame from a peer. It is no setting, so that a follower can receive what any leader has
    /// logged under any <c>jute.maxbuffer</c>.</summary>
    internal const int MaxPeerFrameBytes = 2000 << 20;

    /// <summary>The most that the kinds of frame and message, the zxid and a length add to a transaction.</summary>
    private const int ProposalHeaderBytes = 1 + 1 + 9 + 5;

    private const int MinReadOnlyAfterMs = 2000;

    /// <summary>The id of this server. It comes from the command line or from the file <c>myid</c> in the data
    /// folder.</summary>
    public required int MyId { get; init; }

    /// <summary>The server's data folder. Its subfolder <c>version-2</c> contains the server's log and
    /// snapshots.</summary>
    public required string DataDir { get; init; }

    /// <summary>The servers of the ensemble that vote. For each server id, the dictionary contains the host and port to
    /// which the other servers connect.</summary>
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
    public AlarmTimes Alarms => new(TickTime, InitLimit, SyncLimit) { FinalizeWait = FinalizeWait };

    /// <inheritdoc cref="AlarmTimes.FinalizeWait"/>
    internal int? FinalizeWait { get; init; }

    /// <summary>The approximate number of transactions after which the server writes a new snapshot. Unless it is set,
    /// a server with more than 64 MiB of data waits longer, in proportion to its data.</summary>
    public int SnapCount { get => GivenSnapCount ?? DefaultSnapCount; init => GivenSnapCount = value; }

    /// <summary>The number of transactions that a server keeps in memory after taking a snapshot. They let a briefly
    /// disconnected follower catch up without receiving the whole snapshot.</summary>
    internal int RetainedTransactions { get; init; } = 1000;

    internal const int DefaultSnapCount = 100_000;

    internal int? GivenSnapCount { get; init; }

    /// <summary>How many snapshots the server keeps. It deletes older snapshots, and the log files that only the older
    /// snapshots need.</summary>
    public int SnapRetainCount { get; init; } = 3;

    /// <summary>The maximal number of client connections from the same IP address. 0 means no limit.</summary>
    public int MaxClientCnxns { get; init; } = DefaultMaxClientCnxns;

    internal const int DefaultMaxClientCnxns = 60;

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

    /// <summary>What the operator should know about the configuration, one line each.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The folder for the transaction log, or null if the log is in <see cref="DataDir"/>.</summary>
    public string? DataLogDir { get; init; }

    /// <summary>Whether the port for other servers opens on all addresses, and not only on that of this server's entry
    /// in <see cref="Servers"/>.</summary>
    public bool QuorumListenOnAllIPs { get; init; }

    /// <summary>Whether the only server of an ensemble calls itself standalone. Otherwise it is a leader.</summary>
    public bool StandaloneEnabled { get; init; } = true;

    /// <summary>The maximal number of all client connections together. 0 means no limit.</summary>
    public int MaxCnxns { get; init; }

    /// <summary>The time in milliseconds that a new client has to send its connect request.</summary>
    public int SessionlessCnxnTimeout { get; init; } = 10_000;

    /// <inheritdoc cref="Coordination.Settings.SuperDigest"/>
    public string? SuperDigest { get; init; }

    /// <inheritdoc cref="Coordination.Settings.SkipsAcls"/>
    public bool SkipAcl { get; init; }

    /// <summary>The servers that serve clients but never vote, in the form of <see cref="Servers"/>.</summary>
    public ImmutableSortedDictionary<int, (string Host, int Port)> Observers { get; init; } =
        ImmutableSortedDictionary<int, (string Host, int Port)>.Empty;

    /// <summary>Whether clients may create znodes with a time to live.</summary>
    public bool ExtendedTypesEnabled { get; init; }

    /// <summary>Whether writes that exceed a hard quota are refused.</summary>
    public bool EnforceQuota { get; init; }

    /// <summary>Whether the server goes on serving reads when it has no leader.</summary>
    public bool ReadOnlyModeEnabled { get; init; }

    /// <inheritdoc cref="Coordination.Settings.ContainerCheckMs"/>
    public int ContainerCheckIntervalMs { get; init; } = 60_000;

    /// <summary>The most containers and expired znodes that the leader deletes in a minute.</summary>
    public int ContainerMaxPerMinute { get; init; } = 10_000;

    /// <inheritdoc cref="Coordination.Settings.UnusedContainerMs"/>
    public long ContainerMaxNeverUsedIntervalMs { get; init; }

    /// <summary>The setting <c>reconfigEnabled</c>: whether new servers may join, and clients may send
    /// <c>reconfig</c>.</summary>
    public bool ReconfigEnabled { get; init; }

    /// <summary>Why a reconfig is impossible even with <see cref="ReconfigEnabled"/>, or null if it is
    /// possible.</summary>
    internal string? WhyFixed =>
        IsStandalone || (IsListed && AddressOf(MyId).Port == 0)
            ? "this server is standalone: give it standaloneEnabled=false and a server.N line"
            : HasLargeIds ? $"a server's id is above {int.MaxValue}" : null;

    /// <summary>The settings of the coordination service's state machine.</summary>
    internal Coordination.Settings OfService => new(new(MyId))
    {
        MinSessionTimeoutMs = MinSessionTimeout,
        MaxSessionTimeoutMs = MaxSessionTimeout,
        HeartbeatMs = Math.Max(1, TickTime / 2),
        SuperDigest = SuperDigest,
        SkipsAcls = SkipAcl,
        ContainerCheckMs = ContainerCheckIntervalMs,
        MaxDeletionsPerCheck = int.CreateSaturating(
            Math.Max(1, (long)ContainerMaxPerMinute * ContainerCheckIntervalMs / TimeSpan.MillisecondsPerMinute)),
        UnusedContainerMs = ContainerMaxNeverUsedIntervalMs,
        AllowsTtl = ExtendedTypesEnabled,
        EnforcesQuotas = EnforceQuota,
        Config = Config,
        AllowsReconfig = ReconfigEnabled,
        ReadOnlyAfterMs = ReadOnlyModeEnabled ? Math.Max(MinReadOnlyAfterMs, TickTime) : 0,
        MaxTransactionBytes = MaxTransactionBytes,
    };

    /// <summary>A proposal of this size fills the largest frame that older releases accept from a peer.</summary>
    internal int MaxTransactionBytes =>
        (int)Math.Clamp(2L * JuteMaxBuffer, 4 << 20, MaxPeerFrameBytes) - ProposalHeaderBytes;

    internal bool AllowsChanges => ReconfigEnabled && WhyFixed is null;

    /// <summary>Whether edited <c>server.N</c> lines can change the members.</summary>
    internal bool FollowsFiles => !HostsMachine && !HasLargeIds;

    /// <summary>The lines with which the server has run before. They come from its data folder.</summary>
    internal ImmutableArray<ServerLine> EarlierLines { get; init; } = [];

    /// <inheritdoc cref="ReconfigSettings.WasEdited"/>
    internal bool WasEdited { get; init; }

    /// <summary>The lines of all voters and observers, with the ids of the peer protocol.</summary>
    internal ImmutableArray<ServerLine> PeerLines =>
    [
        .. Servers.Keys.Union(Observers.Keys).Order().Select(id => LineOf(id) with { Id = id })
            .Where(line => line.Port != 0),
    ];

    /// <summary>False for a server that edited lines have removed.</summary>
    internal bool IsListed => Servers.ContainsKey(MyId) || IsObserver;

    private bool HasLargeIds => ConfiguredIds.Any(id => id.Key != id.Value);

    /// <summary>The path of the <c>zoo.cfg</c> to rewrite after a reconfig, or null if the <c>server.N</c> lines don't
    /// come from a file.</summary>
    internal string? File { get; init; }

    /// <summary>Whether the operator has given this server its id. A standalone server needs none.</summary>
    internal bool HasOwnId { get; init; } = true;

    /// <summary>Whether the server replicates a user's state machine instead of znodes. The two kinds of server refuse
    /// each other's folders and links, because neither can read the other's transactions.</summary>
    internal bool HostsMachine { get; init; }

    /// <summary>For the keys of <see cref="Servers"/>, the ids in the configuration, which may have 63 bits.</summary>
    internal ImmutableDictionary<int, long> ConfiguredIds { get; init; } = [];

    /// <summary>The <c>server.N</c> lines of the config file. Empty if the settings were built in code.</summary>
    internal IReadOnlyList<ServerLine> Lines { get; init; } = [];

    /// <summary>The <c>version</c> of a dynamic configuration file, in hexadecimal.</summary>
    internal string ConfigVersion { get; init; } = "0";

    internal Zxid Version =>
        new(long.TryParse(ConfigVersion, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id) ? id : 0);

    internal bool IsObserver => Observers.ContainsKey(MyId);

    internal bool IsStandalone => StandaloneEnabled && Servers.Count == 1 && Observers.IsEmpty && IsListed;

    /// <summary>The data of <c>/zookeeper/config</c>, which is empty for a standalone server.</summary>
    internal string Config => IsStandalone
        ? ""
        : string.Concat(Servers.Keys.Concat(Observers.Keys).Order().Select(id => $"{LineOf(id)}\n"))
            + $"version={ConfigVersion}";

    /// <summary>Whether a controller's listener guards both ports, instead of <see cref="Security"/>.</summary>
    internal bool IsBehindController { get; init; }

    /// <summary>At a controller, recognizes the znodes that are no user data.</summary>
    internal Func<Coordination.Tree, string, bool>? IsStartupZnode { get; init; }

    internal EnsembleSecurity Security { get; init; } = EnsembleSecurity.None;

    /// <summary>Reads the settings from <c>zoo.cfg</c>. If <paramref name="id"/> is null, the file <c>myid</c> in the
    /// data folder contains the server's id.</summary>
    /// <exception cref="UserError">Values are missing or wrong, or ask for a protection that the server lacks. The
    /// message has a line for each fault.</exception>
    public static EnsembleSettings From(Properties p, int? id = null) =>
        p.Gather(() => ZooCfg.Read(p, id)) with { Warnings = p.Warnings };

    internal long ConfiguredIdOf(int server) => ConfiguredIds.GetValueOrDefault(server, server);

    /// <summary>Returns the host and port of a voter or an observer.</summary>
    internal (string Host, int Port) AddressOf(int server) =>
        Observers.TryGetValue(server, out var address) ? address : Servers[server];

    internal ServerLine LineOf(int server) => Lines.FirstOrDefault(line => line.Id == ConfiguredIdOf(server))
        ?? new("", server, AddressOf(server).Host, AddressOf(server).Port, Observers.ContainsKey(server), null);
}
