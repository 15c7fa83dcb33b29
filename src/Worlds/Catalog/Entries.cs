using Reference.Checking;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Worlds.Clusters;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Catalog;

/// <summary>Creates the entries for the catalog of simulations. Each entry can start its simulation with or without
/// deliberate bugs.</summary>
public static class Entries
{
    /// <summary>Creates the catalog entry for a simulated ZAB ensemble. The optional <c>note</c> is appended to the
    /// entry's description.</summary>
    public static WorldEntry Ensemble(string name, ZabSetup limits, string? note = null)
    {
        var entry = WorldEntry.Of(name, Areas.Zab, () => LimitsText.Of(limits) + (note is null ? "" : $"; {note}"),
            limits.Servers, v => ZabWorld.Start(Setup(v)), typeof(Peer), typeof(Recovery));
        return limits.Scope == ZabScope.Detailed ? entry : entry with
        {
            ModelSetup = Setup,
            Proof = limits.Scope == ZabScope.Oracle ? Proof.Invariants : Proof.AllStates,
        };

        ZabSetup Setup(Variant v) => limits with
        {
            Rules = PeerFactory(v),
            Invariants = v.Invariants,
            Reduced = v.Reduced ?? limits.Reduced,
            SyncsWhatItReads = v.Rules.New<Recovery>().SyncsWhatItReads,
        };
    }

    /// <summary>Returns a function that creates the state machine of a ZAB server.</summary>
    public static Func<PeerSettings, Peer> PeerFactory(Variant variant) =>
        settings => variant.Rules.New<Peer>(settings);

    /// <summary>Defines a named simulation of one Kafka partition. No controller takes part: the simulation itself
    /// chooses the partition's leaders.</summary>
    public static WorldEntry Isr(string name, IsrSetup limits)
    {
        var entry = WorldEntry.Of(name, Areas.Replicas, () => LimitsText.Of(limits), limits.Brokers,
            v => IsrWorld.Start(Setup(v)), typeof(Replica), typeof(Oracle));
        return entry with { Proof = Proof.Invariants };

        IsrSetup Setup(Variant v) => new(limits.Brokers, limits.MinInSync, limits.Epochs, limits.Records,
            limits.Shrinks, limits.Expands, limits.Crashes, me => v.Rules.New<Replica>(me, ReplicaSetup.LagMs))
        {
            CheckedIds = v.Invariants,
            Narrates = v.Narrates,
            Reduced = v.Reduced ?? true,
            Oracle = v.Rules.New<Oracle>(),
            OnlyKills = limits.OnlyKills,
            LostAnswers = limits.LostAnswers,
        };
    }

    /// <summary>Creates an entry in the catalog of simulations. The entry's simulation runs one partition together with
    /// the controller, which elects the partition's leaders.</summary>
    public static WorldEntry Cluster(string name, Func<Rules, ClusterSetup> setup)
    {
        var limits = setup(Rules.Correct);
        var entry = WorldEntry.Of(name, Areas.Controllers, () => LimitsText.Of(limits), limits.Partition.Brokers, Start,
            typeof(Replica), typeof(Controller), typeof(Registrar), typeof(ControllerFence));
        return entry with { Proof = Proof.Invariants };

        ClusterWorld Start(Variant v)
        {
            var made = setup(v.Rules);
            var partition = made.Partition with { CheckedIds = v.Invariants, Narrates = v.Narrates };
            return ClusterWorld.Start(made with { Partition = partition, Reduced = v.Reduced ?? true });
        }
    }

    /// <summary>Creates the catalog entry for a consumer group simulation that doesn't model time.</summary>
    public static WorldEntry Group(string name, GroupSetup limits)
    {
        var entry = WorldEntry.Of(name, Areas.Groups, () => LimitsText.Of(limits), limits.Members + 1,
            v => new GroupWorld(Setup(v)), typeof(Coordinator));
        return entry with { Proof = Proof.AllStates };

        GroupSetup Setup(Variant v) => limits with
        {
            Rules = v.Rules.New<Coordinator>(new GroupSettings(InitialDelayMs: 0)),
            CheckedIds = v.Invariants,
            Narrates = v.Narrates,
        };
    }
}

/// <summary>Says how a simulated ZAB server treats its files when it restarts. A real server loads its files in storage
/// code that simulations don't run, so this class stands in for that code.</summary>
public class Recovery
{
    /// <summary>Whether a restarted server calls fsync on the data that it has read from its files, as the rule
    /// ZAB-DISK-6 requires.</summary>
    public virtual bool SyncsWhatItReads => true;
}
