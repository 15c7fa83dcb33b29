using Reference.Checking;

namespace Reference.Worlds.Nodes;

/// <summary>One step of a broker's core on its node. It collects what the node sends, for the world to deliver.
/// </summary>
internal abstract class BrokerStep<TState, TInput, TEffect>(TState before, TInput input, Step<TState, TEffect> taken)
{
    public TState Before => before;

    public TInput Input => input;

    public Step<TState, TEffect> Taken => taken;

    /// <summary>Carries out one effect. A world calls this itself only to look at the node between two effects, or to
    /// crash it there.</summary>
    public abstract void Run(TEffect effect);

    public void RunAll()
    {
        foreach (var effect in taken.Effects) Run(effect);
    }

    protected static InvalidOperationException Unknown(TEffect effect) => new($"no simulated node can {effect}");

    protected Objection? Violation(ImmutableArray<string> checks, ImmutableArray<Invariant<TState>> ofState,
        ImmutableArray<Invariant<(TState, TState)>> ofStep, Func<string, Verdict>? explain) =>
        Objection.ToChange(before, taken.State, checks, ofState, ofStep, explain);
}
