using System.Globalization;
using Reference.Ensemble.Settings;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using static Reference.Commands.ImageVariables;

namespace Reference.Commands;

/// <summary>Makes a <c>zoo.cfg</c> as ZooKeeper's official image does, and those of Confluent and Bitnami.</summary>
internal static class EnsembleImage
{
    private const string Official = "/data", Confluent = "/var/lib/zookeeper/data", Bitnami = "/bitnami/zookeeper/data";

    private static readonly string[] Ids = ["ZOO_MY_ID", "ZOO_SERVER_ID", "ZOOKEEPER_SERVER_ID"];
    private static readonly string[] Prefixes = ["ZOO_CFG_", "ZOO_", "ZOOKEEPER_"];

    /// <summary>The variables whose letters aren't those of their keys.</summary>
    private static readonly Dictionary<string, string> Renamed = new()
    {
        ["ADMINSERVER_ENABLED"] = "admin.enableServer",
        ["ADMIN_SERVER_PORT_NUMBER"] = "admin.serverPort",
        ["AUTH_PROVIDER_SASL"] = "authProvider.sasl",
        ["AUTH_PROVIDER_X509"] = "authProvider.x509",
        ["AUTOPURGE_INTERVAL"] = "autopurge.purgeInterval",
        ["AUTOPURGE_RETAIN_COUNT"] = "autopurge.snapRetainCount",
        ["ENABLE_ADMIN_SERVER"] = "admin.enableServer",
        ["ENABLE_QUORUM_AUTH"] = "quorum.auth.enableSasl",
        ["GROUPS"] = "group.1",
        ["LISTEN_ALLIPS_ENABLED"] = "quorumListenOnAllIPs",
        ["PORT"] = "clientPort",
        ["PORT_NUMBER"] = "clientPort",
        ["SSL_OCPS"] = "ssl.ocsp",
        ["SSL_QUORUM_OCPS"] = "ssl.quorum.ocsp",
        ["WEIGHTS"] = "weight.1",
    };

    /// <summary>Returns whether there is a variable that makes sense only for an ensemble server itself.</summary>
    public static bool IsNamed(ImageVariables variables) =>
        variables.HasAny([.. Ids, "ZOO_SERVERS", "ZOOKEEPER_CLIENT_PORT"]);

    /// <param name="variables">The environment.</param>
    /// <param name="id">The server's id, or null if <c>myid</c> has it or none is needed.</param>
    /// <exception cref="UserError">A variable is refused.</exception>
    public static Properties Read(ImageVariables variables, out int? id)
    {
        foreach (var name in (string[])["ZOO_ENABLE_AUTH", "ZOO_TLS_CLIENT_ENABLE", "ZOO_TLS_QUORUM_ENABLE"])
            if (IsOn(variables.Take(name) ?? ""))
                variables.Refuse(name, "this server lacks the scripts with which Bitnami's image sets up TLS and "
                    + "logins. Give ZooKeeper's own keys in ZOO_CFG_EXTRA, as docs/run/security.md describes them");
        string[] folders =
        [
            variables.Take("ZOO_CONF_DIR") ?? variables.PathOf("/conf"),
            variables.PathOf("/opt/bitnami/zookeeper/conf"),
        ];
        var mounted = folders.Select(folder => $"{folder}/zoo.cfg").FirstOrDefault(File.Exists);
        var file = mounted is null ? FromVariables(variables) : Properties.ReadFile(mounted);
        AddDefault(file, "clientPortAddress", "0.0.0.0");
        if (file.Find("admin.serverPort") is not null) AddDefault(file, "admin.serverAddress", "0.0.0.0");
        id = IdOf(variables, file);
        variables.Finish(file, mounted is null ? "they aren't for an ensemble server" : $"{mounted} has the settings");
        return file;
    }

