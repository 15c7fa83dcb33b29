using Reference.Coordination;

namespace Reference.Clients.ZooKeeper;

/// <summary>Protects the brokers' znodes with the ACLs that Kafka gives them under <c>zookeeper.set.acl</c>.</summary>
internal static class KafkaZnodeAcls
{
    /// <summary>The list of a znode's children has no limit, and a client that refused it would ask again for
    /// ever.</summary>
    public const int MaxResponseBytes = 256 * 1024 * 1024;

    private const string Users = "/config/users";
    private const int AtOnce = 500;

    private static readonly AclList Secret = new([new(Permissions.All, "auth", "")]);
    private static readonly AclList Readable = new([.. Secret.Entries, .. AclList.ReadOnly.Entries]);

    private static readonly string[] SecretRoots = [Users, "/config/brokers", "/delegation_token/tokens"];

    /// <summary>The znodes at the top that belong to a cluster. Other programs may have theirs beside them.</summary>
    private static readonly string[] Roots =
    [
        "/admin", "/brokers", "/cluster", "/config", "/controller", "/controller_epoch", "/delegation_token",
        "/feature", "/isr_change_notification", "/kafka-acl", "/kafka-acl-changes", "/kafka-acl-extended",
        "/kafka-acl-extended-changes", "/latest_producer_id_block", "/log_dir_event_notification", "/migration",
    ];

    /// <summary>Returns the ACL of the znode at a path. Old consumers create their own znodes in
    /// <c>/consumers</c>.</summary>
    [Rule("SEC-ZK-10")]
    public static AclList Of(string path) =>
        path == "/consumers" ? AclList.Open
        : SecretRoots.Any(root => path.StartsWith(root, StringComparison.Ordinal)) ? Secret
        : Readable;

    public static async Task<bool> AreSecretsOpenAsync(ZooKeeperClient client) =>
        (await client.GetAclAsync(Users).ConfigureAwait(false)).Acl.Entries.Any(entry => entry.Scheme == "world");

    /// <summary>Protects or opens the root and all existing znodes of a cluster, and returns their number.</summary>
    /// <remarks>A znode gets its ACL before its children are listed, so a stranger can't slip a child in between. A
    /// second run does no harm.</remarks>
    /// <exception cref="ZooKeeperException">The client lacks a permission, or has lost its connection.</exception>
    [Rule("SEC-ZK-11")]
    public static async Task<int> MigrateAsync(ZooKeeperClient client, bool protects)
    {
        await client.SetAclAsync("/", protects ? Of("/") : AclList.Open).ConfigureAwait(false);
        var (waiting, count) = (new Stack<string>(Roots), 1);
        while (waiting.Count > 0)
        {
            List<Task<string[]?>> batch = [];
            while (batch.Count < AtOnce && waiting.TryPop(out var path))
                batch.Add(MigrateOneAsync(client, path, protects ? Of(path) : AclList.Open));
            foreach (var children in (await Task.WhenAll(batch.ToArray()).ConfigureAwait(false)).OfType<string[]>())
            {
                count++;
                foreach (var child in children) waiting.Push(child);
            }
        }
        return count;
    }

    /// <summary>Returns the paths of the znode's children, or null if it doesn't exist.</summary>
    private static async Task<string[]?> MigrateOneAsync(ZooKeeperClient client, string path, AclList acl)
    {
        try
        {
            await client.SetAclAsync(path, acl).ConfigureAwait(false);
            return [.. (await client.GetChildrenAsync(path).ConfigureAwait(false)).Select(name => $"{path}/{name}")];
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return null;
        }
    }
}
