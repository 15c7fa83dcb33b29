using Reference.Checking;
using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>Compares a real server's state with its model. The comparison covers what a server writes to snapshots,
/// what it shows to operators, and what it remembers as a leader.</summary>
internal static class StateComparison
{
    private static readonly Requirement Data = new("COORD-APPLY-2",
        "a server has exactly the znodes and sessions that result from the transactions that it has applied");

    private static readonly Requirement Sizes = new("COORD-INV-2",
        "a server reports the right numbers of znodes, ephemeral znodes, containers and bytes");

    private static readonly Requirement Status = new("COORD-ROLE",
        "a server reports its role, and the right numbers of connections, waiting requests and watches");

    private static readonly Requirement Watched = new("COORD-WATCH-2",
        "a server lists exactly the paths that its connected clients watch");

    private static readonly Requirement Proposals = new("COORD-PREP-2",
        "a leader knows how many of its proposals aren't committed, and which zxid the last of them has");

    private static readonly Requirement Forgets = new("COORD-SESSION-5",
        "a leader keeps no deadline and no owner for a session that has ended");

    public static Broken? CompareData(LogEntry specified, ServiceState actual)
    {
        var (znodes, tree) = (specified.Data.Znodes, actual.Tree);
        var sizes = (znodes.Count, znodes.Values.Count(znode => znode.Stat.EphemeralOwner != 0),
            znodes.Values.Count(znode => znode.IsContainer), znodes.Sum(z => z.Key.Length + z.Value.Stat.DataLength));
        foreach (var (path, node) in tree.Nodes)
        {
            if (Data.Same((path, specified.Data.Find(path)), (path, Specification.Znode.Of(node))) is { } wrong)
                return wrong;
        }
        return Data.Same(specified.Zxid, actual.LastZxid)
            ?? Data.SameItems(specified.Sessions.OrderBy(session => session.Key.Value).Select(s => (s.Key, s.Value)),
                actual.Sessions.Select(s => (s.Key, s.Value)))
            ?? Sizes.Same(sizes, (tree.Count, tree.EphemeralCount, tree.Containers.Count, (int)tree.ApproximateSize));
    }

    public static Broken? CompareStatus(ServerModel specified, ServerState actual)
    {
        var clients = specified.Clients;
        var role = specified.Leads ? Role.Leading : specified.Epoch is null ? Role.Inactive : Role.Following;
        var status = (role, clients.Length, clients.Sum(c => c.Waiting.Length), clients.Sum(c => c.Watches.Length));
        var reported = (actual.Role, actual.Connections.Count, actual.OutstandingCount, actual.Watches.Count);
        return Status.Same(status, reported)
            ?? Status.Same(specified.Epoch?.Epoch ?? actual.Epoch, actual.Epoch)
            ?? (actual.Leadership is { } leadership ? CompareLeader(specified, leadership) : null);
    }

    /// <summary>Checks the field from which the invariants learn what a step has changed. Without this field, they
    /// would check nothing.</summary>
    public static Broken? CheckLastApplied(Input input, ServerState actual) =>
        Data.Same(input is Delivered ? actual.Committed : null, actual.LastApplied?.State);

    public static Broken? CompareWatches(ServerModel specified, Watches actual)
    {
        var watchers = specified.Clients.Where(client => !client.Watches.IsEmpty).OrderBy(client => client.Id.Value);
        var watched = watchers.SelectMany(PathsOf, (client, path) => (Path: path, client.Id)).ToList();
        return Watched.SameItems(watched, actual.All)
            ?? Watched.Same(watchers.Count(), actual.ByConnection.Count)
            ?? Watched.Same(watched.DistinctBy(watch => watch.Path).Count(), actual.PathCount);
    }

    /// <summary>Returns the first of the given invariants that doesn't hold, or null if all hold.</summary>
    public static Broken? FirstBroken<T>(ImmutableArray<Invariant<T>> invariants, T value) =>
        invariants.FirstOrDefault(invariant => !invariant.Holds(value)) is { } broken
            ? new(broken.Rule, broken.Claim, $"{value}") : null;

    private static Broken? CompareLeader(ServerModel specified, Leadership actual)
    {
        var own = specified.Log[(specified.Position + 1)..].RemoveAll(entry => entry.IsEmpty);
        // A leader can't foresee the zxids of its proposals while ZAB inserts transactions of its own.
        var knowsZxids = !own.IsEmpty && !specified.Log.Any(entry => entry.IsEmpty);
        var sessions = actual.Due.Keys.Concat(actual.Owners.Keys);
        return Proposals.Same(own.Length, actual.Outstanding.Count)
            ?? (knowsZxids ? Proposals.Same(own[^1].Zxid, actual.Proposed.LastZxid) : null)
            ?? Forgets.SameItems([], sessions.Where(session => !specified.Deadlines.ContainsKey(session)));
    }

    private static IEnumerable<string> PathsOf(ClientModel client) =>
        client.Watches.Select(watch => watch.Path).Distinct().Order(StringComparer.Ordinal);
}
