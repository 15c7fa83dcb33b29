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
    /// <summary>Computes a quick hash of a state. To stay quick, the function is allowed to skip the parts of the state
    /// that grow without limit.</summary>
    public Func<TState, ulong> QuickHash { get; init; } = state => Fingerprint.Of(state);

    /// <summary>Estimates the size of a state, for example by counting its transactions or znodes. A trace stores a
    /// hash of the state after every step, but hashing a large state is slow. So a large state gets a full hash only
    /// now and then, and the cheaper <c>QuickHash</c> in between.</summary>
    public Func<TState, int> CountItems { get; init; } = _ => 0;

    /// <summary>Creates the core from its header, for the proved model that checks the core's steps. Null if this kind
    /// of core has no proved model.</summary>
    internal Func<IReadOnlyList<object>, object>? ModelledCore { get; init; }

    /// <inheritdoc/>
    IReplayedCore ITracedCore.Replay(string name, IReadOnlyList<object> header) =>
        new ReplayedCore<TState, TInput, TEffect>(this, name, header);
}

/// <summary>A kind of state machine whose steps can be recorded and replayed.</summary>
public interface ITracedCore
{
    /// <summary>The name that identifies this kind of state machine in a trace.</summary>
    string Kind { get; }

    /// <summary>Creates a state machine for replaying the steps recorded in a trace file. The argument <c>header</c>
    /// has the values that the trace stores for constructing the state machine.</summary>
    internal IReplayedCore Replay(string name, IReadOnlyList<object> header);
}
