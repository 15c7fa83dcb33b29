using System.Runtime.CompilerServices;

namespace Reference.Wire.Traces;

/// <summary>A state machine that replays the inputs recorded in a trace.</summary>
internal interface IReplayedCore
{
    string Kind { get; }

    string Name { get; }

    long Steps { get; }

    /// <inheritdoc cref="ReplayReport.LacksModels"/>
    bool LacksModel { get; }

    /// <summary>Repeats a step from a trace. The resulting state and effects must match the hashes that the trace
    /// stores for this step. Without hashes, only the types of the effects must match.</summary>
    /// <exception cref="InvalidDataException">The step's result differs from the trace, or violates an
    /// invariant.</exception>
    void Repeat(object input, StepHashes? recorded, IReadOnlyList<string> effectNames);

    /// <summary>Checks the invariants of the state in which the trace ends.</summary>
    /// <exception cref="InvalidDataException">The state violates an invariant.</exception>
    void CheckLastState();
}

/// <inheritdoc cref="IReplayedCore"/>
internal sealed class ReplayedCore<TState, TInput, TEffect> : IReplayedCore
    where TState : IFingerprinted
    where TInput : class
    where TEffect : class
{
    private readonly TracedCore<TState, TInput, TEffect> _core;
    private readonly StepHasher<TState, TInput, TEffect> _hasher;
    private readonly Func<TState, TInput, Step<TState, TEffect>> _take;
    private readonly object? _modelled;
    private object? _input;

    public ReplayedCore(TracedCore<TState, TInput, TEffect> core, string name, IReadOnlyList<object> header)
    {
        (_core, _hasher, Name) = (core, new(core), name);
        (State, _take) = core.Begin(header);
        _modelled = core.ModelledCore?.Invoke(header);
    }

    public string Kind => _core.Kind;

    public bool LacksModel { get; private set; }

    public string Name { get; }

    public long Steps { get; private set; }

    public TState State { get; private set; }

    public void Repeat(object input, StepHashes? recorded, IReadOnlyList<string> effectNames)
    {
        _input = input;
        Steps++;
        var step = Take(input);
        var replayed = _hasher.Next(step);
        if (recorded is { } hashes
            ? replayed.Effects != hashes.Effects
            : !step.Effects.Select(effect => effect.GetType().Name).SequenceEqual(effectNames))
        {
            throw Failure($"the effects differ: the trace has effects of the types [{string.Join("; ", effectNames)}], "
                + $"and the replay returned [{string.Join("; ", step.Effects)}]");
        }
        if (recorded is not null && replayed.State != recorded.Value.State)
            throw Failure($"the new state differs from the trace: {step.State}");

        if (_hasher.HashedWholeState) Check(_core.StateInvariants, step.State);
        Check(_core.StepInvariants, (State, step.State));
        if (RefusalOf((TInput)input, step) is { } refusal) throw Failure($"{refusal}");
        State = step.State;
    }

    public void CheckLastState() => Check(_core.StateInvariants, State);

    private Step<TState, TEffect> Take(object input)
    {
        try
        {
            return _take(State, (TInput)input);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw Failure($"the state machine throws {e}");
        }
    }

    private void Check<T>(ImmutableArray<Invariant<T>> invariants, T value)
    {
        foreach (var invariant in invariants)
            if (!invariant.Holds(value)) throw Failure($"violates {invariant}");
    }

    private object? RefusalOf(TInput input, Step<TState, TEffect> step)
    {
        try
        {
            return _modelled is null || LacksModel ? null
                : ProvedModels.Refuses(null, _modelled, State, input, step, []);
        }
        catch (IOException e) when (e.Message.Contains("Reference.Models", StringComparison.Ordinal))
        {
            LacksModel = true;
            return null;
        }
    }

    private InvalidDataException Failure(string what) => new($"{Kind} {Name}, step {Steps}, {_input}: {what}");
}

/// <summary>Calls the proved models without an assembly reference, so that our clients don't depend on them. The
/// runtime, or the native compiler, binds the call by name.</summary>
file static class ProvedModels
{
    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    [return: UnsafeAccessorType("Reference.Models.Refusal, Reference.Models")]
    public static extern object? Refuses<TState, TInput, TEffect>(
        [UnsafeAccessorType("Reference.Models.ProvedModels, Reference.Models")] object? models,
        object core, TState before, TInput input, Step<TState, TEffect> step, ImmutableArray<string> checks);
}
