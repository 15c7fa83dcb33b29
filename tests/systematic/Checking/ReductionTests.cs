using System.Collections.Concurrent;
using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Clusters;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Partitions;

namespace Reference.Systematic.Checking;

/// <summary>Tests the optimizations that let the model checker skip states. The results must be the same with and
/// without these optimizations.</summary>
public class ReductionTests
{
    [Theory]
    [InlineData(1, 0, 0, 1)]
    [InlineData(1, 1, 0, 0)]
    [InlineData(1, 0, 1, 0)]
    [Trait("Tier", "Nightly")]
    public void Explorations_with_and_without_reductions_find_the_same_disks(
        int rounds, int crashes, int breaks, int proposals)
    {
        var setup = EnsembleWorlds.Oracle(rounds: rounds, crashes: crashes, breaks: breaks, proposals: proposals);
        var (reduced, disks) = Explore(setup);
        var fresh = EnsembleWorlds.Oracle(rounds: rounds, crashes: crashes, breaks: breaks, proposals: proposals);
        var (whole, allDisks) = Explore(fresh with { Reduced = false });
        Assert.True(reduced.Fixpoint && whole.Fixpoint, $"{reduced}; {whole}");
        Assert.True(whole.States > 3 * reduced.States,
            $"{whole.States} and {reduced.States} states: the reductions have little effect");
        Assert.Empty(allDisks.Except(disks));
        Assert.Empty(disks.Except(allDisks));
        Assert.Equal(
            whole.Reached.Where(r => r.Value > 0).Select(r => r.Key),
            reduced.Reached.Where(r => r.Value > 0).Select(r => r.Key));
    }

    // The command `compare` makes the same comparison for all worlds with reductions, and for the zoo.
    [Fact]
    [Trait("Tier", "Full")]
    public void Reductions_hide_no_wrong_rule()
    {
        var mutants = ComparedMutant.FromRules.Where(m => m.World == "zab-broadcast").ToList();
        Assert.True(mutants.Count > 50, $"only {mutants.Count} mutants");
        Assert.DoesNotContain(mutants.Select(m => Comparison.Of(m, new())),
            c => c.Difference is not null || c.IsUndecided);
    }

    [Fact]
    public void A_comparison_is_undecided_if_a_search_stops_too_early()
    {
        var bug = ComparedMutant.FromZoo.Single(m => m.Name.StartsWith("D9 ", StringComparison.Ordinal));
        var broken = bug.Explore([], true, new());
        var stopped = broken with { Violation = null, Fixpoint = false };
        var complete = stopped with { Fixpoint = true };

        Assert.True(Compare(broken, stopped).IsUndecided);
        Assert.True(Compare(stopped, broken).IsUndecided);
        Assert.True(Compare(complete, stopped).IsUndecided);
        Assert.True(Compare(broken, broken) is { IsUndecided: false, Difference: null });
        Assert.True(Compare(complete, broken) is { IsUndecided: false, Difference: not null });

        Comparison Compare(Exploration reduced, Exploration whole) =>
            Comparison.Of(bug with { Explore = (_, isReduced, _) => isReduced ? reduced : whole }, new());
    }

    [Fact]
    public void A_cluster_has_more_states_without_reductions()
    {
        var world = ExploredWorlds.All.Single(w => w.Name == "cluster-2");

        var reduced = world.Explore(new(0, Reduced: true, new()));
        var whole = world.Explore(new(0, Reduced: false, new(2 * reduced.States)));

        Assert.True(whole.States > reduced.States, $"{reduced}; {whole}");
    }

    [Fact, Trait("Tier", "Full")]
    public void The_model_of_an_ensemble_has_the_same_states_as_its_world()
    {
        var setup = EnsembleWorlds.Oracle(rounds: 1, crashes: 1, breaks: 0, proposals: 1);
        var numbers = Explorer.Run(new ZabModel(setup));
        var objects = Explorer.Run(new WorldModel<ZabWorld>(() => ZabWorld.Start(setup)));
        Assert.Equal((numbers.States, numbers.Transitions, numbers.Depth),
            (objects.States, objects.Transitions, objects.Depth));
    }

    // The comparison skips states in which a running broker hasn't received its role from the controller yet.
    [Theory]
    [InlineData(2, 1, 2, 1, 0, 0, 0)]
    [InlineData(2, 1, 2, 1, 1, 1, 0)]
    [InlineData(2, 2, 1, 1, 1, 1, 1)]
    [InlineData(2, 1, 2, 1, 0, 0, 1)]
    [Trait("Tier", "Full")]
    public void Explorations_with_and_without_reductions_find_the_same_logs(
        int brokers, int minInSync, int epochs, int records, int shrinks, int expands, int crashes)
    {
        var setup = PartitionWorlds.Isr(null, brokers, minInSync, epochs, records, shrinks, expands, crashes) with
        {
            Narrates = false,
        };
        var (reduced, logs) = Explore(setup);
        var (whole, allLogs) = Explore(setup with { Reduced = false });
        Assert.True(reduced.Fixpoint && whole.Fixpoint, $"{reduced}; {whole}");
        Assert.True(whole.States > 3 * reduced.States,
            $"{whole.States} and {reduced.States} states: the reductions have little effect");
        Assert.Empty(allLogs.Except(logs));
        Assert.Empty(logs.Except(allLogs));
        Assert.Equal(
            whole.Reached.Where(r => r.Value > 0).Select(r => r.Key),
            reduced.Reached.Where(r => r.Value > 0).Select(r => r.Key));
    }

