using System.Text.RegularExpressions;
using Reference.Broker.Settings;
using Reference.Hosting;
using static Reference.Commands.ImageVariables;

namespace Reference.Commands;

/// <summary>Makes a <c>server.properties</c> as the images of Apache, Confluent and Bitnami do.</summary>
internal static partial class BrokerImage
{
    private const string Prefix = "KAFKA_", BitnamiPrefix = "KAFKA_CFG_";
    private const string BitnamiData = "/bitnami/kafka/data", ConfluentData = "/var/lib/kafka/data";

    private static readonly string[] ConfigFolders =
        ["/mnt/shared/config", "/bitnami/kafka/config", "/opt/bitnami/kafka/config"];

    private static readonly string[] OneAtBitnami =
    [
        "offsets.topic.replication.factor", "transaction.state.log.replication.factor", "transaction.state.log.min.isr",
    ];

    /// <summary>Returns whether the container is to be a broker. Only ZooKeeper's image needs no variable.</summary>
    /// <exception cref="UserError">It could be either server.</exception>
    public static bool IsMeant(ImageVariables variables)
    {
        if (!variables.HasAny($"{Prefix}ZOOKEEPER_CONNECT", $"{BitnamiPrefix}ZOOKEEPER_CONNECT")
            && MountedFile(variables) is null)
            return variables.Left(Prefix) is not [] && variables.Left("ZOO") is [];
        if (!EnsembleImage.IsNamed(variables)) return true;
        throw new UserError("the variables describe both a broker and an ensemble server. Remove those of one, or give "
            + "the command container broker or container ensemble");
    }

    /// <exception cref="UserError">A variable is refused.</exception>
    public static Properties Read(ImageVariables variables)
    {
        var mounted = MountedFile(variables);
        var file = mounted is null ? Properties.Parse($"{Prefix}*", []) : Properties.ReadFile(mounted);
        var isBitnami = SuggestBitnami(variables);
        RefuseScripted(variables);
        ReadSecrets(variables, file);
        foreach (var name in variables.Left(Prefix).Except(variables.Left(BitnamiPrefix))) Set(name, Prefix);
        foreach (var name in variables.Left(BitnamiPrefix)) Set(name, BitnamiPrefix);

        if ((file.Find("log.dirs") ?? file.Find("log.dir")) is null)
        {
            var folder = DataFolder(variables, isBitnami);
            AddDefault(file, "log.dirs", variables.PathOf(folder));
            isBitnami |= folder == BitnamiData;
        }
        if (isBitnami && mounted is null) foreach (var key in OneAtBitnami) AddDefault(file, key, "1");
        if (!isBitnami && variables.HasAny($"{Prefix}ADVERTISED_LISTENERS")
            && file.Find("advertised.listeners") is { } advertised)
            AddDefault(file, "listeners", Host().Replace(advertised, "://0.0.0.0:"));
        variables.Finish(file, "they aren't for a broker");
        return file;

        void Set(string name, string prefix) =>
            file.Set(KeyOf(name[prefix.Length..], BrokerKeys.Table), variables.TakeProperty(name), name);
    }

    private static string? MountedFile(ImageVariables variables) =>
        ConfigFolders.Select(folder => variables.PathOf($"{folder}/server.properties")).FirstOrDefault(File.Exists);

    /// <summary>The other images ignore Bitnami's variables, so their compose files may have stray ones.</summary>
    private static bool SuggestBitnami(ImageVariables variables) =>
        variables.HasAny($"{Prefix}ZOOKEEPER_CONNECT")
            ? variables.Left(BitnamiPrefix).Count * 2 > variables.Left(Prefix).Count
            : variables.Left(BitnamiPrefix) is not [] || variables.HasAny("ALLOW_PLAINTEXT_LISTENER");

    private static string DataFolder(ImageVariables variables, bool isBitnami)
    {
        const string ApacheData = ImageFolders.OfApache;
        var suggested = isBitnami ? BitnamiData
            : Directory.Exists(variables.PathOf(ApacheData)) ? ApacheData
            : ConfluentData;
        return ImageFolders.Choose(variables, suggested, [ApacheData, ConfluentData, BitnamiData], "meta.properties");
    }

    /// <summary>As unknown keys, these would get a mere warning, and the broker would lack their protection.</summary>
    private static void RefuseScripted(ImageVariables variables)
    {
        const string KRaft = "KAFKA_ENABLE_KRAFT", Protocol = "KAFKA_ZOOKEEPER_PROTOCOL";
        const string UseKeys = "this server lacks the scripts with which Bitnami's image sets up TLS and logins. "
            + $"Give Kafka's own keys as {BitnamiPrefix}*, as docs/run/security.md describes them";
        if (IsOn(variables.Take(KRaft) ?? ""))
            variables.Refuse(KRaft, $"brokers keep their metadata in an ensemble: set {Prefix}ZOOKEEPER_CONNECT");
        if (variables.Take(Protocol) is not (null or "" or "PLAINTEXT")) variables.Refuse(Protocol, UseKeys);
        foreach (var name in variables.Left(Prefix).Where(name => OfBitnamisSecurity().IsMatch(name)))
            if (variables.Take(name) is not "") variables.Refuse(name, UseKeys);
    }

    /// <summary>Reads the variables that name a store, or a file with its password, in the folder of secrets.</summary>
    private static void ReadSecrets(ImageVariables variables, Properties file)
    {
        foreach (var match in variables.Left(Prefix).Select(name => OfSecrets().Match(name)).Where(m => m.Success))
        {
            var (name, store) = (match.Value, $"ssl.{match.Groups[1].Value.ToLowerInvariant()}");
            var path = variables.PathOf($"/etc/kafka/secrets/{variables.Take(name)}");
            if (!File.Exists(path)) variables.Refuse(name, "it must name a file in /etc/kafka/secrets");
            else if (match.Groups[2].Value == "FILENAME") file.Set($"{store}.location", path, name);
            else file.Set($"{store}.password", File.ReadAllText(path).TrimEnd('\n'), name);
        }
    }

    [GeneratedRegex("^KAFKA_SSL_(KEY|KEYSTORE|TRUSTSTORE)_(FILENAME|CREDENTIALS)$")]
    private static partial Regex OfSecrets();

    [GeneratedRegex("^KAFKA_((ZOOKEEPER_)?TLS_|(CLIENT|INTER_BROKER|CONTROLLER|ZOOKEEPER|CERTIFICATE)_(USER|PASSW))")]
    private static partial Regex OfBitnamisSecurity();

    [GeneratedRegex("://[^,]*:")]
    private static partial Regex Host();
}
