using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;
using Reference.Zab;

namespace Reference.Worlds.Zoo;

/// <summary>The contents of the servers' disks at the start of a simulated run. The contents are realistic: they can
/// arise without any bug.</summary>
public sealed record InitialDisks(string Name, string About, params ImmutableArray<Durable> Disks);

/// <summary>Creates small simulated ensembles for the known bugs of ZAB. Each ensemble is just large enough for its bug
/// to do harm.</summary>
/// <remarks>A simulation's name lists its kind and its numbers of servers, crashes, broken connections, proposals,
/// snapshots and rounds. A suffix may name the initial contents of the disks.</remarks>
public static class ZooWorlds
{
    private const string AnyLeader = "a server may also join an outdated leader";

    /// <summary>Creates an ensemble without elections. The simulation may appoint any server as leader, even if this
    /// server lacks transactions.</summary>
    public static WorldEntry Oracle(int crashes, int breaks, int proposals, int rounds = 3, int snapshots = 0,
        int servers = 3, InitialDisks? from = null, bool reduced = true, bool anyLeader = false) =>
        Entries.Ensemble(
            $"oracle-{Budgets(servers, crashes, breaks, proposals, snapshots)}-{rounds}{Suffix(from)}"
                + (reduced ? "" : "-unreduced") + (anyLeader ? "-any" : ""),
            EnsembleWorlds.Oracle(null, servers, rounds, crashes, breaks, proposals, snapshots) with
            {
                Disks = from?.Disks ?? [],
                Reduced = reduced,
                AnyLeader = anyLeader,
            },
            anyLeader ? AnyLeader : from?.About);

    /// <summary>Creates a simulated ensemble in which one server loses the data on its disk. The simulation appoints
    /// leaders instead of running elections.</summary>
    public static WorldEntry LostDisk(int proposals, int rounds, bool anyLeader = false) =>
        Entries.Ensemble($"lost-disk-{proposals}-{rounds}{(anyLeader ? "-any" : "")}",
            EnsembleWorlds.Oracle(rounds: rounds, crashes: 0, breaks: 0, proposals: proposals) with
            {
                LostDisks = 1,
                AnyLeader = anyLeader,
            },
            anyLeader ? AnyLeader : null);

    /// <summary>Creates a new ensemble in which one server later loses the data on its disk.</summary>
    public static WorldEntry NewEnsemble() => Entries.Ensemble("new-ensemble",
        EnsembleWorlds.LostDisk() with { Crashes = 0, Breaks = 0, Proposals = 1 }, "all servers are new");

    /// <summary>Creates an ensemble in which one server comes back with the disk that it had at first.</summary>
    internal static WorldEntry RestoredDisk() => Entries.Ensemble("restored-disk", EnsembleWorlds.RestoredDisk());

    /// <summary>Creates a simulated ensemble in which a restarted server can read unsynced data from the operating
    /// system's cache.</summary>
    /// <remarks>With bug G4, a server doesn't sync this data.</remarks>
    public static WorldEntry ReadFromCache() =>
        Entries.Ensemble("read-from-cache", EnsembleWorlds.Oracle(rounds: 2, crashes: 2, breaks: 0, proposals: 1));

    /// <summary>Returns a simulation that checks whether a newly started ensemble begins to serve clients within a time
    /// limit.</summary>
    public static WorldEntry Start() => WorldEntry.Of("start", Areas.Zab,
        () => "the start of an ensemble: 3 servers that must soon serve clients",
        3, v => LivenessWorlds.Start(Entries.PeerFactory(v), v.Invariants), typeof(Peer));

    /// <summary>Returns a simulation that checks whether an ensemble serves clients again within a time limit after a
    /// crash.</summary>
    public static WorldEntry Restart() => WorldEntry.Of("restart", Areas.Zab,
        () => "the recovery of an ensemble: 3 servers that must soon serve clients again, at most 2 crashes",
        3, v => LivenessWorlds.Restart(Entries.PeerFactory(v), v.Invariants), typeof(Peer));

    /// <summary>Creates a simulated ensemble whose servers run every phase of ZAB. The simulation treats every
    /// heartbeat and every timer expiry as a separate event.</summary>
    public static WorldEntry Detailed(int crashes, int breaks, int proposals, int snapshots = 0, int servers = 3,
        uint lastCounter = uint.MaxValue) =>
        Entries.Ensemble(
            $"zab-{Budgets(servers, crashes, breaks, proposals, snapshots)}"
                + (lastCounter == uint.MaxValue ? "" : $"-last{lastCounter}"),
            new(servers, crashes, breaks, proposals, snapshots, s => new(s)) { LastCounter = lastCounter },
            lastCounter == uint.MaxValue ? null : $"an epoch has only {lastCounter} transaction numbers");

    /// <summary>Creates an ensemble for a single round of an election. Nothing is simulated after the
    /// election.</summary>
    public static WorldEntry Election(InitialDisks from) =>
        Entries.Ensemble($"election-{Budgets(from.Disks.Length, 0, 0, 0, 0)}{Suffix(from)}",
            EnsembleWorlds.Election(rounds: 1, crashes: 0, disks: from.Disks, late: []), from.About);

    private static string Budgets(int servers, int crashes, int breaks, int proposals, int snapshots) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture,
            $"{servers}.{crashes}.{breaks}.{proposals}{(snapshots > 0 ? $".{snapshots}" : "")}");

    private static string Suffix(InitialDisks? from) => from is null ? "" : $"-{from.Name}";

    /// <summary>Creates the contents of a server's disk. Each transaction is given by its epoch and its number in this
    /// epoch.</summary>
    public static Durable Disk(int accepted, int current, params ReadOnlySpan<(int Epoch, int Counter)> transactions)
    {
        var history = History.Empty;
        foreach (var (epoch, counter) in transactions)
            history = history.Add(Zxid.Of(epoch, (uint)counter), new(new byte[] { 0, 0, (byte)epoch, (byte)counter }));
        return new(accepted, current, history);
    }
}
