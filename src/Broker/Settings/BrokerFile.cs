using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Hosting.Tls;

namespace Reference.Broker.Settings;

/// <summary>Reads <c>server.properties</c>, and checks the settings against each other.</summary>
internal static class BrokerFile
{
    /// <summary>So many characters always fit into a string of Kafka's protocol.</summary>
    private const int MaxDescribedLength = short.MaxValue / 3;

    /// <summary>Reports a setting that Kafka refuses, but with which older releases ran.</summary>
    public delegate void Objection(string key, string fault);

    /// <param name="logDir">The log folder of a simulated server, whose file names none.</param>
    public static BrokerSettings Read(Properties p, string logDir = "")
    {
        var providers = new ConfigProviders(p);
        providers.ReplaceAll();
        var settings = ObeyedKeys.Defaults with { LogDir = logDir };
        foreach (var key in ObeyedKeys.All.Where(key => key.With is not null))
        {
            var value = key.Row.MayBeEmpty && p.FindEvenEmpty(key.Name) is "" ? "" : p.Find(key.Name, key.Row.Form!);
            if (value is not null) settings = key.With!(settings, value);
        }
        settings = ReadFolders(p, settings);
        var node = NodeKeys.Read(p, settings);
        if (settings.LogDir is "") settings = settings with { LogDir = RequireFolder(p, node) };
        if (node is { MetadataDir: "" }) node = node with { MetadataDir = settings.LogDir };
        settings = node is null ? EnsembleLinkKeys.Read(p, settings) : NodeKeys.Link(p, settings, node);

        // An upgrade must not stop a broker that has data, so it only gets a warning.
        var hasRun = node is null
            && settings.LogDirs.Any(folder => File.Exists(Path.Combine(folder, "meta.properties")));
        Objection objection = hasRun ? p.Warn : p.Report;
        settings = new ListenerReader(p, objection).Read(settings);
        settings = settings with
        {
            Tls = ListenerTls.ReadAll(p, settings),
            AdminTls = AdminTls.OfBroker(p),
            PasswordEncoder = p.Find(PasswordEncoder.Key) is { } secret ? new(secret) : null,
            Logins = LoginReader.Read(p,
                [.. settings.AllListeners.Where(l => l.Protocol.UsesSasl()).Select(l => l.Name)],
                node is { IsBroker: false }
                    ? []
                    : [settings.InterBrokerListenerName, settings.ControlPlaneListenerName],
                node?.ListenerNames[0] is { } first && settings.ProtocolOf(first).UsesSasl() ? first : null),
        };
        CheckId(p, settings, objection);
        CheckTimes(p, settings, objection);
        if (settings.MaxConnectionsPerIp == 0 && p.Find(ConnectionKeys.Overrides) is null)
            p.Report(ConnectionKeys.PerIp,
                $"{ConnectionKeys.PerIp}=0 lets nobody connect: raise it, or set {ConnectionKeys.Overrides}");
        providers.RefuseUnreplaced(key =>
            BrokerKeys.Table.Find(key)?.Treatment == Treatment.Obeyed && WhyUnused(key, settings) is null);
        return settings with
        {
            ZooKeeperConnect = node?.Connect ?? ReadEnsemble(p),
            Quotas = settings.Quotas.WithListeners(p, settings.Listeners),
            Authorizer = AuthorizerKeys.Read(p),
            // A node opens only the ports that its file names.
            AdminAddress = node is null || p.WithPrefix("admin.").Count > 0 ? AdminSettings.Read(p) : null,
            IgnoredKeys = p.Check(BrokerKeys.Table, key => WhyUnused(key, settings)),
            Warnings = [.. p.Warnings],
            FileValues = p.Keys.Where(key => BrokerKeys.Table.Find(key) is not null)
                .Where(key => p.Find(key) is not null || BrokerKeys.Table.Find(key)!.MayBeEmpty)
                .ToImmutableSortedDictionary(key => key, key => ValueToShow(p, key), StringComparer.Ordinal),
        };
    }

    /// <summary>Returns why a key that brokers obey has no effect beside the file's other keys, or null.</summary>
    private static string? WhyUnused(string key, BrokerSettings settings) =>
        NodeKeys.WhyUnused(key, settings.Node) ?? ListenerTls.WhyUnused(key, settings)
        ?? settings.Logins.WhyUnused(key);

