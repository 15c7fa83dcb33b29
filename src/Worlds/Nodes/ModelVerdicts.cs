using Reference.Checking;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Nodes;

/// <summary>Lets the proved model judge the steps of a broker's cores, if it is among a world's checks. The page leaves
/// it out, which keeps its download small.</summary>
internal static class ModelVerdicts
{
    public static Objection? Of(ImmutableArray<string> checks, Replica core, ReplicaState before, ReplicaInput input,
        Step<ReplicaState, ReplicaEffect> step) => !OperatingSystem.IsBrowser() && Judges(checks, core)
            ? Explain(core.Refuses(before, input, step), core.Me.Value, input)
            : null;

    public static Objection? Of(ImmutableArray<string> checks, Controller core, ControllerState before, Input input,
        Step<ControllerState, Effect> step) => !OperatingSystem.IsBrowser() && Judges(checks, core)
            ? Explain(core.Refuses(before, input, step), core.Settings.Me.Value, input)
            : null;

    /// <summary>Judges the controller's stand-in, which lets a broker serve again after a loss of records.</summary>
    public static Objection? OfReadmission(ImmutableArray<string> checks, object oracle, PartitionState stored,
        BrokerSet replicas, BrokerId broker) => !OperatingSystem.IsBrowser() && Judges(checks, oracle)
            ? Explain(ControllerJudge.OfReadmission(stored, replicas, broker), broker.Value, "registering")
            : null;

    public static Objection? Of(ImmutableArray<string> checks, Registrar core, BrokerId me, RegistrarState before,
        Input input, Step<RegistrarState, Effect> step) => !OperatingSystem.IsBrowser() && Judges(checks, core)
            ? Explain(AdmissionJudge.OfRegistrar(before, input, step), me.Value, input)
            : null;

    public static Objection? Of(ImmutableArray<string> checks, ControllerFence core, BrokerId me, ControllerSeen before,
        ControllerRequest request, int correlation, BrokerEpoch mine, int granted, (ErrorCode, ControllerSeen) after) =>
        !OperatingSystem.IsBrowser() && Judges(checks, core)
            ? Explain(AdmissionJudge.OfFence(before, request, correlation, mine, granted, after), me.Value, request)
            : null;

    public static Verdict Explain(Refusal refusal, string kind, int node, object input) =>
        new("The proved model refuses a step.",
            new($"The guard {refusal.Guard} stands for {refusal.Rule}: {refusal.Claim}.", Node: node),
            new($"{kind} {node} breaks it with {refusal.What}, in its step on {input}.", Node: node));

    private static bool Judges(ImmutableArray<string> checks, object core) =>
        checks.IsEmpty ? !Planted.IsIn(core) : checks.Contains(PartitionJudge.Invariant);

    private static Objection? Explain(Refusal? refusal, int broker, object input) => refusal is null ? null
        : new(PartitionJudge.Invariant, PartitionJudge.Claim, Explain(refusal, "Broker", broker, input));
}
