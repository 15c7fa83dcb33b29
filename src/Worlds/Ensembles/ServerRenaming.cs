using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Exchanges the ids of an ensemble's servers. It serves worlds without elections, whose servers keep no
/// ballots and whose messages name nobody.</summary>
/// <param name="places">The new index of each server.</param>
internal sealed class ServerRenaming(int[] places)
{
    /// <summary>Returns each way to exchange servers that start alike, beginning with the one that changes nothing.
    /// </summary>
    public static ServerRenaming[] AllOf(ZabSetup setup)
    {
        var servers = Enumerable.Range(0, setup.Servers).ToArray();
        IEnumerable<int[]> orders = [[]];
        foreach (var i in servers)
            orders = from o in orders from j in servers.Except(o) where Kind(j) == Kind(i) select (int[])[.. o, j];
        return [.. orders.Select(order => new ServerRenaming(order))];

        (bool, bool, Durable?, string) Kind(int i) => (i < setup.Members.Count, i == 0 && setup.FirstLeaderIsFixed,
            setup.Disks.IsDefaultOrEmpty ? null : setup.Disks[i],
            string.Concat(setup.Changes.Select(voters => voters.Contains(new(i + 1)))));
    }

    /// <summary>Returns a server's new index, and −1 for nobody.</summary>
    public int Of(int i) => i < 0 ? i : places[i];

    public ZabServer Of(ZabServer server) => server.State is not { } s ? server : server with
    {
        State = s with
        {
            Connected = Of(s.Connected),
            Vote = s.Vote with { Candidate = Of(s.Vote.Candidate) },
            Leading = s.Leading is not { } term ? null : term with
            {
                Learners = [.. term.Learners.Select(l => l with { Id = Of(l.Id) }).OrderBy(l => l.Id.Value)],
                Promises = ImmutableArray.CreateRange(term.Promises, Of).Sort(),
                Ahead = [.. term.Ahead.Select(history => history with { Candidate = Of(history.Candidate) })],
                MostRecent = term.MostRecent is { } best ? best with { Candidate = Of(best.Candidate) } : null,
                Acks = ImmutableArray.CreateRange(term.Acks, Of).Sort(),
                Restored = term.Restored.IsEmpty ? term.Restored : Of(term.Restored),
            },
        },
    };

    public EnsembleHistory Of(EnsembleHistory h) => h with
    {
        Disks = Map(h.Disks, Of, disk => disk),
        LostDisks = Map(h.LostDisks, Of, disk => disk),
        Applied = Map(h.Applied, Of, count => count),
        Promises = Map(h.Promises, term => (term.Epoch, Of(term.Leader)), Of),
        PromisedLeaders = Map(h.PromisedLeaders, epoch => epoch, Of),
        Established = Map(h.Established, epoch => epoch, Of),
        InitialHistories = Map(h.InitialHistories, term => (term.Epoch, Of(term.Leader)), history => history),
    };

    public NodeId Of(NodeId id) => new(Of(id.Value - 1) + 1);

    private ImmutableSortedSet<NodeId> Of(ImmutableSortedSet<NodeId> ids) => [.. ids.Select(Of)];

    private static ImmutableSortedDictionary<TKey, T> Map<TKey, T>(
        ImmutableSortedDictionary<TKey, T> map, Func<TKey, TKey> key, Func<T, T> value) where TKey : notnull
    {
        var renamed = map.Clear();
        foreach (var entry in map) renamed = renamed.Add(key(entry.Key), value(entry.Value));
        return renamed;
    }
}
