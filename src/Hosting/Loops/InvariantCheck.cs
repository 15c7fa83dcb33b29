namespace Reference.Hosting;

/// <summary>Checks the server's invariants after every input. If an invariant is broken, the process stops. The option
/// <c>--check-invariants</c> turns this check on.</summary>
public sealed class InvariantCheck<TState, TInput, TEffect>(
    string core,
    IReadOnlyList<Invariant<TState>> ofNodes,
    IReadOnlyList<Invariant<(TState Before, TState After)>> ofSteps) : IStepObserver<TState, TInput, TEffect>
{
    private readonly Invariant<TState>[] _ofNodes = [.. ofNodes];
    private readonly Invariant<(TState Before, TState After)>[] _ofSteps = [.. ofSteps];

    /// <summary>Returns why the core's proved model refuses a step, or null if the model allows it.</summary>
    internal Func<TState, TInput, Step<TState, TEffect>, object?>? Model { get; init; }

    /// <inheritdoc/>
    /// <exception cref="InvariantBrokenException">An invariant is broken.</exception>
    public void Stepped(TState before, TInput input, in Step<TState, TEffect> step)
    {
        foreach (var invariant in _ofNodes)
            if (!invariant.Holds(step.State))
                throw new InvariantBrokenException(core, invariant.ToString(), $"{input}");
        foreach (var invariant in _ofSteps)
            if (!invariant.Holds((before, step.State)))
                throw new InvariantBrokenException(core, invariant.ToString(), $"{input}");
        if (Model?.Invoke(before, input, step) is { } refusal)
            throw new InvariantBrokenException(core, $"{refusal}", $"{input}");
    }
}

/// <summary>Reports that a running server has broken an invariant. The file spec/invariants.md describes all
/// invariants.</summary>
public sealed class InvariantBrokenException(string core, string invariant, string input)
    : Exception($"invariant broken in {core} by {input}: {invariant}");
