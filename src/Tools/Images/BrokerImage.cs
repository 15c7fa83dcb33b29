using System.Text.RegularExpressions;
using Reference.Broker.Settings;
using Reference.Hosting;
using static Reference.Commands.ImageVariables;
using static Reference.Commands.KafkaImages;

namespace Reference.Commands;

/// <summary>Makes a <c>server.properties</c> as the images of Apache, Confluent, Bitnami and wurstmeister do.</summary>
internal static partial class BrokerImage
{
    private const string BitnamiData = "/bitnami/kafka/data", ConfluentData = "/var/lib/kafka/data";
    private const string Bound = "listeners", Told = "advertised.listeners", Map = "listener.security.protocol.map";

    private static readonly string[] ConfigFolders =
        ["/mnt/shared/config", "/bitnami/kafka/config", "/opt/bitnami/kafka/config"];

    /// <summary>Returns whether the container is to be a broker. The images of ZooKeeper and of Apache Kafka both
    /// need no variable, so the container's name may have to decide.</summary>
    /// <exception cref="UserError">It could be either server.</exception>
    public static bool IsMeant(Container container)
    {
        var variables = new ImageVariables(container);
        var isBroker = HasEither("ZOOKEEPER_CONNECT") || HasEither("PROCESS_ROLES")
            || MountedFile(variables) is not null;
        if (isBroker && !EnsembleImage.IsNamed(variables)) return true;
        if (!isBroker && EnsembleImage.IsSuggested(variables)) return false;
        return container.IsCalledBroker() ?? (isBroker
            ? throw new UserError("the variables describe both a broker and an ensemble server. Remove those of one, "
                + "or give the command container broker or container ensemble")
            : variables.Names.Any(OfBrokersAlone().IsMatch));

        bool HasEither(string name) => variables.Has(Prefix + name) || variables.Has(BitnamiPrefix + name);
    }

    /// <exception cref="UserError">A variable is refused.</exception>
    public static BrokerPlan Plan(Container container)
    {
        var variables = new ImageVariables(container);
        var (images, mounted) = (Candidates(variables), MountedFile(variables));
        var file = mounted is null ? Properties.Parse($"{Prefix}*", []) : Properties.ReadFile(mounted);
        var topics = images.HasFlag(KafkaImage.Wurstmeister) ? WurstmeisterImage.RunScripts(variables) : [];
        ReadKeys(variables, file, images);
        var folderChoice = AddFolder(variables, file, images);
        AddListeners(variables, file, images, isMounted: mounted is not null);
        AddClusterDefaults(variables, file, images, isMounted: mounted is not null);
        var format = ReadFormat(variables, file, images);
        var security = new BitnamiSecurity(variables, file);
        if (images.HasFlag(KafkaImage.Bitnami)) security.AddToBroker();
        variables.Finish(file, $"{NameOf(images)} would ignore them");
        return new(file)
        {
            FolderChoice = folderChoice,
            Jaas = security.Jaas,
            Format = format,
            Users = security.ScramUsers(),
            Topics = topics,
        };
    }

    /// <summary>Confluent's image writes its variables into a file before it runs people's own lines, and ours doesn't.
    /// </summary>
    public static bool StandsForVariables(string path) => path == "/etc/kafka/kafka.properties" && !File.Exists(path);

    private static void ReadKeys(ImageVariables variables, Properties file, KafkaImage images)
    {
        if (images != KafkaImage.Bitnami) ReadSecrets(variables, file);
        foreach (var name in variables.Left(Prefix).Where(name => !IsForScripts(name)).OrderBy(Rank))
            if (KeyIn(name, variables.Peek(name)!, images) is { } key)
                file.Set(KeyOf(key, BrokerKeys.Table), variables.TakeProperty(name), name);
    }

