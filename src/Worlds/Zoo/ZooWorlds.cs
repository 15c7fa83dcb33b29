using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Zoo;

/// <summary>The name and the settings of a simulated ensemble that contains a known bug.</summary>
public sealed record ZooWorld(string Name, Func<Rules, ImmutableArray<string>, ZabSetup> Setup);

/// <summary>The contents of the servers' disks at the start of a run. Correct servers could have written the same
/// contents.</summary>
public sealed record Beginning(string Name, params ImmutableArray<Durable> Disks);

/// <summary>Creates small simulated ensembles for the known bugs of ZAB. Each ensemble is just large enough for its bug
/// to do harm.</summary>
/// <remarks>The name of an ensemble contains its kind and its numbers of servers, crashes, broken connections,
/// proposals, snapshots and rounds. The disks at the start may follow.</remarks>
public static class ZooWorlds
{
    /// <summary>Creates an ensemble without elections. The simulation may name any server as leader, even if this
    /// server lacks transactions.</summary>
    public static ZooWorld Oracle(int crashes, int breaks, int proposals, int rounds = 3, int snapshots = 0,
        int servers = 3, Beginning? from = null, bool reduced = true, bool anyLeader = false) =>
        new($"oracle-{Budgets(servers, crashes, breaks, proposals, snapshots)}-{rounds}{Suffix(from)}"
            + (reduced ? "" : "-unreduced") + (anyLeader ? "-any" : ""),
            (rules, judged) =>
                EnsembleWorlds.Oracle(s => rules.New<Peer>(s), servers, rounds, crashes, breaks, proposals, snapshots,
                    judged) with { Disks = from?.Disks ?? [], Reduced = reduced, AnyLeader = anyLeader });

    /// <summary>Creates an ensemble without elections, in which one server loses the data on its disk.</summary>
    public static ZooWorld LostDisk(int proposals, int rounds, bool anyLeader = false) =>
        new($"lost-disk-{proposals}-{rounds}{(anyLeader ? "-any" : "")}",
            (rules, judged) =>
                EnsembleWorlds.Oracle(s => rules.New<Peer>(s), rounds: rounds, crashes: 0, breaks: 0,
                    proposals: proposals, judged: judged) with { LostDisks = 1, AnyLeader = anyLeader });

    /// <summary>Creates a new ensemble in which one server later loses the data on its disk.</summary>
    public static ZooWorld NewEnsemble() =>
        new("new-ensemble", (rules, judged) => EnsembleWorlds.LostDisk(s => rules.New<Peer>(s), judged)
            with { Crashes = 0, Breaks = 0, Proposals = 1 });

    /// <summary>Creates an ensemble in which restarted servers read data that isn't synced to disk yet.</summary>
    /// <remarks>With bug G4, a server doesn't sync this data.</remarks>
    public static ZooWorld ReadFromCache() => new("read-from-cache", (rules, judged) =>
    {
        var setup = EnsembleWorlds.Oracle(s => rules.New<Peer>(s), rounds: 2, crashes: 2, breaks: 0, proposals: 1,
            judged: judged);
        return setup with { SyncsWhatItReads = setup.Peers[0] is not CountsWhatItRead };
    });

    /// <summary>Creates a simulated ensemble whose servers run every phase of ZAB. Every heartbeat and every alarm is a
    /// separate event.</summary>
    public static ZooWorld Whole(int crashes, int breaks, int proposals, int snapshots = 0, int servers = 3,
        uint lastCounter = uint.MaxValue) =>
        new($"zab-{Budgets(servers, crashes, breaks, proposals, snapshots)}"
            + (lastCounter == uint.MaxValue ? "" : $"-last{lastCounter}"),
            (rules, judged) =>
                new ZabSetup(servers, crashes, breaks, proposals, snapshots, s => rules.New<Peer>(s)) { Judged = judged,
                    LastCounter = lastCounter });

    /// <summary>Creates an ensemble for a single round of an election. Nothing is simulated after the
    /// election.</summary>
    public static ZooWorld Election(Beginning from) =>
        new($"election-{Budgets(from.Disks.Length, 0, 0, 0, 0)}{Suffix(from)}",
            (rules, judged) =>
            EnsembleWorlds.Election(s => rules.New<Peer>(s), rounds: 1, crashes: 0, disks: from.Disks, late: [],
                judged: judged));

    private static string Budgets(int servers, int crashes, int breaks, int proposals, int snapshots) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture,
            $"{servers}.{crashes}.{breaks}.{proposals}{(snapshots > 0 ? $".{snapshots}" : "")}");

    private static string Suffix(Beginning? from) => from is null ? "" : $"-{from.Name}";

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
