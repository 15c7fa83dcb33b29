namespace Reference.Wire.Traces;

/// <summary>Describes a kind of state machine, so that traces can record its steps and replays can repeat
/// them.</summary>
/// <param name="Kind">The name of this kind in a trace.</param>
/// <param name="Begin">Creates a state machine from its header in a trace. Returns the initial state and the function
/// that takes a step.</param>
/// <param name="Sketch">Returns a hash of a state that is quick to compute. The hash leaves out the parts that grow
/// without limit.</param>
/// <param name="OfNodes">The invariants of a single state.</param>
/// <param name="OfSteps">The invariants of a step, which compare the states before and after it.</param>
public sealed record TracedCore<TState, TInput, TEffect>(
    string Kind,
    Func<IReadOnlyList<object>, (TState Initial, Func<TState, TInput, Step<TState, TEffect>> Take)> Begin,
    Func<TState, ulong> Sketch,
    IReadOnlyList<Invariant<TState>> OfNodes,
    IReadOnlyList<Invariant<(TState Before, TState After)>> OfSteps) : ITracedCore
    where TState : IFingerprinted
    where TInput : class
    where TEffect : class
{
    /// <summary>The number of steps after which a trace stores the next hash of the whole state. Hashing the whole
    /// state after every step would take too long.</summary>
    /// <remarks>A replay checks the invariants of a single state after the same steps.</remarks>
    private const int WholeEvery = 256;

    /// <summary>Returns whether the trace contains a hash of the whole state after this step.</summary>
    internal static bool IsWhole(long number) => number % WholeEvery == 0;

    /// <summary>Returns the hash of a state, which the trace stores instead of the state itself. For most steps, the
    /// hash leaves out the parts of the state that can grow without limit.</summary>
    internal ulong HashOf(TState state, long number) => IsWhole(number) ? Fingerprint.Of(state) : Sketch(state);

    /// <summary>Returns the hash that represents the effects of a step in the trace. Effects without a fingerprint are
    /// hashed as text.</summary>
    internal static ulong HashOf(ImmutableArray<TEffect> effects)
    {
        var fingerprint = new Fingerprint();
        foreach (var effect in effects)
        {
            if (effect is IFingerprinted content) content.AddTo(ref fingerprint);
            else fingerprint.Add(effect.ToString());
        }
        fingerprint.Add(effects.Length);
        return fingerprint.Value;
    }

    /// <inheritdoc/>
    IReplayedCore ITracedCore.Replay(string name, IReadOnlyList<object> header) =>
        new ReplayedCore<TState, TInput, TEffect>(this, name, header);
}

/// <summary>A kind of state machine whose steps can be recorded and replayed.</summary>
public interface ITracedCore
{
    /// <summary>The name that identifies this kind of state machine in a trace.</summary>
    string Kind { get; }

    /// <summary>Creates a state machine that can replay a trace. The starting values for the state machine come from
    /// the trace.</summary>
    internal IReplayedCore Replay(string name, IReadOnlyList<object> header);
}
