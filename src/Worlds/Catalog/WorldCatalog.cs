using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Replication.Replicas;
using Reference.Worlds.Clusters;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Groups;
using Reference.Worlds.Partitions;
using Reference.Worlds.Services;
using Reference.Zab;

namespace Reference.Worlds.Catalog;

/// <summary>A named simulation for random runs. Commands and files refer to the simulation by its name.</summary>
/// <param name="Name">The name of the simulation in commands and files.</param>
/// <param name="About">Describes the simulation in one line.</param>
/// <param name="Make">Creates the simulation. The arguments are the rules, the invariants to evaluate (all if the list
/// is empty), and the name of the wrong rule or null.</param>
/// <param name="Cores">The types of the state machines that run in the simulation. Their rules can be replaced by wrong
/// ones.</param>
public sealed record WorldEntry(string Name, string About, Func<Rules, ImmutableArray<string>, string?, Stage> Make,
    ImmutableArray<Type> Cores)
{
    /// <summary>Creates the catalog entry for a simulation. The parameter <c>nodes</c> says how many nodes appear in
    /// the diagram of a run.</summary>
    public static WorldEntry Of<TWorld>(string name, string about, int nodes,
        Func<Rules, ImmutableArray<string>, TWorld> make, params ImmutableArray<Type> cores)
        where TWorld : class, IWorld<TWorld> =>
        new(name, about, (rules, judged, mutant) => mutant is null
            ? new Stage<TWorld>(() => make(rules, judged)) { World = name, Nodes = nodes }
            : new Stage<Guarded<TWorld>>(() => new(make(rules, judged))) { World = name, Mutant = mutant,
                Nodes = nodes }, cores);
}

