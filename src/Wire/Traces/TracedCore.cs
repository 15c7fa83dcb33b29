namespace Reference.Wire.Traces;

/// <summary>Describes a kind of state machine, so that traces can record its steps and replays can repeat
/// them.</summary>
/// <param name="Kind">The name of this kind in a trace.</param>
/// <param name="Begin">Creates a state machine from its header in a trace. Returns the initial state and the function
/// that takes a step.</param>
/// <param name="StateInvariants">The invariants of a single state.</param>
/// <param name="StepInvariants">The invariants of a step, which compare the states before and after it.</param>
public sealed record TracedCore<TState, TInput, TEffect>(
    string Kind,
    Func<IReadOnlyList<object>, (TState Initial, Func<TState, TInput, Step<TState, TEffect>> Take)> Begin,
    ImmutableArray<Invariant<TState>> StateInvariants,
    ImmutableArray<Invariant<(TState Before, TState After)>> StepInvariants) : ITracedCore
    where TState : IFingerprinted
    where TInput : class
    where TEffect : class
{
    /// <summary>Computes a quick hash of a state. The hash may leave out any part of the state that grows without
    /// limit.</summary>
    public Func<TState, ulong> QuickHash { get; init; } = state => Fingerprint.Of(state);

    /// <summary>A function that estimates the cost of hashing a whole state. It counts the items, such as transactions
    /// or znodes, that the cheaper hash function <c>QuickHash</c> skips.</summary>
    public Func<TState, int> CountItems { get; init; } = _ => 0;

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
