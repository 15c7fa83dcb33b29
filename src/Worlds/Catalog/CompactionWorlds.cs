using Reference.Checking;
using Reference.Replication.Replicas;
using Reference.Worlds.Compacting;
using static Reference.Worlds.Compacting.WriteKind;

namespace Reference.Worlds.Catalog;

/// <summary>The worlds of replicas that compact. Each has the writes of one of the four cases in Redpanda's "Kafka's
/// log compaction corrupts data" (June 2026).</summary>
internal static class CompactionWorlds
{
    private static readonly Written Later = new(Value, 'z');

    private static readonly Dictionary<string, CompactionSetup> Setups = new()
    {
        ["compaction-delete"] = new("a deleted key", [new(Value, 'a'), new(Value, 'b'), new(Tombstone, 'a'), Later]),
        ["compaction-abort"] = new("an abort and then a commit",
            [new(InTransaction, 'a'), new(Abort), new(InTransaction, 'b'), new(Commit), Later]),
        ["compaction-commit"] = new("a commit, a later value and an abort",
            [new(InTransaction, 'a'), new(Commit), new(Value, 'a'), new(InTransaction, 'b'), new(Abort)]),
        ["compaction-stuck"] =
            new("a commit and a later value", [new(InTransaction, 'a'), new(Commit), new(Value, 'a'), Later]),
    };

    public static IEnumerable<ExploredWorld> Explored => Setups.Select(one => ExploredWorld.Of(
        one.Key, one.Value.ToString(), () => CompactionWorld.Start(one.Value, Rules.Correct)) with
    {
        IsLong = one.Value.Writes.Length > 4,
    });

    /// <param name="legacy">The rules of a legacy broker among the three, if there is one.</param>
    public static WorldEntry Entry(string name, CoreClass? legacy = null)
    {
        var setup = Setups[name] with { Legacy = legacy };
        return WorldEntry.Of(legacy is null ? name : $"{name}-legacy", Areas.Replicas, setup.ToString, 3,
            v => CompactionWorld.Start(setup with { Checks = v.Invariants }, v.Rules), typeof(Replica)) with
        {
            Proof = Proof.AllStates,
        };
    }
}
