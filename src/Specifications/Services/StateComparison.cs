using Reference.Checking;
using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>Compares a server's state with the state that its specification predicts. The comparison covers znodes,
/// sessions, connections and watches. For a leader, it also covers proposals and session deadlines.</summary>
internal static class StateComparison
{
    private static readonly Requirement Data = new("COORD-APPLY-2",
        "a server has exactly the znodes and sessions that result from the transactions that it has applied");

    private static readonly Requirement Sizes = new("COORD-INV-2",
        "a server reports the right numbers of znodes, ephemeral znodes, containers and bytes");

    private static readonly Requirement Status = new("COORD-ROLE",
        "a server reports its role, its epoch, and the right numbers of connections, waiting requests and watches");

    private static readonly Requirement Watched = new("COORD-WATCH-2",
        "a server lists and counts exactly the watches of its connected clients");

    private static readonly Requirement Proposals = new("COORD-PREP-2",
        "a leader knows how many of its proposals aren't committed, and the zxid of its last proposal");

    private static readonly Requirement Deadlines = new("COORD-SESSION-5",
        "a leader knows when each open session expires, and forgets the sessions that have ended");

    private static readonly Requirement Records = new("COORD-INV",
        "a server correctly records the facts that its invariants check");

    public static Broken? CompareData(LogEntry specified, ServiceState actual) =>
        Data.Same(Wording.Zxid(specified.Zxid), Wording.Zxid(actual.LastZxid))?.For("the last zxid")
        ?? CompareZnodes(specified.Data, actual.Tree)
        ?? Data.SameItems(Sorted(specified.Sessions), Sorted(actual.Sessions))?.For("the sessions")
        ?? CompareSizes(specified.Data, actual.Tree);

    public static Broken? CompareStatus(ServerModel specified, ServerState actual)
    {
        var clients = specified.Clients;
        return Status.Same(specified.Role, actual.Role)?.For("the role")
            ?? Status.Same(specified.Activation?.Epoch ?? actual.Epoch, actual.Epoch)?.For("the epoch")
            ?? Status.Same(clients.Length, actual.Connections.Count)?.For("the connections")
            ?? Status.Same(clients.Sum(c => c.Waiting.Length), actual.OutstandingCount)?.For("the waiting requests")
            ?? Status.Same(clients.Sum(c => c.Watches.Length), actual.Watches.Count)?.For("the watches")
            ?? (actual.Leadership is { } leadership ? CompareLeader(specified, leadership) : null);
    }

    /// <summary>A server's state has some fields that exist only so that invariants can be checked. This method
    /// verifies these fields, because a wrong value could hide a bug.</summary>
    public static Broken? CheckFactsForInvariants(Input input, ServerState before, ServerState after) => input switch
    {
        ConnectRequested i when after.Connections.ContainsKey(i.Connection)
            && !before.Connections.ContainsKey(i.Connection) =>
            Records.Same(i.LastZxidSeen, after.Connections[i.Connection].SeenZxid)?.For("the client's last zxid"),
        Restored => Records.Same(null, after.LastApplied?.State)?.For("the result of the last transaction"),
        Delivered i when before.Committed != after.Committed =>
            Records.Same(after.Committed, after.LastApplied?.State)?.For("the result of the last transaction")
            ?? CompareSequentialPaths(i.Transaction.Operation, after.LastApplied!),
        _ => null,
    };

    public static Broken? CompareWatches(ServerModel specified, Watches actual)
    {
        var watchers = specified.Clients.Where(client => !client.Watches.IsEmpty).OrderBy(client => client.Id.Value);
        var watched = watchers.SelectMany(PathsOf, (client, path) => (Path: path, client.Id)).ToList();
        var paths = watched.DistinctBy(watch => watch.Path).Count();
        var recursive = watchers.Sum(client => client.Watches.Count(watch => watch.Kind == WatchKind.Recursive));
        return Watched.SameItems(watched, actual.All)?.For("the watched paths and their clients")
            ?? Watched.Same(watchers.Count(), actual.ByConnection.Count)?.For("the number of clients with watches")
            ?? Watched.Same(paths, actual.PathCount)?.For("the number of watched paths")
            ?? Watched.Same(recursive, actual.RecursiveCount)?.For("the number of recursive watches");
    }

