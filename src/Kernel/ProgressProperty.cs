namespace Reference.Kernel;

/// <summary>A statement that must become true after all faults have stopped, for example that a leader is elected.
/// Unlike an invariant, a progress property may be false for a while.</summary>
/// <param name="rule">The id of the property in spec/invariants.md.</param>
/// <param name="claim">A description of the property, which is printed if the property never becomes true.</param>
/// <param name="holds">Returns whether the property is true in a given state.</param>
public sealed class ProgressProperty<T>(string rule, string claim, Func<T, bool> holds)
{
    /// <summary>The id of the property in spec/invariants.md, for example <c>ZAB-LIVE-1</c>.</summary>
    public string Rule { get; } = rule;

    /// <summary>A sentence that describes what must eventually become true.</summary>
    public string Claim { get; } = claim;

    /// <summary>Returns whether this property is true in the given state.</summary>
    public bool Holds(T value) => holds(value);

    /// <summary>Adapts this progress check so that it accepts a larger object, such as a whole simulation. The adapted
    /// check calls <c>part</c> to pick a value out of the larger object, and then tests that value.</summary>
    public ProgressProperty<TWhole> Of<TWhole>(Func<TWhole, T> part) => new(Rule, Claim, whole => holds(part(whole)));

    /// <inheritdoc/>
    public override string ToString() => $"{Rule}: {Claim}";
}