    [Theory]
    [InlineData(2, 1, 0, 1, false)]
    [InlineData(2, 1, 1, 0, false)]
    [InlineData(2, 2, 1, 0, true)]
    [InlineData(3, 2, 1, 0, true)]
    [Trait("Tier", "Nightly")]
    public void Explorations_with_and_without_reductions_find_the_same_clusters(
        int brokers, int minInSync, int crashes, int expiries, bool onlyKills)
    {
        var setup = ClusterWorlds
            .Cluster(brokers: brokers, minInSync: minInSync, crashes: crashes, expiries: expiries, onlyKills: onlyKills)
            .WithNarration(false);
        var (reduced, clusters) = Explore(setup);
        var (whole, allClusters) = Explore(setup with { Reduced = false });
        Assert.True(reduced.Fixpoint && whole.Fixpoint, $"{reduced}; {whole}");
        Assert.True(whole.States > 2 * reduced.States,
            $"{whole.States} and {reduced.States} states: the reductions have little effect");
        Assert.Empty(allClusters.Except(clusters));
        Assert.Empty(clusters.Except(allClusters));
        Assert.Equal(
            whole.Reached.Where(r => r.Value > 0).Select(r => r.Key),
            reduced.Reached.Where(r => r.Value > 0).Select(r => r.Key));
    }

    private static (Exploration Result, HashSet<ulong> Clusters) Explore(ClusterSetup setup)
    {
        var clusters = new ConcurrentDictionary<ulong, bool>();
        var result = Explorer.Run(new WorldModel<ClusterWorld>(() => ClusterWorld.Start(setup), judge: world =>
        {
            var f = new Fingerprint();
            foreach (var (key, node) in world.Stored.Entries)
            {
                f.Add(key);
                f.Add(node.Value);
            }
            for (var i = 0; i < setup.Partition.Brokers; i++)
            {
                foreach (var record in world.Replicas.Broker(i).Records) f.Add(record.Epoch.Value << 8 | record.Value);
                f.Add(world.Replicas.Broker(i).Records.Count);
                f.Add(world.Replicas.Broker(i).IsUp);
            }
            clusters.TryAdd(f.Value, true);
            return null;
        }));
        return (result, [.. clusters.Keys]);
    }

    private static (Exploration Result, HashSet<ulong> Logs) Explore(IsrSetup setup)
    {
        var logs = new ConcurrentDictionary<ulong, bool>();
        var result = Explorer.Run(new WorldModel<IsrWorld>(() => IsrWorld.Start(setup), judge: world =>
        {
            var brokers = Enumerable.Range(0, setup.Brokers).Select(world.Broker).ToArray();
            if (!brokers.Any(b => b is { IsUp: true, State.Phase: ReplicaPhase.Offline }))
                logs.TryAdd(Renaming.All(setup.Brokers).Min(r => HashOf(r, world.Stored, brokers)), true);
            return null;
        }));
        return (result, [.. logs.Keys]);
    }

    private static ulong HashOf(Renaming renaming, PartitionState stored, IEnumerable<IsrBroker> brokers)
    {
        var f = new Fingerprint();
        foreach (var broker in brokers.Select(renaming.Of).OrderBy(b => b.Index))
        {
            foreach (var record in broker.Records) f.Add(record.Epoch.Value << 8 | record.Value / 2);
            f.Add(broker.Records.Count);
            f.Add(broker.State.Log.Epochs);
            f.Add(broker.IsUp);
        }
        f.Add(renaming.Of(stored));
        return f.Value;
    }

    private static (Exploration Result, HashSet<ulong> Disks) Explore(ZabSetup setup)
    {
        var disks = new ConcurrentDictionary<ulong, bool>();
        var result = Explorer.Run(new ZabModel(setup, check: world =>
        {
            AddDisks(world, 0, new());
            return null;
        }));
        return (result, [.. disks.Keys]);

        // A crash may keep any prefix of the writes in flight, so each prefix counts as a possible disk.
        void AddDisks(ZabWorld world, int i, Fingerprint others)
        {
            if (i == setup.Servers)
            {
                disks.TryAdd(others.Value, true);
                return;
            }
            for (var kept = 0; kept <= world.Servers[i].Pending.Count; kept++)
            {
                var f = others;
                f.Add(world.Servers[i].After(setup, i, LocalMove.Crash, kept).Next.Disk);
                AddDisks(world, i + 1, f);
            }
        }
    }
}
