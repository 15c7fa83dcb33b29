namespace Reference.Wire.Traces;

/// <summary>The hashes of a state machine's effects and state after one step. A trace file stores these hashes instead
/// of the full values.</summary>
internal readonly record struct StepHashes(uint Effects, uint State);

/// <summary>Computes hashes of a state machine's state and output after each input. Recording a trace and replaying it
/// both use this class, so that their hashes can be compared.</summary>
/// <remarks>A small state is hashed completely after every step. The larger a state is, the more steps pass between two
/// complete hashes, so the average cost of a step stays constant. The steps in between use
/// <see cref="TracedCore{TState, TInput, TEffect}.QuickHash"/>.</remarks>
internal sealed class StepHasher<TState, TInput, TEffect>(TracedCore<TState, TInput, TEffect> core)
    where TState : IFingerprinted
    where TInput : class
    where TEffect : class
{
    private const long MaxItemsOfSmallState = 8, QuickHashesPerItem = 16;

    private long _quickHashesLeft;

    /// <summary>Whether the latest call of <see cref="Next"/> hashed the state machine's whole state, and not just a
    /// part of it.</summary>
    public bool HashedWholeState { get; private set; }

    public StepHashes Next(in Step<TState, TEffect> step) => new((uint)HashOf(step.Effects), (uint)HashOf(step.State));

    private ulong HashOf(TState state)
    {
        HashedWholeState = _quickHashesLeft == 0;
        if (!HashedWholeState)
        {
            _quickHashesLeft--;
            return core.QuickHash(state);
        }
        var items = core.CountItems(state);
        if (items > MaxItemsOfSmallState) _quickHashesLeft = items * QuickHashesPerItem;
        return Fingerprint.Of(state);
    }

    private static ulong HashOf(ImmutableArray<TEffect> effects)
    {
        var fingerprint = new Fingerprint();
        foreach (var effect in effects)
        {
            if (effect is IFingerprinted content) content.AddTo(ref fingerprint);
            else fingerprint.Add(TraceCodec.Encode(effect));
        }
        return fingerprint.Value;
    }
}
