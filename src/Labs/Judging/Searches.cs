using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Labs.Judging;

/// <summary>The searches that the labs of ZAB share.</summary>
internal sealed class EnsembleSearches(Func<PeerSettings, Peer> core, ImmutableArray<string> checks)
{
    public ZabSetup Appointed(int servers, int proposals, int snapshots = 0) =>
        EnsembleWorlds.Oracle(core, servers, rounds: 1, crashes: 0, breaks: 0, proposals, snapshots, checks) with
        {
            FirstLeaderIsFixed = true,
        };

    public static Trial Explore(string about, ZabSetup setup) => Trial.Explore(about, setup, Stuck.InEpoch);

    public Trial Walk(int servers, int runs) => Trial.Walk($"{servers} servers with elections and crashes", servers,
        () => EnsembleWorlds.Zab(core, servers, crashes: 2, breaks: 1, proposals: 4, snapshots: 1, checks),
        Stuck.InEpoch, runs, steps: 100 * servers);

    /// <summary>Without elections, a run soon has a bare majority at work.</summary>
    public Trial WalkAppointed(int servers) => Trial.Walk($"{servers} servers, 1 proposal", servers,
        () => ZabWorld.Start(Appointed(servers, proposals: 1)), Stuck.InEpoch, runs: 40, steps: 100,
        skips: (_, move) => ZabWorld.Kinds[move.Kind].StartsWith('!'));

    public Trial Recover() => Trial.Walk("3 servers recover once the faults stop", 3,
        () => LivenessWorlds.Heal(core, schedules: 1, invariants: checks), _ => null, runs: 4, steps: 30);
}

/// <summary>The searches that the labs of a partition share.</summary>
internal sealed class PartitionSearches(Func<BrokerId, Replica> core, ImmutableArray<string> checks)
{
    /// <param name="changes">How often the ISR may shrink, and how often it may grow.</param>
    /// <param name="runs">The number of random runs, or 0 to visit all states.</param>
    public Trial Of(int brokers, int minInSync, int epochs, int records, int changes, int runs = 0)
    {
        var about = $"{brokers} replicas, min.insync.replicas={minInSync}, {Words.Count(epochs, "epoch")}, "
            + Words.Count(records, "record") + (changes > 0 ? ", a changing ISR" : "");
        var setup =
            PartitionWorlds.Isr(core, brokers, minInSync, epochs, records, changes, changes, crashes: 0, checks);
        var start = () => IsrWorld.Start(setup with { Narrates = false });
        return runs == 0 ? Trial.Explore(about, brokers, start, Stuck.InPartition)
            : Trial.Walk(about, brokers, start, Stuck.InPartition, runs, steps: 60);
    }
}
