using System.Buffers.Binary;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Ensemble.Import;

/// <summary>Turns the tree of an Apache folder into the state of our service.</summary>
internal static class Conversion
{
    public const string Config = "/zookeeper/config";

    private const int OrphanTimeoutMs = 1, DefaultMaxBuffer = 0xfffff;

    /// <exception cref="UserError">A znode lacks its parent or its ACL.</exception>
    [Rule("COORD-IMPORT-2")]
    public static ServiceState Of(ApacheTree tree, long zxid, Action<string> warn)
    {
        if (!tree.Znodes.ContainsKey("/")) throw new UserError($"the snapshot has no root. {ApacheFolder.Remedy}");
        foreach (var (path, builtIn) in ApacheTree.New().Znodes) tree.Znodes.TryAdd(path, builtIn);
        DropComputedData(tree);
        var hasServer255 = tree.Sessions.Keys.Any(session => session >>> 56 == 255);

        // A parent's path is a prefix of its children's, so it sorts before them.
        var nodes = tree.Znodes.OrderBy(znode => znode.Key, StringComparer.Ordinal)
            .Select(znode => KeyValuePair.Create(znode.Key, NodeOf(tree, znode.Key, znode.Value, hasServer255)))
            .ToList();
        foreach (var (path, node) in nodes)
        {
            if (node.IsEphemeral && tree.Sessions.TryAdd(node.Session.Value, OrphanTimeoutMs))
                warn($"the session of the ephemeral znode {path} has ended, so the first leader deletes its znodes");
        }
        if (nodes.MaxBy(node => node.Value.Data.Length) is { Value.Data.Length: > DefaultMaxBuffer } largest)
            warn($"{largest.Key} has {largest.Value.Data.Length} bytes: set jute.maxbuffer above that on all servers");

        var sessions = tree.Sessions
            .Select(s => KeyValuePair.Create(new SessionId(s.Key), new Session(s.Value, PasswordOf(s.Key))));
        return ServiceState.Restore(nodes, sessions, zxid);
    }

    /// <summary>Each of Apache's servers writes the members and the usage of quotas without a transaction. They would
    /// make the imports of two servers' folders differ, and our servers compute both.</summary>
    private static void DropComputedData(ApacheTree tree)
    {
        var config = tree.Znodes[Config];
        (config.Data, config.Version, config.Mzxid, config.MtimeMs) = ([], 0, 0, 0);
        foreach (var (path, znode) in tree.Znodes)
            if (Quota.SubtreeOf(path, Quota.Stats) is { } root
                && tree.Znodes.ContainsKey(Quota.Folder + root + Quota.Limits))
                znode.Data = [];
    }

    private static Node NodeOf(ApacheTree tree, string path, ApacheZnode znode, bool hasServer255)
    {
        if (znode.Acl is null || !path.StartsWith('/') || !tree.Znodes.ContainsKey(Paths.Parent(path)))
            throw new UserError($"the znode {Properties.Shown(path)} has no {(znode.Acl is null ? "ACL" : "parent")}, "
                + $"so a log is missing. {ApacheFolder.Remedy}");
        var ttlMs = tree.Sessions.ContainsKey(znode.Owner) ? 0 : znode.TtlMs(hasServer255);
        return new(Blob.Wrap(znode.Data), znode.Acl, znode.Czxid, znode.Mzxid, znode.Pzxid, znode.CtimeMs,
            znode.MtimeMs, znode.Version, znode.Aversion, znode.Creations,
            ttlMs > 0 ? Node.OwnerForTtl(ttlMs) : Node.OwnerForSession(znode.Owner));
    }

    /// <summary>Returns the password that Apache gave to a session's client. It stores none, but draws 16 bytes from
    /// <c>java.util.Random</c>, seeded with the id and a constant.</summary>
    private static Blob PasswordOf(long session)
    {
        const long Constant = 0xB3415C00, Multiplier = 0x5DEECE66D, Increment = 11, Mask = (1L << 48) - 1;
        var (password, seed) = (new byte[16], (session ^ Constant ^ Multiplier) & Mask);
        for (var at = 0; at < password.Length; at += sizeof(int))
        {
            seed = unchecked(seed * Multiplier + Increment) & Mask;
            BinaryPrimitives.WriteInt32LittleEndian(password.AsSpan(at), (int)(seed >> 16));
        }
        return Blob.Wrap(password);
    }
}