    private static Properties FromVariables(ImageVariables variables)
    {
        var file = Properties.Parse("ZOO*", []);
        if (variables.Left("ZOO") is [])
            file.Warn("", "no variable says what to run, so this is an ensemble of one server. A broker needs "
                + "KAFKA_ZOOKEEPER_CONNECT, and --help lists the other commands");
        var suggested = SuggestedFolder(variables);
        var extra = variables.Take("ZOO_CFG_EXTRA") ?? "";
        foreach (var prefix in Prefixes)
            foreach (var name in variables.Left(prefix).Except(Ids))
                Set(file, name, name[prefix.Length..],
                    name == $"{prefix}SERVERS" ? variables.Take(name)! : variables.TakeProperty(name));
        AddLines(file, "ZOO_CFG_EXTRA", extra);

        // A server that is given only dataDir keeps all there, where its volume is.
        if (file.Find("dataDir") is null) AddFolders(variables, file, suggested);
        foreach (var (key, value) in DefaultsOf(suggested)) AddDefault(file, key, value);
        if ((file.Find("secureClientPort") ?? file.Find("dynamicConfigFile")) is null
            && !file.WithPrefix("server.").Any(line => line.Value.Contains(';')))
            AddDefault(file, "clientPort", "2181");
        return file;
    }

    /// <summary>The other images ignore Bitnami's <c>ALLOW_*</c>, so their own variables count for more.</summary>
    private static string SuggestedFolder(ImageVariables variables) =>
        variables.HasAny("ZOO_MY_ID") ? Official
        : variables.HasAny("ZOO_SERVER_ID", "ZOO_PORT_NUMBER") ? Bitnami
        : variables.Left("ZOOKEEPER_") is not [] && variables.Left("ZOO_") is [] ? Confluent
        : variables.HasAny("ALLOW_ANONYMOUS_LOGIN", "ALLOW_EMPTY_PASSWORD") ? Bitnami
        : Official;

    private static void AddFolders(ImageVariables variables, Properties file, string suggested)
    {
        var folder = ImageFolders.Choose(variables, suggested, [Confluent, Bitnami, Official], StorageNames.Folder);
        AddDefault(file, "dataDir", variables.PathOf(folder));
        if (folder == Bitnami) return;
        AddDefault(file, "dataLogDir", variables.PathOf(folder == Official ? "/datalog" : "/var/lib/zookeeper/log"));
    }

    private static (string Key, string Value)[] DefaultsOf(string folder) => folder switch
    {
        Bitnami => [("tickTime", "2000"), ("4lw.commands.whitelist", "mntr")],
        Official => [("tickTime", "2000"), ("initLimit", "5"), ("syncLimit", "2")],
        _ => [],
    };

    private static void Set(Properties file, string variable, string name, string value)
    {
        if (name.Contains("ENABLE", StringComparison.Ordinal) && value is "yes" or "no") value = $"{value == "yes"}";
        if (name != "SERVERS")
            file.Set(Renamed.GetValueOrDefault(name) ?? KeyOf(name, ZooKeeperKeys.Table), value, variable);
        else if (value.Contains('=')) AddLines(file, variable, value);
        else AddServers(file, variable, value);
    }

    private static void AddLines(Properties file, string variable, string words) =>
        file.Include(Properties.Parse(variable, words.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)));

    /// <summary>Confluent and Bitnami number the servers by their places, unless one ends in <c>::ID</c>.</summary>
    private static void AddServers(Properties file, string variable, string list)
    {
        foreach (var (at, server) in list.Split([';', ',', ' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Index())
        {
            var end = server.LastIndexOf("::", StringComparison.Ordinal);
            if (end > server.IndexOf(']')) file.Set($"server.{server[(end + 2)..]}", server[..end], variable);
            else file.Set($"server.{at + 1}", server, variable);
        }
    }

    private static int? IdOf(ImageVariables variables, Properties file)
    {
        foreach (var name in Ids)
        {
            if (variables.Take(name) is not [_, ..] text) continue;
            if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id)) return id;
            variables.Refuse(name, "it must be the N of this server's line server.N");
        }
        if (file.WithPrefix("server.").Count < 2 || File.Exists($"{file.Find("dataDir")}/myid")) return null;
        file.Warn("", $"this is server 1, because none of {string.Join(", ", Ids)} is set");
        return 1;
    }
}