    /// <summary>A pattern matches the keys of plugins, and nobody knows which of those are secret.</summary>
    private static string? ValueToShow(Properties p, string key) =>
        BrokerKeys.MayBeSecret(key) || Secrets.MayContain(p.Text(key, ""))
            ? null
            : string.Concat(p.Text(key, "").Take(MaxDescribedLength));

    private static BrokerSettings ReadFolders(Properties p, BrokerSettings settings)
    {
        var key = p.Find("log.dirs") is null ? "log.dir" : "log.dirs";
        if (p.Find(key) is not { } value) return settings;
        var folders = p.Folders(key);
        if (value.All(c => c == ',' || char.IsWhiteSpace(c))) p.Report(p.Invalid(key, value, "at least one folder"));
        if (folders.Select(Path.TrimEndingDirectorySeparator).Distinct().Count() < folders.Count)
            p.Report(p.Invalid(key, value, "a list that names no folder twice"));
        if (folders.Count == 0) return settings;
        return settings with { LogDir = folders[0], OtherLogDirs = [.. folders.Skip(1)] };
    }

    /// <summary>Kafka's default folder is in <c>/tmp</c>, which many systems empty when they start. A file
    /// that relies on it is refused, and <c>preflight</c> goes on to check the data there.</summary>
    private static string RequireFolder(Properties p, NodeSettings? node)
    {
        const string OfKafka = "/tmp/kafka-logs";
        if (node is { IsBroker: false, MetadataDir: not "" }) return node.MetadataDir;
        var folder = p.Find("log.dir") ?? p.Required("log.dirs", "add a line such as log.dirs=/var/lib/kafka/data. "
            + $"Kafka's default, {OfKafka}, may not survive a restart of the machine, so move any data from there");
        return folder is "" ? OfKafka : folder;
    }

    private static string ReadEnsemble(Properties p)
    {
        const string Key = "zookeeper.connect";
        var text = p.Required(Key, "the ensemble's client addresses, such as 127.0.0.1:2181");
        if (text.Length > 0 && !IsEnsemble(text))
            p.Report(p.Invalid(Key, text, "of the form host:port,host:port and, if needed, /chroot at the end"));
        return text;
    }

    private static bool IsEnsemble(string text)
    {
        try
        {
            ConnectionString.Parse(text);
            return true;
        }
        catch (UserError)
        {
            return false;
        }
    }

    private static void CheckId(Properties p, BrokerSettings s, Objection objection)
    {
        if (p.Find("broker.id") is not null && p.Int("node.id", s.BrokerId, -1) != s.BrokerId)
            p.Report("node.id", "node.id differs from broker.id: give both the same value, or remove one");
        if (!s.BrokerIdGenerationEnable && s.BrokerId < 0 && s.Node is null)
            p.Report("broker.id.generation.enable", "broker.id.generation.enable=false needs a broker.id of at "
                + "least 0, which no other broker of the cluster has");
        if (s.BrokerIdGenerationEnable && s.BrokerId > s.ReservedBrokerMaxId)
            objection("broker.id", $"broker.id={s.BrokerId} is above reserved.broker.max.id={s.ReservedBrokerMaxId}, "
                + "where ids are generated: raise that limit, or set broker.id.generation.enable=false");
    }

    private static void CheckTimes(Properties p, BrokerSettings s, Objection objection)
    {
        if (s.LogRetentionMs == 0)
        {
            var key = ((string[])["log.retention.ms", "log.retention.minutes"]).FirstOrDefault(
                key => p.Find(key) is not null, "log.retention.hours");
            objection(key, $"{key}=0 deletes all records at once: write -1 for no limit, or a time of at least 1");
        }
        if (s.ReplicaFetchWaitMaxMs > s.ReplicaLagTimeMaxMs)
            objection("replica.fetch.wait.max.ms", $"replica.fetch.wait.max.ms={s.ReplicaFetchWaitMaxMs} is above "
                + $"replica.lag.time.max.ms={s.ReplicaLagTimeMaxMs}, so waiting followers would leave the ISR");
        if (s.Consumers.Protocol.Timeouts is var (sessionMs, heartbeatMs) && heartbeatMs >= sessionMs)
            objection("group.consumer.heartbeat.interval.ms", $"group.consumer.heartbeat.interval.ms={heartbeatMs} "
                + $"must be less than group.consumer.session.timeout.ms={sessionMs}");
        if (s.LogCleanerMinCompactionLagMs > s.LogCleanerMaxCompactionLagMs)
            p.Report("log.cleaner.max.compaction.lag.ms",
                "log.cleaner.max.compaction.lag.ms must be at least log.cleaner.min.compaction.lag.ms");
    }
}
