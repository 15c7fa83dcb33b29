using System.Globalization;
using System.Net;
using Reference.Hosting;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Settings;

/// <summary>Reads the values of <c>zoo.cfg</c> as ZooKeeper does.</summary>
internal static class ZooCfg
{
    /// <summary>ZooKeeper's value of <c>tickTime</c> if the file has none.</summary>
    public const int DefaultTickMs = 3000;

    private const int MinRetainCount = 3, MinSnapCount = 2, UseDefault = -1;

    /// <summary>Reads all settings, and reports each fault to <paramref name="p"/>.</summary>
    public static EnsembleSettings Read(Properties p, int? id)
    {
        var initLimit = p.Int("initLimit", 10, 1);
        var tick = p.Int("tickTime", DefaultTickMs, 1, int.MaxValue / 20);  // A session may last 20 ticks.
        p.Required("dataDir", "the folder where this server keeps its log and snapshots");
        var (dataDir, logDir) = (p.Folder("dataDir"), p.Folder("dataLogDir"));
        var file = p.FileWith(p.Keys.Where(DynamicFile.NamesMembers));
        var members = Membership.Read(p, dataDir, id);
        var (numbers, clientAddress) = (members.Numbers(), ClientAddress(p, members));
        var servers = AddressesOf(areObservers: false);
        var (min, max) = SessionTimeouts(p, tick);
        var mayBeReadOnly = p.Bool("readonlymode.enabled", false);
        foreach (var (large, number) in numbers.Where(pair => pair.Key != pair.Value))
            p.Warn("", $"the id {large} has more than 31 bits, so logs and /state call that server {number}");
        return new()
        {
            MyId = numbers[members.MyId],
            HasOwnId = members.HasOwnId,
            ConfiguredIds = numbers.ToImmutableDictionary(pair => pair.Value, pair => pair.Key),
            DataDir = dataDir ?? "",
            DataLogDir = logDir is null || dataDir is null || Real(logDir) == Real(dataDir)
                ? null
                : Path.TrimEndingDirectorySeparator(logDir),
            Servers = servers.IsEmpty ? servers.Add(numbers[members.MyId], ($"{clientAddress.Address}", 0)) : servers,
            Observers = AddressesOf(areObservers: true),
            Lines = members.Lines,
            ConfigVersion = (p.Find("version") ?? DynamicFile.VersionIn(p.Find(DynamicFile.Key))) is [_, ..] version
                && version.All(char.IsAsciiHexDigit) ? version : "0",
            File = file,
            ReconfigEnabled = p.Bool("reconfigEnabled", false),
            ClientAddress = clientAddress,
            QuorumListenOnAllIPs = p.Bool("quorumListenOnAllIPs", false),
            StandaloneEnabled = p.Bool("standaloneEnabled", true),
            TickTime = tick,
            InitLimit = initLimit,
            SyncLimit = p.Int("syncLimit", 5, 1, int.MaxValue / tick),
            FinalizeWait = p.Find("finalizeWait") is null or "-1"
                ? null
                : p.Int("finalizeWait", 1, 1, int.CreateSaturating((long)initLimit * tick / 2)),
            GivenSnapCount = p.Find("snapCount") is null
                ? null
                : AtLeast(p, "snapCount", EnsembleSettings.DefaultSnapCount, MinSnapCount),
            SnapRetainCount = AtLeast(p, "autopurge.snapRetainCount", MinRetainCount, MinRetainCount),
            MaxClientCnxns = Math.Max(0, p.Int("maxClientCnxns", EnsembleSettings.DefaultMaxClientCnxns, int.MinValue)),
            MaxCnxns = Math.Max(0, p.Int("maxCnxns", 0, int.MinValue)),
            SessionlessCnxnTimeout = p.Int("nio.sessionlessCnxnTimeout", 10_000, 1),
            JuteMaxBuffer = JuteMaxBuffer(p),
            QueuedMaxBytes = p.Long("queuedMaxBytes", ClientMemory.DefaultLimit, 16 * 1024 * 1024),
            MinSessionTimeout = min,
            MaxSessionTimeout = max,
            // ZooKeeper's scripts need srvr, and the clients of a read-only server look for a better one with isro.
            Whitelist =
                [.. mayBeReadOnly ? ["srvr", "isro"] : (string[])["srvr"], .. p.List("4lw.commands.whitelist", "")],
            SuperDigest = p.Find("DigestAuthenticationProvider.superDigest"),
            SkipAcl = SkipsAcls(p),
            Security = EnsembleSecurity.Read(p, members.Own),
            ExtendedTypesEnabled = p.Bool("extendedTypesEnabled", false),
            EnforceQuota = p.Bool("enforceQuota", false),
            ReadOnlyModeEnabled = mayBeReadOnly,
            ContainerCheckIntervalMs = p.Int("znode.container.checkIntervalMs", 60_000, 1),
            ContainerMaxPerMinute = p.Int("znode.container.maxPerMinute", 10_000, 1),
            ContainerMaxNeverUsedIntervalMs = p.Long("znode.container.maxNeverUsedIntervalMs", 0),
            AdminAddress = AdminSettings.Read(p),
            IgnoredKeys = p.Check(ZooKeeperKeys.Table),
        };

        ImmutableSortedDictionary<int, (string Host, int Port)> AddressesOf(bool areObservers) => members.Lines
            .Where(line => line.IsObserver == areObservers)
            .ToImmutableSortedDictionary(line => numbers[line.Id], line => (line.Host, line.Port));
    }

