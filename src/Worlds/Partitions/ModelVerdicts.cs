using Reference.Checking;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Lets the proved model judge the steps in the worlds of partitions and clusters, if it is among their
/// checks. The page leaves it out, which keeps its download small.</summary>
internal static class ModelVerdicts
{
    public static Breach? Of(ImmutableArray<string> checks, Replica core, ReplicaState before, ReplicaInput input,
        Step<ReplicaState, ReplicaEffect> step) => !OperatingSystem.IsBrowser() && Judges(checks, core)
            ? Explain(core.Refuses(before, input, step), core.Me.Value, input)
            : null;

    public static Breach? Of(ImmutableArray<string> checks, Controller core, ControllerState before, Input input,
        Step<ControllerState, Effect> step) => !OperatingSystem.IsBrowser() && Judges(checks, core)
            ? Explain(core.Refuses(before, input, step), core.Settings.Me.Value, input)
            : null;

    /// <summary>Judges the controller's stand-in, which lets a broker serve again after a loss of records.</summary>
    public static Breach? OfReadmission(IsrSetup setup, PartitionState stored, BrokerId broker) =>
        !OperatingSystem.IsBrowser() && Judges(setup.CheckedIds, setup.Oracle)
            ? Explain(ControllerJudge.OfReadmission(stored, setup.AllBrokers, broker), broker.Value, "registering")
            : null;

    public static Breach? Of(IsrSetup setup, Registrar core, int i, RegistrarState before, Input input,
        Step<RegistrarState, Effect> step) => !OperatingSystem.IsBrowser() && Judges(setup.CheckedIds, core)
            ? Explain(AdmissionJudge.OfRegistrar(before, input, step), i + 1, input)
            : null;

    public static Breach? Of(IsrSetup setup, ControllerFence core, int i, ControllerSeen before,
        ControllerRequest request, int correlation, BrokerEpoch mine, int granted, (ErrorCode, ControllerSeen) after) =>
        !OperatingSystem.IsBrowser() && Judges(setup.CheckedIds, core)
            ? Explain(AdmissionJudge.OfFence(before, request, correlation, mine, granted, after), i + 1, request)
            : null;

    public static Verdict Explain(Refusal refusal, string kind, int node, object input) =>
        new("The proved model refuses a step.",
            new($"The guard {refusal.Guard} stands for {refusal.Rule}: {refusal.Claim}.", Node: node),
            new($"{kind} {node} breaks it with {refusal.What}, in its step on {input}.", Node: node));

    private static bool Judges(ImmutableArray<string> checks, object core) =>
        checks.IsEmpty ? !Planted.IsIn(core) : checks.Contains(PartitionJudge.Invariant);

    private static Breach? Explain(Refusal? refusal, int broker, object input) => refusal is null ? null
        : new(PartitionJudge.Invariant, PartitionJudge.Claim, Explain(refusal, "Broker", broker, input));
}
