using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Groups = Reference.Replication.Groups;
using Txn = Reference.Replication.Transactions;

namespace Reference.Models;

/// <summary>Checks a state machine's step against its proved model. Servers, trace replay and simulations all use this
/// class.</summary>
internal static class ProvedModels
{
    /// <summary>Returns why the model refuses a step of <c>core</c>, or null if the step is allowed or isn't
    /// checked.</summary>
    /// <param name="checks">The ids of the invariants to check. If the list is empty, the model checks every core that
    /// isn't <see cref="IModelExempt"/>.</param>
    /// <remarks>Reference.Wire binds to this method by its name and signature, in <c>ReplayedCore.cs</c>.</remarks>
    public static Refusal? Refuses<TState, TInput, TEffect>(
        object core, TState before, TInput input, Step<TState, TEffect> step, ImmutableArray<string> checks = default)
    {
        // This line lets the trimmer remove the models from the web page's download.
        if (OperatingSystem.IsBrowser()) return null;
        return (core is not Txn.TransactionCoordinator && IsChecked(core, checks)
                ? OfOwnModel(core, before, input, step, checks)
                : null)
            ?? (JudgesTransactions(core, checks) ? OfTransactions(before, input, step) : null);
    }

    public static bool JudgesTransactions(object core, ImmutableArray<string> checks) => !OperatingSystem.IsBrowser()
        && (checks.IsDefaultOrEmpty ? core is not IModelExempt : checks.Contains(TransactionsJudge.Invariant));

    /// <summary>Checks only safety, for simulations that skip elections or omit heartbeats.</summary>
    public static Refusal? RefusesAsUnsafe(Zab.Peer core, Zab.NodeState before, Zab.Input input,
        Step<Zab.NodeState, Zab.Effect> step, ImmutableArray<string> checks) =>
        OperatingSystem.IsBrowser() || !IsChecked(core, checks) ? null : ZabJudge.Refuses(core, before, input, step);

    /// <summary>Checks only the gaps that a follower copies, for simulations that skip steps of replication.</summary>
    public static Refusal? RefusesCopy(Replica core, ReplicaState before, ReplicaInput input,
        Step<ReplicaState, ReplicaEffect> step, ImmutableArray<string> checks) =>
        OperatingSystem.IsBrowser() || !IsChecked(core, checks) ? null : CompactionJudge.Refuses(before, input, step);

    /// <summary>Three cores take part in a transaction.</summary>
    private static Refusal? OfTransactions<TState, TInput, TEffect>(
        TState before, TInput input, Step<TState, TEffect> step) => (before, input, step) switch
        {
            (Txn.TransactionsState s, Txn.TransactionInput i,
                Step<Txn.TransactionsState, Txn.TransactionEffect> taken) => TransactionsJudge.Refuses(s, i, taken),
            (ReplicaState s, ReplicaInput i, Step<ReplicaState, ReplicaEffect> taken) =>
                ProducersJudge.Refuses(s, i, taken) ?? DefenceJudge.Refuses(s, i, taken),
            (Groups.CoordinatorState s, Groups.GroupInput i, Step<Groups.CoordinatorState, Groups.GroupEffect> taken) =>
                OffsetsJudge.Refuses(s, i, taken),
            _ => null,
        };

    private static Refusal? OfOwnModel<TState, TInput, TEffect>(
        object core, TState before, TInput input, Step<TState, TEffect> step, ImmutableArray<string> checks) =>
        (core, before, input, step) switch
        {
            (Zab.Peer c, Zab.NodeState s, Zab.Input i, Step<Zab.NodeState, Zab.Effect> taken) =>
                ZabJudge.Refuses(c, s, i, taken)
                    ?? (HasDuties(c, checks) ? FailoverJudge.Refuses(c, s, i, taken) : null),
            (Replica c, ReplicaState s, ReplicaInput i, Step<ReplicaState, ReplicaEffect> taken) =>
                PartitionJudge.Refuses(c, s, i, taken) ?? CompactionJudge.Refuses(s, i, taken)
                    ?? (HasDuties(c, checks) ? ReplicaDutyJudge.Refuses(c, s, i, taken) : null),
            (Controller c, ControllerState s, Input i, Step<ControllerState, Effect> taken) =>
                ControllerJudge.Refuses(c, s, i, taken)
                    ?? (HasDuties(c, checks) ? ControllerDutyJudge.Refuses(c, s, i, taken) : null),
            (Registrar, RegistrarState s, Input i, Step<RegistrarState, Effect> taken) =>
                AdmissionJudge.OfRegistrar(s, i, taken),
            (ControllerFence, ControllerSeen s, FenceCheck i, Step<ControllerSeen, ErrorCode> taken) =>
                AdmissionJudge.OfFence(s, i, taken),
            (Groups.Coordinator, Groups.CoordinatorState s, Groups.GroupInput i,
                Step<Groups.CoordinatorState, Groups.GroupEffect> taken) => ConsumersJudge.Refuses(s, i, taken),
            (_, _, Readmission i, Step<PartitionState, ValueTuple> taken) =>
                ControllerJudge.OfReadmission(taken.State, i.Replicas, i.Broker),
            _ => throw new NotSupportedException($"No proved model checks the steps of {core}."),
        };

    /// <summary>Whether liveness is checked too. A subclass may make progress differently, such as by ordering votes
    /// another way, so it is checked only if the proved model is the only requested check.</summary>
    private static bool HasDuties<TCore>(TCore core, ImmutableArray<string> checks) where TCore : class =>
        core.GetType() == typeof(TCore)
        || (!checks.IsDefault && checks is [ZabJudge.Invariant or PartitionJudge.Invariant]);

    private static bool IsChecked(object core, ImmutableArray<string> checks) => checks.IsDefaultOrEmpty
        ? core is not IModelExempt
        : checks.Contains(core is Zab.Peer ? ZabJudge.Invariant
            : core is Groups.Coordinator ? ConsumersJudge.Invariant
            : PartitionJudge.Invariant);
}

/// <summary>The input of a step of <see cref="ControllerFence.Check"/>, whose only effect is the error code.</summary>
internal sealed record FenceCheck(ControllerRequest Request, int Correlation, BrokerEpoch Mine, int Granted);

/// <summary>The input of a step in which a simulated controller lets a broker host a partition again after the broker
/// has lost records. The step has no effects.</summary>
internal sealed record Readmission(BrokerId Broker, BrokerSet Replicas);
