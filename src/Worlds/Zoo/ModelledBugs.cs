using Reference.Models;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Catalog;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Zoo;

/// <summary>Says which bugs the proved models must find when no invariant helps them.</summary>
internal static class ModelledBugs
{
    /// <summary>These bugs only cost progress about which nothing is proved: under slow disks, in a reconfig or in
    /// a transaction. R8 is allowed because the proof assumes that all servers have the same founders, and G5
    /// because the proof of ZAB knows no disk that comes back older.</summary>
    public static ImmutableArray<string> Safe { get; } = ["C21", "F7", "G5", "R7", "R8"];

    /// <summary>These bugs of replicas and controllers lose no committed record. They cost disk space, or a
    /// kind of progress about which nothing is proved.</summary>
    private static bool KeepsRecords(ZooBug bug) =>
        bug.Id is "E1" or "E4" or "E19" or "E20" or "E21" or "E22" or "E24" or "E27" or "E32" or "E33" or "E34"
            or "E35";

    private static readonly Type[] OfZab = [typeof(Peer), typeof(Recovery)], OfPartitions =
        [typeof(Replica), typeof(Controller), typeof(Oracle), typeof(Registrar), typeof(ControllerFence)];

    /// <summary>Returns the invariant that stands for the model of a core, or null if it has none.</summary>
    public static string? ModelOf(Type core) => OfZab.Any(core.IsAssignableTo) ? ZabJudge.Invariant
        : OfPartitions.Any(core.IsAssignableTo) ? PartitionJudge.Invariant
        : core.IsAssignableTo(typeof(TransactionCoordinator)) ? TransactionsJudge.Invariant : null;

    /// <summary>Returns the same search with the model as its only judge, or null if the bug's core has no
    /// model.</summary>
    public static ZooBug? JudgedByModel(this ZooBug bug) =>
        // The models have no legacy broker, and one coordinator of a group at a time.
        bug.Rule is "REPL-FORGET-2" or "TXN-OFFSETS-5" ? null
        : bug.Rule == "REPL-FORGET-1" ? bug with { Invariants = [PartitionJudge.Invariant] }
        : bug.Id is ['F', ..] ? bug with { Invariants = [TransactionsJudge.Invariant] }
        : ModelOf(bug.Classes[0].Type) is not { } model || KeepsRecords(bug) ? null
        : bug.Id is "A13" or "A15" ? bug with { Invariants = [model], Simulation = FailoverWorlds.Small }
        : bug with { Invariants = [model] };

    /// <summary>Returns those of the searches in which a model must find a bug, if there is one.</summary>
    public static ImmutableArray<ZooBug> Among(IEnumerable<ZooBug> bugs) =>
        [.. bugs.Where(bug => !Safe.Contains(bug.Id)).Select(JudgedByModel).OfType<ZooBug>()];
}
