using System.Text;

namespace Reference.Hosting.Jaas;

/// <summary>Turns the options <c>-Dkey=value</c> that Apache's scripts pass to Java into keys of a server's file.
/// Operators put security settings there, which must be obeyed or refused like any other key.</summary>
internal static class JavaSettings
{
    private const string ZooKeeperPrefix = "zookeeper.";

    // In the order of Java's command line, where the last option wins.
    private static readonly string[] OfKafka = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_OPTS", "EXTRA_ARGS"];
    private static readonly string[] OfZooKeeper = [.. OfKafka, "JAVA_OPTS", "SERVER_JVMFLAGS", "JVMFLAGS"];

    /// <summary>The options of ZooKeeper's client, and the keys of <c>server.properties</c> that mean the
    /// same.</summary>
    private static readonly Dictionary<string, string> BrokerKeys = new()
    {
        [JaasFile.Key] = JaasFile.Key,
        ["zookeeper.sasl.client"] = "zookeeper.sasl.client",
        ["zookeeper.sasl.clientconfig"] = "zookeeper.sasl.clientconfig",
        ["zookeeper.client.secure"] = "zookeeper.ssl.client.enable",
        ["zookeeper.ssl.keyStore.location"] = "zookeeper.ssl.keystore.location",
        ["zookeeper.ssl.keyStore.password"] = "zookeeper.ssl.keystore.password",
        ["zookeeper.ssl.keyStore.type"] = "zookeeper.ssl.keystore.type",
        ["zookeeper.ssl.trustStore.location"] = "zookeeper.ssl.truststore.location",
        ["zookeeper.ssl.trustStore.password"] = "zookeeper.ssl.truststore.password",
        ["zookeeper.ssl.trustStore.type"] = "zookeeper.ssl.truststore.type",
        ["zookeeper.ssl.enabledProtocols"] = "zookeeper.ssl.enabled.protocols",
        ["zookeeper.ssl.ciphersuites"] = "zookeeper.ssl.cipher.suites",
        ["zookeeper.ssl.protocol"] = "zookeeper.ssl.protocol",
        ["zookeeper.ssl.crl"] = "zookeeper.ssl.crl.enable",
        ["zookeeper.ssl.ocsp"] = "zookeeper.ssl.ocsp.enable",
    };

    /// <summary>Adds the options that concern an ensemble server to its <c>zoo.cfg</c>. As in ZooKeeper, the file
    /// wins.</summary>
    public static void AddToEnsemble(Properties file, Func<string, string?> environment) =>
        Add(file, OfZooKeeper, environment, option => option switch
        {
            JaasFile.Key or "jute.maxbuffer" or "readonlymode.enabled" => option,
            "zookeeper.log.dir" or "zookeeper.log.file" or "zookeeper.root.logger" => null,
            _ when option.StartsWith("znode.container.", StringComparison.Ordinal) => option,
            _ => option.StartsWith(ZooKeeperPrefix, StringComparison.Ordinal) ? option[ZooKeeperPrefix.Length..] : null,
        });

    /// <summary>Adds the options that concern a broker to its <c>server.properties</c>. As in Kafka, the file
    /// wins.</summary>
    public static void AddToBroker(Properties file, Func<string, string?> environment)
    {
        Add(file, OfKafka, environment, BrokerKeys.GetValueOrDefault);
        foreach (var (variable, position, option, value) in Read(OfKafka, environment).Reverse())
            if (option == "zookeeper.ssl.hostnameVerification")
                file.AddIfMissing("zookeeper.ssl.endpoint.identification.algorithm",
                    value.Equals("false", StringComparison.OrdinalIgnoreCase) ? "" : "HTTPS", variable, position);
    }

    private static void Add(Properties file, string[] variables, Func<string, string?> environment,
        Func<string, string?> keyOf)
    {
        foreach (var (variable, position, option, value) in Read(variables, environment).Reverse())
        {
            // Java reads -Dkey==file as "this JAAS file and no other".
            if (keyOf(option) is { } key)
                file.AddIfMissing(key, key == JaasFile.Key ? value.TrimStart('=') : value, variable, position);
        }
    }

    private static IEnumerable<(string Variable, int Position, string Option, string Value)> Read(
        string[] variables, Func<string, string?> environment) =>
        from variable in variables
        from word in Words(environment(variable) ?? "").Index()
        where word.Item.StartsWith("-D", StringComparison.Ordinal)
        let halves = word.Item[2..].Split('=', 2)
        select (variable, word.Index + 1, halves[0], halves.ElementAtOrDefault(1) ?? "");

    /// <summary>Splits a text at blanks, except within quotes around a whole word or a whole value. Any other quote may
    /// be part of a password.</summary>
    private static IEnumerable<string> Words(string text)
    {
        var word = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] is '"' or '\'' && (word.Length == 0 || word[^1] == '=')
                && text.IndexOf(text[i], i + 1) is > 0 and var end)
            {
                word.Append(text, i + 1, end - i - 1);
                i = end;
            }
            else if (!char.IsWhiteSpace(text[i]))
            {
                word.Append(text[i]);
            }
            else if (word.Length > 0)
            {
                yield return word.ToString();
                word.Clear();
            }
        }
        if (word.Length > 0) yield return word.ToString();
    }
}