    /// <summary>Returns the address for clients, which the two keys and the server's own line can each give in
    /// part.</summary>
    private static IPEndPoint ClientAddress(Properties p, Membership members)
    {
        const string PortKey = "clientPort", HostKey = "clientPortAddress";
        if (EnsembleSecurity.OnlyAddress(p, members.Own) is { } secure) return secure;
        var (line, port) = (members.Own, p.Int(PortKey, UseDefault, 0, ushort.MaxValue));
        var address = p.Find(HostKey) is { } host
            ? Resolve(p, HostKey, host is ['[', .. var inner, ']'] ? inner : host)
            : null;
        if (line?.Client is var (ownHost, ownPort))
        {
            var own = ownHost is null ? null : Resolve(p, line.Key, ownHost);
            if (port != UseDefault && port != ownPort) ReportConflict(PortKey);
            if (own is not null && address is not null && !IsWildcard(address) && !address.Equals(own))
                ReportConflict(HostKey);
            (address, port) = (own ?? address, ownPort);
        }
        else if (line is not null || !p.WithPrefix(ServerLine.Prefix).Any(other => other.Value.Contains(';')))
        {
            p.Required(PortKey, "the port where clients connect, such as 2181");
        }

        if (address is null)
            p.Warn("", "clients can connect only from this machine, at 127.0.0.1, because the client port has no "
                + "address. To open it on all addresses, as ZooKeeper does, add clientPortAddress=0.0.0.0");
        return new(address ?? IPAddress.Loopback, Math.Max(0, port));

        void ReportConflict(string key) => p.Report(key,
            $"{key} differs from the client address after the ; in {line!.Key}: make them alike, or remove {key}");
    }

    private static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static IPAddress? Resolve(Properties p, string key, string host)
    {
        try
        {
            if (Addresses.IsHost(host)) return Addresses.Resolve(host);
            p.Report(p.Invalid(key, host, "a host name or an IP address, without a port"));
        }
        catch (UserError e)
        {
            p.Report(key, $"{key}: {e.Message}");
        }
        return null;
    }

    private static (int Min, int Max) SessionTimeouts(Properties p, int tick)
    {
        const string MinKey = "minSessionTimeout", MaxKey = "maxSessionTimeout";
        var (min, max) = (Read(MinKey, 2 * tick), Read(MaxKey, 20 * tick));

        // Older releases took 2000 ms for a missing tickTime, and their files must still start.
        if (p.Find("tickTime") is null && p.Find(MinKey) is null && max >= 4000) min = Math.Min(min, max);
        if (min > max)
            p.Report(p.Find(MaxKey) is null ? MinKey : MaxKey, $"{MinKey} ({min}) is above {MaxKey} ({max}): "
                + "lower the first or raise the second. Their defaults are 2 and 20 times tickTime");
        return (Math.Max(1, min), Math.Max(1, max));     // A timeout of 0 tells a client that it has no session.

        int Read(string key, int otherwise) => p.Int(key, UseDefault, UseDefault) is >= 0 and var ms ? ms : otherwise;
    }

    private static int AtLeast(Properties p, string key, int otherwise, int least)
    {
        var value = p.Int(key, otherwise, int.MinValue);
        if (value < least) p.Warn(key, $"{key}={value} is below the minimum, so {least} applies");
        return Math.Max(value, least);
    }

    /// <summary>ZooKeeper's manual writes this size in hexadecimal.</summary>
    private static int JuteMaxBuffer(Properties p)
    {
        const string Key = "jute.maxbuffer";
        const int Least = 1024;
        return p.Find(Key) is ['0', 'x' or 'X', .. var digits]
            && int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var bytes)
            && bytes >= Least
                ? bytes
                : p.Int(Key, 0xfffff, Least);
    }

    private static bool SkipsAcls(Properties p)
    {
        var value = p.Text("skipACL", "no");
        if (value is not ("yes" or "no" or "false"))
            p.Warn("skipACL", "ACLs are checked, because only skipACL=yes turns that off");
        return value == "yes";
    }

    /// <summary>Returns a full path without symbolic links, so that two names of one folder are equal.</summary>
    private static string Real(string path)
    {
        path = Path.TrimEndingDirectorySeparator(path);
        if (Path.GetDirectoryName(path) is not { } parent) return path;
        var folder = new DirectoryInfo(Path.Combine(Real(parent), Path.GetFileName(path)));
        return folder is { Exists: true, LinkTarget: not null }
            ? Real(folder.ResolveLinkTarget(returnFinalTarget: true)!.FullName)
            : folder.FullName;
    }
}
