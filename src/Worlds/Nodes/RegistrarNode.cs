using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Worlds.Nodes;

/// <summary>The simulated host of a broker's registrar, in every world that has one.</summary>
/// <param name="State">The registrar's state.</param>
/// <param name="Cluster">The cluster id in the broker's data folder.</param>
internal sealed record RegistrarNode(RegistrarState State, string? Cluster)
{
    /// <summary>The broker epoch that the registrar has announced, or 0.</summary>
    public long Epoch { get; init; }

    public bool IsTimerSet { get; init; }
    public bool HasTailMark { get; init; }
    public bool HasGivenUp { get; init; }

    public static RegistrarNode Start(string? cluster, bool tailKept = true, LostLogs? lost = null) =>
        new(RegistrarState.Start(cluster, tailKept, lost), cluster);

    /// <summary>Takes an input, and carries out the effects.</summary>
    public RegistrarStep Take(Registrar core, Input input)
    {
        var step = Decide(core, input);
        step.RunAll();
        return step;
    }

    /// <summary>Takes an input, but carries out no effect yet.</summary>
    public RegistrarStep Decide(Registrar core, Input input) => new(core, this, input, core.Take(State, input));
}

/// <inheritdoc/>
internal sealed class RegistrarStep(Registrar core, RegistrarNode node, Input input, Step<RegistrarState, Effect> taken)
    : BrokerStep<RegistrarState, Input, Effect>(node.State, input, taken)
{
    public RegistrarNode Node { get; private set; } =
        node with { State = taken.State, IsTimerSet = node.IsTimerSet && input is not AlarmFired };

    public ImmutableArray<Effect> ToStore { get; private set; } = [];
    public bool StartsOver { get; private set; }

    public override void Run(Effect effect)
    {
        switch (effect)
        {
            case Watch or Read or Write: ToStore = ToStore.Add(effect); break;
            case StartOver: StartsOver = true; break;
            case JoinCluster e: Node = Node with { Cluster = e.Id }; break;
            case MarkTailKept: Node = Node with { HasTailMark = true }; break;
            case Registered e: Node = Node with { Epoch = e.Epoch.Value }; break;
            case Unregistered: Node = Node with { Epoch = 0 }; break;
            case SetAlarm: Node = Node with { IsTimerSet = true }; break;
            case Refuse: Node = Node with { HasGivenUp = true }; break;
            default: throw Unknown(effect);
        }
    }

    public Objection? Judge(ImmutableArray<string> checks, BrokerId me) =>
        Objection.OfModel(checks, core, me, Before, Input, Taken);
}
