namespace Reference.Hosting;

/// <summary>Runs a state machine and keeps its current state. Observers can see each step.</summary>
/// <param name="initial">The state machine's first state.</param>
/// <param name="take">The function that returns the next state and the effects of an input.</param>
/// <param name="observers">The observers, which see each step before its effects are carried out.</param>
public sealed class Core<TState, TInput, TEffect>(
    TState initial,
    Func<TState, TInput, Step<TState, TEffect>> take,
    params IReadOnlyList<IStepObserver<TState, TInput, TEffect>> observers)
{
    public TState State { get; private set; } = initial;

    /// <summary>Returns the effects that an input would have, without processing it.</summary>
    internal ImmutableArray<TEffect> EffectsOf(TInput input) => take(State, input).Effects;

    /// <summary>Processes one input, and returns the new state and the effects. The caller must carry out the effects,
    /// such as messages and writes, in order.</summary>
    public Step<TState, TEffect> Take(TInput input)
    {
        var before = State;
        var step = take(before, input);
        for (var i = 0; i < observers.Count; i++) observers[i].Stepped(before, input, step);
        State = step.State;
        return step;
    }
}