/// <summary>The simulations for random runs. The command <c>walk</c> can start each of them by its name.</summary>
/// <remarks>Most known bugs run in these simulations, or in smaller forms of them.</remarks>
public static class WorldCatalog
{
    /// <summary>All simulations that the command <c>walk</c> can start by name. To add a simulation, add an entry to
    /// this list.</summary>
    public static ImmutableArray<WorldEntry> All { get; } =
    [
        WorldEntry.Of("zab",
            "complete ZAB servers with all kinds of faults: 3 servers",
            3, (rules, judged) =>
            EnsembleWorlds.Zab(settings => rules.New<Peer>(settings), judged: judged), typeof(Peer)),
        WorldEntry.Of("zab4",
            "complete ZAB servers without crashes and broken links: 4 servers, which tests the quorum",
            4, (rules, judged) =>
            EnsembleWorlds.Zab(settings => rules.New<Peer>(settings), servers: 4, crashes: 0, breaks: 0,
                judged: judged), typeof(Peer)),
        WorldEntry.Of("oracle",
            "ZAB without elections: 3 servers, 3 epochs, 2 proposals, 1 crash, 1 broken link",
            3, (rules, judged) =>
            ZabWorld.Start(EnsembleWorlds.Oracle(settings => rules.New<Peer>(settings), judged: judged)), typeof(Peer)),
        WorldEntry.Of("full",
            "ZAB with elections: 3 servers, 2 epochs, 2 rounds, 1 proposal, 1 crash",
            3, (rules, judged) =>
            ZabWorld.Start(EnsembleWorlds.Full(settings => rules.New<Peer>(settings), judged: judged)), typeof(Peer)),
        WorldEntry.Of("lost-disk",
            "a new ensemble: 3 servers, 1 crash, 1 broken link, 1 disk that loses its data",
            3, (rules, judged) =>
            ZabWorld.Start(EnsembleWorlds.LostDisk(settings => rules.New<Peer>(settings), judged)), typeof(Peer)),
        WorldEntry.Of("election",
            "an election: 3 servers with different histories, 1 of them starts late, 1 round, 1 crash",
            3, (rules, judged) =>
            ZabWorld.Start(EnsembleWorlds.Election(settings => rules.New<Peer>(settings), judged: judged)),
                typeof(Peer)),
        WorldEntry.Of("heal",
            "recovery from any state: 3 servers with all kinds of faults, until the faults stop",
            3, (rules, judged) =>
            LivenessWorlds.Heal(settings => rules.New<Peer>(settings), judged: judged), typeof(Peer)),
        WorldEntry.Of("timed3",
            "ZAB with clocks and real timeouts: 3 servers, pauses, 1 crash, 1 broken link",
            3, (rules, judged) =>
            LivenessWorlds.Timed3(settings => rules.New<Peer>(settings), judged: judged), typeof(Peer)),
        WorldEntry.Of("timed-session",
            "the coordination service with clocks: 3 servers, new leaders, clients that ping in time or die",
            3, (rules, judged) =>
            LivenessWorlds.TimedSession(settings => rules.New<Reference.Coordination.Server>(settings), judged: judged),
                typeof(Reference.Coordination.Server)),
        WorldEntry.Of("partition3",
            "a partition with 3 replicas, min.insync.replicas=2 and an idempotent producer, with all kinds of faults",
            3, (rules, judged) =>
            PartitionWorlds.Partition3(Numbering(rules), judged), typeof(Replica), typeof(ProducerRules)),
        WorldEntry.Of("partition2",
            "a partition with 2 replicas, min.insync.replicas=1 and an idempotent producer, without power losses",
            2, (rules, judged) =>
            PartitionWorlds.Partition2(Numbering(rules), judged), typeof(Replica), typeof(ProducerRules)),
        WorldEntry.Of("isr",
            "a partition with an oracle as controller: 3 replicas, min.insync.replicas=2, 3 leader epochs, "
            + "2 records, 1 power loss, the ISR shrinks once and expands once",
            3, (rules, judged) =>
            IsrWorld.Start(PartitionWorlds.Isr(me => rules.New<Replica>(me, ReplicaSetup.LagMs), judged: judged)),
                typeof(Replica)),
        WorldEntry.Of("cluster",
            "a partition with real controllers: 3 replicas, 2 controllers, 1 expired session, 1 record, "
            + "1 power loss",
            3, (rules, judged) =>
            ClusterWorld.Start(ClusterWorlds.Cluster(rules, judged)), typeof(Replica),
                typeof(Reference.Replication.Controllers.Controller),
                typeof(Reference.Replication.Controllers.Registrar),
                typeof(Reference.Replication.Controllers.ControllerFence)),
        WorldEntry.Of("producer",
            "an idempotent producer: 3 batches, 2 broken connections, 1 refused batch, 1 new leader, 1 restart, "
            + "1 new producer",
            2, (rules, judged) =>
            new ProducerWorld(PartitionWorlds.Producer(rules.New<ProducerRules>(), judged)), typeof(ProducerRules)),
        WorldEntry.Of("group",
            "a consumer group: 3 members, 2 partitions, 2 generations, 2 commits, 1 crash, 1 new coordinator, "
            + "1 slow member",
            4, (rules, judged) =>
            new GroupWorld(GroupWorlds.Group(rules.New<Coordinator>(new GroupSettings(InitialDelayMs: 0)), judged)),
                typeof(Coordinator)),
        WorldEntry.Of("timed-group",
            "a consumer group with clocks: 2 members that poll in time or not, 1 crash",
            3, (rules, judged) =>
            new TimedGroup(GroupWorlds.TimedGroup(rules, judged)), typeof(Coordinator), typeof(GroupConsumer)),
        WorldEntry.Of("timed-group-static",
            "a consumer group with clocks: 2 static members that poll in time or not, 1 crash",
            3, (rules, judged) => new TimedGroup(GroupWorlds.TimedGroup(rules, judged, isStatic: true)),
            typeof(Coordinator), typeof(GroupConsumer)),
        WorldEntry.Of("load",
            "a leader under constant load, and a follower that fetches everything",
            2, (rules, judged) =>
            new LoadWorld((me, lag) => rules.New<Replica>(me, lag), 16, isJudged: true), typeof(Replica)),
        .. ServiceWorlds.All.Keys.Select(Service),
    ];

    /// <summary>Returns the simulation that has the given name, or null if there is none.</summary>
    public static WorldEntry? Find(string name) => All.FirstOrDefault(w => w.Name == name);

    /// <summary>Returns a function that creates a broker's replica with the given rules, including the rules for
    /// idempotent producers.</summary>
    private static Func<BrokerId, Replica> Numbering(Rules rules)
    {
        var producers = rules.New<ProducerRules>();
        return me => rules.New<Replica>(me, ReplicaSetup.LagMs, producers);
    }

    private static WorldEntry Service(string name)
    {
        var setup = ServiceWorlds.All[name];
        return WorldEntry.Of(name, ServiceWorlds.About(name), setup.Servers + setup.Clients,
            (rules, judged) => ServiceWorlds.Start(setup, rules, judged), typeof(Reference.Coordination.Server));
    }
}
