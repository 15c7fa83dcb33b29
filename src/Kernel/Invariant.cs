namespace Reference.Kernel;

/// <summary>A statement that must always be true, for example that an epoch has at most one leader. Tests and running
/// servers check such statements.</summary>
/// <param name="rule">The number of the invariant in spec/invariants.md.</param>
/// <param name="claim">The statement in words. A run that breaks the invariant prints these words.</param>
/// <param name="holds">The statement as a function without side effects. It must accept every value that a state
/// machine can produce.</param>
public sealed class Invariant<T>(string rule, string claim, Func<T, bool> holds)
{
    /// <summary>The number of the invariant in spec/invariants.md, for example <c>ZAB-INV-1</c>.</summary>
    public string Rule { get; } = rule;

    /// <summary>The statement in words.</summary>
    public string Claim { get; } = claim;

    /// <summary>Returns whether the invariant's statement is true for this value.</summary>
    public bool Holds(T value) => holds(value);

    /// <inheritdoc/>
    public override string ToString() => $"{Rule}: {Claim}";
}

/// <summary>An event that must happen in at least one run of a test, for example a commit. If no run commits anything,
/// the test proves nothing about commits.</summary>
/// <param name="name">The event in a few words. A test reports under this name how often the event has
/// happened.</param>
/// <param name="reached">Returns whether the event has happened in a state.</param>
public sealed class Reachable<T>(string name, Func<T, bool> reached)
{
    public string Name { get; } = name;

    /// <summary>Returns whether the given state shows that the expected event, such as a commit, has
    /// happened.</summary>
    public bool Reached(T value) => reached(value);

    /// <inheritdoc/>
    public override string ToString() => Name;
}
