using Reference.Checking;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Creates simulated ensembles, and the settings for them.</summary>
public static class EnsembleWorlds
{
    /// <summary>Creates a simulated ensemble for random runs. Servers may crash, and connections may break.</summary>
    public static ZabWorld Zab(Func<PeerSettings, Peer>? rules = null, int servers = 3, int crashes = 3, int breaks = 3,
        int proposals = 5, int snapshots = 2, ImmutableArray<string> invariants = default) =>
        ZabWorld.Start(new(servers, crashes, breaks, proposals, snapshots, rules ?? (settings => new Peer(settings)))
        {
            Invariants = invariants.IsDefault ? [] : invariants,
        });

    /// <summary>Returns the settings for a simulation in which all servers start with empty disks, and one server later
    /// loses the data on its disk.</summary>
    public static ZabSetup LostDisk(
        Func<PeerSettings, Peer>? rules = null, ImmutableArray<string> invariants = default) =>
        new(3, 1, 1, 3, 0, rules ?? (settings => new Peer(settings)))
        {
            Disks = [Durable.Empty, Durable.Empty, Durable.Empty],
            LostDisks = 1,
            Invariants = invariants.IsDefault ? [] : invariants,
        };

    /// <summary>Returns the settings for a simulation in which one server is restored from a backup.</summary>
    internal static ZabSetup RestoredDisk() => new(3, 0, 0, 1, 0, settings => new Peer(settings))
    {
        Disks = [Disk(1, 0), Disk(1, 0), Disk(1, 0)],
        LostDisks = 1,
        RestoresDisks = true,
        LosesOnlyWrittenDisks = true,
    };

    /// <summary>Returns the settings of an ensemble without elections. The simulation itself appoints the
    /// leaders.</summary>
    public static ZabSetup Oracle(Func<PeerSettings, Peer>? rules = null, int servers = 3, int rounds = 3,
        int crashes = 1, int breaks = 1, int proposals = 2, int snapshots = 0,
        ImmutableArray<string> invariants = default) =>
        new(servers, crashes, breaks, proposals, snapshots, rules ?? (settings => new Peer(settings)))
        {
            Scope = ZabScope.Oracle,
            Rounds = rounds,
            Invariants = invariants.IsDefault ? [] : invariants,
        };

    /// <summary>Returns the settings for simulating an ensemble that elects its leaders. By default, the servers never
    /// time out.</summary>
    public static ZabSetup Full(Func<PeerSettings, Peer>? rules = null, int servers = 3, int rounds = 2, int epochs = 2,
        int crashes = 1, int breaks = 0, int proposals = 1, int timeOuts = 0,
        ImmutableArray<string> invariants = default) =>
        new(servers, crashes, breaks, proposals, 0, rules ?? (settings => new Peer(settings)))
        {
            Scope = ZabScope.Full,
            Rounds = rounds,
            Epochs = epochs,
            TimeOuts = timeOuts,
            Invariants = invariants.IsDefault ? [] : invariants,
        };

    /// <summary>Returns the settings for a simulation of a leader election, without the later phases of ZAB. By
    /// default, one server starts with a different log than the other two.</summary>
    public static ZabSetup Election(Func<PeerSettings, Peer>? rules = null, int rounds = 1, int crashes = 1,
        int timeOuts = 0, ImmutableArray<Durable> disks = default, ImmutableSortedSet<int>? late = null,
        ImmutableArray<string> invariants = default) =>
        new(disks.IsDefault ? 3 : disks.Length, crashes, 0, 0, 0, rules ?? (settings => new Peer(settings)))
        {
            Scope = ZabScope.Election,
            Rounds = rounds,
            TimeOuts = timeOuts,
            Disks = disks.IsDefault ? [Disk(2, 1), Disk(1, 3), Disk(2, 1)] : disks,
            LateServers = late ?? [2],
            Invariants = invariants.IsDefault ? [] : invariants,
        };

    /// <summary>Returns the same settings, in which the last server is an observer with an empty disk.</summary>
    public static ZabSetup WithObserver(ZabSetup setup) => setup with
    {
        Observers = 1,
        Disks = [.. Enumerable.Repeat(Durable.New, setup.Servers - 1), Durable.Empty],
    };

    /// <summary>Turns on reconfig. The first <paramref name="founders"/> servers are the initial voters, and a leader
    /// may change to any of the given sets of voters. Except with <see cref="ZabScope.Full"/>, a run begins with an
    /// established leader.</summary>
    internal static ZabSetup Changing(this ZabSetup setup, int founders, params int[][] voters) => setup with
    {
        Observers = setup.Servers - founders,
        FirstLeaderIsFixed = true,
        AnyLeader = founders == 1,
        Epochs = setup.Scope == ZabScope.Oracle ? setup.Rounds : setup.Epochs,
        Changes = [.. voters.Select(ids => ids.Select(id => new NodeId(id)).ToImmutableSortedSet())],
        Disks = [.. Enumerable.Range(0, setup.Servers)
            .Select(i => i < founders || setup.Scope == ZabScope.Oracle ? Durable.New : Durable.Empty)],
    };

    /// <summary>Creates the contents of a simulated server's disk. The disk stores the given epoch, and the given
    /// number of transactions from this epoch.</summary>
    public static Durable Disk(int epoch, int transactions)
    {
        var history = History.Empty;
        for (var t = 1; t <= transactions; t++)
            history = history.Add(Zxid.Of(epoch, (uint)t), new(new byte[] { 0, 0, (byte)epoch, (byte)t }));
        return new(epoch, epoch, history);
    }
}
