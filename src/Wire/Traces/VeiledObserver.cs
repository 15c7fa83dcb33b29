using Reference.Hosting;

namespace Reference.Wire.Traces;

/// <summary>Records the steps of a core without their secrets.</summary>
/// <remarks>A replay can't compute the hashes of states that hold secrets which it lacks. So from the first secret on,
/// a twin of the core takes the inputs as they are recorded, and the trace gets the twin's hashes. If the twin ever has
/// other kinds of effects than the core, the trace gets the core's step instead, which a replay reports.</remarks>
internal sealed class VeiledObserver<TState, TInput, TEffect> : IStepObserver<TState, TInput, TEffect>
    where TState : IFingerprinted
    where TInput : class
    where TEffect : class
{
    private readonly TraceVeil _veil;
    private readonly IStepObserver<TState, TInput, TEffect> _recorder;
    private readonly Func<TState, TInput, Step<TState, TEffect>> _take;
    private TState _twin;

    /// <param name="veil">Hides the secrets.</param>
    /// <param name="core">The kind of the core.</param>
    /// <param name="header">The settings and the initial state of the core.</param>
    /// <param name="record">Records a header, and returns the observer that records the steps after it.</param>
    public VeiledObserver(TraceVeil veil, TracedCore<TState, TInput, TEffect> core, object[] header,
        Func<object[], IStepObserver<TState, TInput, TEffect>> record)
    {
        header = [.. header.Select(veil.Hide)];
        (_veil, _recorder) = (veil, record(header));
        (_twin, _take) = core.Begin(header);
    }

    [Rule("SEC-ZK-12")]
    public void Stepped(TState before, TInput input, in Step<TState, TEffect> step)
    {
        input = (TInput)_veil.Hide(input);
        var twin = _veil.HasHidden ? _take(_twin, input) : step;
        _recorder.Stepped(_twin, input, HaveSameKinds(twin.Effects, step.Effects) ? twin : step);
        _twin = twin.State;
    }

    private static bool HaveSameKinds(ImmutableArray<TEffect> some, ImmutableArray<TEffect> others) =>
        some == others || some.Select(effect => effect.GetType()).SequenceEqual(others.Select(e => e.GetType()));
}
