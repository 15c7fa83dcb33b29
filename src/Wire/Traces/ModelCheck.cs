using Reference.Hosting;
using Reference.Models;

namespace Reference.Wire.Traces;

/// <summary>Stops a server at a step that a proved model refuses, before any effect of that step.</summary>
internal sealed class ModelCheck<TState, TInput, TEffect>(string core, Judge<TState, TInput, TEffect> judge)
    : IStepObserver<TState, TInput, TEffect>
{
    public void Stepped(TState before, TInput input, in Step<TState, TEffect> step)
    {
        if (judge(before, input, step) is { } refusal)
            throw new InvariantBrokenException(core, $"{refusal}", $"{input}");
    }
}
