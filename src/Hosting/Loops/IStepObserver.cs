namespace Reference.Hosting;

/// <summary>Observes each step of a state machine. For example, an observer checks invariants or records a
/// trace.</summary>
public interface IStepObserver<TState, TInput, TEffect>
{
    /// <summary>Called after the state machine has processed an input. The effects, such as messages and writes, are
    /// carried out afterwards.</summary>
    /// <param name="before">The state before the step.</param>
    /// <param name="input">The input that caused the step.</param>
    /// <param name="step">The new state, and the effects of the step.</param>
    void Stepped(TState before, TInput input, in Step<TState, TEffect> step);
}