    /// <summary>A later variable wins. At Bitnami, that is the one without <c>CFG_</c>. But folders were written with
    /// the id and the place that the other gives.</summary>
    private static int Rank(string name) => name is "KAFKA_BROKER_ID" or "KAFKA_NODE_ID" or "KAFKA_LOG_DIRS" ? 0
        : name.StartsWith(BitnamiPrefix, StringComparison.Ordinal) ? 1
        : 2;

    private static string NameOf(KafkaImage images) => $"the image of {images}".Replace(", ", " or ");

    private static bool IsForScripts(string name) => name.StartsWith($"{Prefix}CREATE_TOPICS", StringComparison.Ordinal)
        || name.StartsWith($"{Prefix}INITIAL_CONTROLLERS", StringComparison.Ordinal)
        || name is "KAFKA_CLUSTER_ID" or "KAFKA_ENABLE_KRAFT"
        || BitnamiSecurity.Variables().IsMatch(name);

    private static string? MountedFile(ImageVariables variables) =>
        ConfigFolders.Select(folder => variables.PathOf($"{folder}/server.properties")).FirstOrDefault(File.Exists);

    private static string? AddFolder(ImageVariables variables, Properties file, KafkaImage images)
    {
        if ((file.Find("log.dirs") ?? file.Find("log.dir")) is not null) return null;
        // Confluent's image can't start on a folder that it may not write, but Apache's leaves that folder alone.
        var isApache = Directory.Exists(variables.PathOf(ImageFolders.OfApache))
            || (file.Find(NodeKeys.Roles) is not null && !ImageFolders.IsWritable(variables, ConfluentData));
        var (folder, choice) = ImageFolders.Choose(variables, file,
            images == KafkaImage.Bitnami ? BitnamiData : isApache ? ImageFolders.OfApache : ConfluentData,
            [
                ImageFolders.OfApache, ConfluentData, BitnamiData, "/tmp/kraft-combined-logs",
                $"/kafka/kafka-logs-{variables.HostName}",
            ],
            "meta.properties");
        AddDefault(file, "log.dirs", variables.PathOf(folder));
        return choice;
    }

    private static void AddListeners(ImageVariables variables, Properties file, KafkaImage images, bool isMounted)
    {
        if (images.HasFlag(KafkaImage.Wurstmeister)) WurstmeisterImage.AddListeners(file);
        if (isMounted && !variables.Has($"{Prefix}ADVERTISED_LISTENERS")) return;
        var (bound, told) = (file.Find(Bound), file.Find(Told));
        if (told is null && bound is not null && images == KafkaImage.Bitnami
            && file.Find(NodeKeys.Roles) is not "controller")
            AddDefault(file, Told, bound.Replace("://0.0.0.0:", "://:"));
        // Bitnami's image listens on Kafka's default port, whichever port it advertises.
        if (told is not null && !(images == KafkaImage.Bitnami && DefaultListener().IsMatch(told)))
            AddDefault(file, Bound, Host().Replace(told, "://0.0.0.0:"));
    }

    /// <summary>Adds what the images' own files say about roles and replicas. A mounted file replaces those.</summary>
    private static void AddClusterDefaults(ImageVariables variables, Properties file, KafkaImage images, bool isMounted)
    {
        var (isBitnami, hasRoles) = (images.HasFlag(KafkaImage.Bitnami), file.Find(NodeKeys.Roles) is not null);
        var wantsKRaft = isBitnami && IsOn(variables.Take("KAFKA_ENABLE_KRAFT") ?? "");
        if (isMounted) return;
        var isAlone = !hasRoles && (wantsKRaft || file.Find("zookeeper.connect") is null);
        if (isAlone || (isBitnami && hasRoles)) AddNode(file);
        // Otherwise the first consumers would wait a few seconds for more brokers.
        if (isAlone) AddDefault(file, "offsets.topic.replication.factor", "1");
    }

