namespace Reference.Hosting.Jaas;

/// <summary>The options that Apache's scripts pass to Java from the environment. Operators name their JAAS file there,
/// and some security settings have no other place.</summary>
/// <param name="options">The options, separated by blanks. Of two with the same name, the later one counts.</param>
internal sealed class JavaOptions(string options)
{
    public static readonly JavaOptions None = new("");

    /// <summary>What Kafka's scripts pass to a broker or a tool.</summary>
    public static JavaOptions OfKafka() => From("KAFKA_OPTS");

    /// <summary>What ZooKeeper's scripts pass to a server, or Kafka's if they start it.</summary>
    public static JavaOptions OfZooKeeperServer() => From("KAFKA_OPTS", "SERVER_JVMFLAGS", "JVMFLAGS");

    public static JavaOptions OfZooKeeperClient() => From("KAFKA_OPTS", "CLIENT_JVMFLAGS", "JVMFLAGS");

    /// <summary>Returns the value of <c>-Dname=value</c>, or null if there is no such option.</summary>
    public string? Property(string name)
    {
        var start = $"-D{name}=";
        return options.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
            .LastOrDefault(option => option.StartsWith(start, StringComparison.Ordinal))?[start.Length..]
            .Trim('"', '\'');
    }

    private static JavaOptions From(params string[] variables)
    {
        string[] all = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", .. variables];
        return new(string.Join(' ', all.Select(Environment.GetEnvironmentVariable)));
    }
}
