namespace Reference.Kernel;

/// <summary>A statement that one condition is always followed by another, once all faults have stopped. For example,
/// each request is answered.</summary>
/// <param name="rule">The id of the property.</param>
/// <param name="claim">The statement in words. A run that breaks the property prints these words.</param>
/// <param name="whenever">Returns whether a state begins a wait.</param>
/// <param name="eventually">Returns whether a state ends the wait. It can be the state that began it.</param>
public sealed class LeadsToProperty<T>(string rule, string claim, Func<T, bool> whenever, Func<T, bool> eventually)
{
    public string Rule { get; } = rule;

    public string Claim { get; } = claim;

    /// <summary>Returns whether the first condition is true in the given state.</summary>
    public bool Begins(T value) => whenever(value);

    /// <summary>Returns whether the second condition is true in the given state.</summary>
    public bool Ends(T value) => eventually(value);

    /// <inheritdoc/>
    public override string ToString() => $"{Rule}: {Claim}";
}