    /// <summary>Completes the settings of a cluster of one node, for which several images have defaults.</summary>
    private static void AddNode(Properties file)
    {
        if (file.Find(NodeKeys.Roles) is null)
            file.Warn("", "this is a cluster of one node, because neither process.roles nor zookeeper.connect applies");
        if ((file.Find(Bound) ?? file.Find(Told) ?? file.Find(NodeKeys.Roles)) is null)
            AddDefault(file, Told, "PLAINTEXT://localhost:9092");
        AddDefault(file, NodeKeys.Roles, "broker,controller");
        AddDefault(file, NodeKeys.ListenerNames, "CONTROLLER");
        AddDefault(file, Map, $"{ListenerReader.DefaultMap},CONTROLLER:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT");
        if (file.Find(NodeKeys.Roles) is "broker") return;

        AddDefault(file, "node.id", file.Text("broker.id", "1"));
        var bound = file.Text(Bound, "PLAINTEXT://:9092");
        var name = file.Text(NodeKeys.ListenerNames, "").Split(',')[0].Trim();
        var own = bound.Split(',', StringSplitOptions.TrimEntries)
            .FirstOrDefault(listener => listener.StartsWith($"{name}://", StringComparison.OrdinalIgnoreCase));
        if (own is null) file.Set(Bound, $"{bound},{own = $"{name}://:9093"}", "the image's default");
        if (file.Find(NodeKeys.BootstrapServers) is null && Voter.AddressIn(own) is { } at)
            AddDefault(file, NodeKeys.Voters,
                $"{file.Find("node.id")}@{Addresses.Join(at.Host is "0.0.0.0" ? "localhost" : at.Host, at.Port)}");
    }

    private static StorageFormatPlan ReadFormat(ImageVariables variables, Properties file, KafkaImage images)
    {
        if (file.Find(NodeKeys.Roles) is null) return new(Cluster: null);
        var cluster = images.HasFlag(KafkaImage.Confluent) ? Take("CLUSTER_ID") : null;
        if (cluster is not null || !images.HasFlag(KafkaImage.Bitnami)) return new(cluster);
        return new(Take("KAFKA_CLUSTER_ID") ?? Take("KAFKA_KRAFT_CLUSTER_ID"), StoredClusterWins: true,
            variables.TakeOrRead("KAFKA_INITIAL_CONTROLLERS"));

        string? Take(string name) => variables.Take(name)?.Trim() is [_, ..] value ? value : null;
    }

    /// <summary>Reads the variables that name a store, or a file with its password, in the folder of secrets.</summary>
    private static void ReadSecrets(ImageVariables variables, Properties file)
    {
        foreach (var match in variables.Left(Prefix).Select(name => OfSecrets().Match(name)).Where(m => m.Success))
        {
            var (name, store) = (match.Value, $"ssl.{match.Groups[1].Value.ToLowerInvariant()}");
            var path = variables.PathOf($"/etc/kafka/secrets/{variables.Take(name)}");
            // A store that is missing, or lacks its password, stops the start only if a listener needs it.
            if (match.Groups[2].Value == "FILENAME") file.Set($"{store}.location", path, name);
            else if (!File.Exists(path)) file.Warn("", $"{name} must name a file in /etc/kafka/secrets");
            else file.Set($"{store}.password", File.ReadAllText(path).TrimEnd('\n'), name);
        }
    }

    [GeneratedRegex("^KAFKA_SSL_(KEY|KEYSTORE|TRUSTSTORE)_(FILENAME|CREDENTIALS)$")]
    private static partial Regex OfSecrets();

    /// <summary>Files often give ZooKeeper's container other variables of Kafka, such as its host name.</summary>
    [GeneratedRegex("^(KAFKA_(CFG_.*|(ADVERTISED_)?LISTENERS|(NODE|BROKER)_ID|ENABLE_KRAFT|NUM_PARTITIONS)"
        + "|ALLOW_PLAINTEXT_LISTENER|CLUSTER_ID)$")]
    private static partial Regex OfBrokersAlone();

    [GeneratedRegex("^PLAINTEXT://[^,]*$")]
    private static partial Regex DefaultListener();

    [GeneratedRegex("://[^,]*:")]
    private static partial Regex Host();
}
