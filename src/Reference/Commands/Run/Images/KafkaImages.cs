using System.Text.RegularExpressions;

namespace Reference.Commands;

/// <summary>The images for which a broker's variables may have been written. They differ in their defaults, and in the
/// variables that they ignore.</summary>
[Flags]
internal enum KafkaImage
{
    None = 0,

    /// <summary>Apache's image works like Confluent's.</summary>
    Confluent = 1,
    Bitnami = 2,
    Wurstmeister = 4,
}

/// <summary>Rules out each image that couldn't have started with a container's variables. Compose files are copied
/// together, so the mere presence of an image's variable says little.</summary>
internal static partial class KafkaImages
{
    public const string Prefix = "KAFKA_", BitnamiPrefix = "KAFKA_CFG_";

    /// <summary>Returns at least one image.</summary>
    public static KafkaImage Candidates(ImageVariables variables)
    {
        var (withZooKeeper, withRoles) = (Has("ZOOKEEPER_CONNECT"), Has("PROCESS_ROLES"));
        var hasHost = Has("ADVERTISED_HOST_NAME") || variables.Has("HOSTNAME_COMMAND");
        var hasAddress = Has("ADVERTISED_LISTENERS") || Has("LISTENERS") || hasHost;
        var ofBitnami = variables.Left(BitnamiPrefix).Count;
        var mayBeBitnami = variables.Has("ALLOW_PLAINTEXT_LISTENER") || variables.HasMountIn("/bitnami")
            || ofBitnami * 2 > variables.Left(Prefix).Count;
        if ((mayBeBitnami || ofBitnami > 0 || Has("ENABLE_KRAFT")) && !((withZooKeeper || withRoles) && hasAddress))
            return KafkaImage.Bitnami;

        var images = mayBeBitnami ? KafkaImage.Bitnami : KafkaImage.None;
        if (!withZooKeeper || withRoles || !(Has("LISTENERS") || hasHost)) return images | KafkaImage.Confluent;
        // Confluent's image needs advertised listeners, and refuses the older keys for ports.
        if (!Has("ADVERTISED_LISTENERS") || Has("PORT") || Has("ADVERTISED_PORT") || variables.HasMountIn("/kafka")
            || variables.Has("HOSTNAME_COMMAND") || variables.Has("PORT_COMMAND"))
            return images | KafkaImage.Wurstmeister;
        return variables.Names.Any(OfConfluent().IsMatch) || variables.HasMountIn("/var/lib/kafka")
            ? images | KafkaImage.Confluent
            : images | KafkaImage.Confluent | KafkaImage.Wurstmeister;

        bool Has(string name) => variables.Has(Prefix + name);
    }

    /// <summary>Returns the part of a variable's name that spells a key, or null if these images ignore it.</summary>
    public static string? KeyIn(string name, KafkaImage images)
    {
        var isBitnami = images.HasFlag(KafkaImage.Bitnami);
        if (name.StartsWith(BitnamiPrefix, StringComparison.Ordinal))
            return !isBitnami ? null : name[BitnamiPrefix.Length..].Replace("SASL_SSL", "SASL__SSL")
                .Replace("SASL_PLAINTEXT", "SASL__PLAINTEXT");
        var key = name[Prefix.Length..];
        return images != KafkaImage.Bitnami ? key : key switch
        {
            "LOGS_DIRS" => "LOG_DIRS",
            "SEGMENT_BYTES" => "LOG_SEGMENT_BYTES",
            "MAX_MESSAGE_BYTES" => "MESSAGE_MAX_BYTES",
            "ZOOKEEPER_CONNECT_TIMEOUT_MS" => "ZOOKEEPER_CONNECTION_TIMEOUT_MS",
            _ => AlsoAtBitnami().IsMatch(key) ? key : null,
        };
    }

    [GeneratedRegex("^((KAFKA_)?CONFLUENT_|KAFKA_SSL_.*_(FILENAME|CREDENTIALS)$)")]
    private static partial Regex OfConfluent();

    /// <summary>The keys that Bitnami's image takes without <c>CFG_</c>, and those of our admin port.</summary>
    [GeneratedRegex("^((ADVERTISED_)?LISTENERS|(BROKER|NODE)_ID|CONTROLLER_QUORUM_VOTERS|PROCESS_ROLES"
        + "|(DEFAULT|OFFSETS_TOPIC|TRANSACTION_STATE_LOG)_REPLICATION_FACTOR|TRANSACTION_STATE_LOG_MIN_ISR"
        + "|(DELETE_TOPIC|AUTO_CREATE_TOPICS)_ENABLE|INTER_BROKER_LISTENER_NAME|LISTENER_SECURITY_PROTOCOL_MAP"
        + "|LOG_(DIRS|FLUSH_INTERVAL_(MESSAGES|MS)|RETENTION_(BYTES|HOURS)|SEGMENT_BYTES)|MESSAGE_MAX_BYTES"
        + "|NUM_PARTITIONS|SOCKET_REQUEST_MAX_BYTES|SSL_ENDPOINT_IDENTIFICATION_ALGORITHM"
        + "|ZOOKEEPER_CONNECT(ION_TIMEOUT_MS)?|ADMIN_.*)$")]
    private static partial Regex AlsoAtBitnami();
}