    /// <summary>Returns the first of the given invariants that doesn't hold, or null if all hold.</summary>
    public static Broken? FirstBroken<T>(ImmutableArray<Invariant<T>> invariants, T value) =>
        invariants.FirstOrDefault(invariant => !invariant.Holds(value)) is { } broken
            ? new(broken.Rule, broken.Claim, "the invariant is false for the server that got the last input") : null;

    private static Broken? CompareZnodes(Specification specified, Tree actual)
    {
        foreach (var (path, node) in actual.Nodes)
        {
            var (expected, real) = (specified.Find(path), Specification.Znode.Of(node));
            if (expected == real) continue;
            if (expected is null) return Data.Check(false, () => $"the znode {path} must not exist");
            return Data.Same(Wording.Of(expected.Data), Wording.Of(real.Data))?.For($"the data of {path}")
                ?? Data.Same(expected.Acl, real.Acl)?.For($"the ACL of {path}")
                ?? Data.Same(expected.Stat, real.Stat)?.For($"the metadata of {path}")
                ?? Data.Same(expected, real)?.For($"the znode {path}");
        }
        return null;
    }

    private static Broken? CompareSizes(Specification specified, Tree actual)
    {
        var znodes = specified.Znodes;
        var ephemerals = znodes.Values.Count(znode => znode.Stat.EphemeralOwner != 0);
        var containers = znodes.Values.Count(znode => znode.IsContainer);
        var bytes = znodes.Sum(znode => znode.Key.Length + znode.Value.Stat.DataLength);
        return Sizes.Same(znodes.Count, actual.Count)?.For("the znodes")
            ?? Sizes.Same(ephemerals, actual.EphemeralCount)?.For("the ephemeral znodes")
            ?? Sizes.Same(containers, actual.Containers.Count)?.For("the containers")
            ?? Sizes.Same(bytes, actual.ApproximateSize)?.For("the bytes");
    }

    private static Broken? CompareSequentialPaths(Operation operation, Applied actual)
    {
        var operations = operation is Multi multi ? multi.Operations : [operation];
        var created = operations.OfType<Create>().Where(create => create.Sequential).Select(create => create.Path);
        var recorded = actual.Changes.Where(change => change.Sequential).Select(change => change.Path);
        return Records.SameItems(created, recorded)?.For("the new sequential znodes");
    }

    private static Broken? CompareLeader(ServerModel specified, Leadership actual)
    {
        var own = specified.Log[(specified.AppliedIndex + 1)..].RemoveAll(entry => entry.IsEmpty);
        // If ZAB inserts empty transactions, a leader can't predict the zxids of its own proposals.
        var knowsZxids = !own.IsEmpty && !specified.Log.Any(entry => entry.IsEmpty);
        var ended = actual.Owners.Keys.Where(session => !specified.Deadlines.ContainsKey(session));
        return Proposals.Same(own.Length, actual.Outstanding.Count)?.For("the number of proposals")
            ?? (knowsZxids ? Proposals.Same(own[^1].Zxid, actual.Proposed.LastZxid)?.For("the zxid") : null)
            ?? Deadlines.SameItems(Sorted(specified.Deadlines), Sorted(actual.Deadlines))?.For("the deadlines in ms")
            ?? Deadlines.SameItems([], ended)?.For("the ended sessions that the leader remembers");
    }

    private static IEnumerable<(SessionId, T)> Sorted<T>(IReadOnlyDictionary<SessionId, T> bySession) =>
        bySession.OrderBy(entry => entry.Key.Value).Select(entry => (entry.Key, entry.Value));

    private static IEnumerable<string> PathsOf(ClientModel client) =>
        client.Watches.Select(watch => watch.Path).Distinct().Order(StringComparer.Ordinal);
}
