using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Worlds.Groups;
using static Reference.Worlds.Groups.MemberKind;

namespace Reference.Worlds.Catalog;

/// <summary>The worlds of the consumer protocol.</summary>
internal static class ConsumerWorlds
{
    public static ConsumerSetup Faulty => new(Dynamic, Dynamic) { LostResponses = 1, FailedWrites = 1, Failovers = 1 };

    public static ConsumerSetup Three => new(Dynamic, Dynamic, Dynamic) { Partitions = 3 };

    public static IEnumerable<ExploredWorld> Explored =>
    [
        Entry("consumers", Faulty).ToExplored(),
        Entry("consumers-static", new(Static, Static) { Restarts = 1, Failovers = 1 }).ToExplored(),
        Entry("consumers-3", Three).ToExplored(),
        Entry("consumers-mixed", new(Cooperative, Dynamic) { Restarts = 1, Failovers = 1 }).ToExplored()
            with { IsLong = true },
        Entry("consumers-timed", new(Dynamic, Dynamic) { Ticks = 2, Failovers = 1, Deaths = 1, Hangs = 1 })
            .ToExplored() with { IsLong = true },
    ];

    public static IEnumerable<WorldEntry> Walked =>
    [
        Entry("heal-consumers", WithAllFaults(Dynamic, Dynamic, Static) with { NewPartitions = 1 }),
        Entry("heal-consumers-eager", WithAllFaults(Eager, Eager, Dynamic) with { Compacts = false, ByRegex = true }),
        Entry("heal-consumers-cooperative", WithAllFaults(Cooperative, Cooperative, Dynamic)),
    ];

    /// <summary>Returns a world that also checks that its group settles once faults stop.</summary>
    public static WorldEntry Entry(string name, ConsumerSetup setup) => Of(name, setup, world => world.WithRecovery());

    public static WorldEntry WithoutRecovery(string name, ConsumerSetup setup) => Of(name, setup, world => world);

    private static WorldEntry Of<TWorld>(string name, ConsumerSetup setup, Func<ConsumerWorld, TWorld> wrap)
        where TWorld : class, IWorld<TWorld>
    {
        var entry = WorldEntry.Of(name, Areas.Groups, () => $"the consumer protocol with {setup}",
            setup.Members.Length + 1, v => wrap(new(setup with { CheckedIds = v.Invariants }, v.Rules)),
            typeof(ConsumerGroups));
        return entry with { Proof = Proof.AllStates };
    }

    private static ConsumerSetup WithAllFaults(params ImmutableArray<MemberKind> members) => new(members)
    {
        Partitions = 4,
        Ticks = 3,
        LostResponses = 2,
        FailedWrites = 2,
        Failovers = 3,
        Restarts = 2,
        Deaths = 1,
        Hangs = 1,
        IsJudged = true,
    };
}
