using Reference.Checking;
using Reference.Replication.Replicas;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Labs.Judging;

/// <summary>Finds the states in which work is left, but nothing will happen unless a client or a fault helps. Without
/// these checks, a solution that does nothing would pass.</summary>
internal static class Stuck
{
    public static Broken? InElection(ZabWorld world)
    {
        if (!IsQuiet(world)) return null;
        var up = world.Servers.Select(server => server.State).OfType<NodeState>().ToList();
        var ends = Liveness.ElectionsEnd;
        return up.Count <= world.Servers.Length / 2 || up.Exists(s => s.Settling) || ends.Holds(up) ? null
            : new(ends.Rule, ends.Claim, $"{up.Count} servers run, and all votes have arrived, but nobody leads");
    }

    /// <summary>A team is a leader with the followers that wait for nothing. If it is a majority, it must not wait for
    /// the others.</summary>
    public static Broken? InEpoch(ZabWorld world)
    {
        foreach (var (l, server) in world.Servers.Index())
        {
            if (server.State is not { Leading: not null, Phase: not Phase.Discovery } leader) continue;
            if (!server.Pending.IsEmpty) continue;
            var team = world.Servers
                .Where((other, i) => i == l || (other.Pending.IsEmpty && IsQuiet(world, i, l) && IsQuiet(world, l, i)))
                .Select(other => other.State).OfType<NodeState>()
                .Where(s => s.Leader == leader.Leader && s.Epoch == leader.Epoch).ToList();
            if (team.Count <= world.Servers.Length / 2) continue;
            if (team.Find(s => s.Phase != Phase.Broadcast || s.Delivered != leader.LastZxid) is not { } late) continue;
            return new(Liveness.ProposalsAreCommitted.Rule, "a leader and its quorum serve, and apply all proposals",
                $"{team.Count} servers work together, and all their messages and writes have arrived, but "
                + (late.Leading is null ? "a follower " : "the leader ")
                + (late.Phase == Phase.Broadcast ? $"hasn't applied {leader.LastZxid}" : "doesn't serve"));
        }
        return null;
    }

    public static Broken? InPartition(IsrWorld world)
    {
        if (world.Broker(world.Stored.Leader.Value - 1).State is not { Lead: not null } leader) return null;
        var all = world.Setup.AllBrokers;
        if (world.Stored.Isr.Count >= world.Setup.MinInSync && Owed(world, leader) is { } debt
            && IsQuiet(world, world.Stored.Isr))
            return new(ReplicaProgress.WritesAreAcknowledged.Rule, "an ISR that is large enough serves its clients",
                $"no request of the ISR {world.Stored.Isr} changes anything, but {debt}");
        return world.ExpandsLeft > 0 && world.Stored.Isr.Count < all.Count && IsQuiet(world, all)
            ? new(ReplicaProgress.ReplicasCatchUp.Rule, "every replica that runs returns to the ISR",
                $"no request changes anything, but the ISR stays {world.Stored.Isr}")
            : null;
    }

    private static string? Owed(IsrWorld world, ReplicaState leader) =>
        leader.HighWatermark < leader.Log.End ? "the leader's last record isn't committed"
        : !leader.Lead!.CommitWaiters.IsEmpty ? "a producer still waits for its acknowledgement"
        : world.Observed.Consumed.Count < leader.Log.End ? "consumers can't read a committed record"
        : world.Setup.Replicas[world.Stored.Leader.Value - 1].LatestOffset(leader, leader.EnteredEpoch).Error
            != ReplicaError.None ? "consumers aren't told where the log ends"
        : null;

    private static bool IsQuiet(ZabWorld world)
    {
        for (var i = 0; i < world.Servers.Length; i++)
        {
            if (world.Servers[i].State is null) continue;
            if (!world.Servers[i].Pending.IsEmpty) return false;
            for (var j = 0; j < world.Servers.Length; j++)
                if (j != i && !IsQuiet(world, j, i)) return false;
        }
        return true;
    }

    private static bool IsQuiet(ZabWorld world, int from, int to) => world.Links.Queue(from, to).IsEmpty
        && (world.Servers[from].State is null || !world.Links.CanConnect(to, from));

    private static bool IsQuiet(IsrWorld world, Replication.BrokerSet brokers)
    {
        foreach (var id in brokers)
            if (world.Broker(id.Value - 1) is not { Orders: [], ToStore: [], FromStore: [] }) return false;
        return !world.ListMoves().Exists(move => IsrWorld.Kinds[move.Kind] is "fetch" or "ask"
            && brokers.Contains(new(move.Owner + 1))
            && world.After(move) is { } next && next.Fingerprint(0) != world.Fingerprint(0));
    }
}
