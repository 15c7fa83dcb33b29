namespace Reference.Kernel;

/// <summary>Marks a field that isn't part of a state's hash. Two states that differ only in this field count as the
/// same state.</summary>
/// <remarks>A test changes every field of every state. The test fails if the fingerprint doesn't change and the field
/// has no mark.</remarks>
/// <param name="reason">Why states that differ only in this field behave alike, or which other field has the same
/// information.</param>
[AttributeUsage(AttributeTargets.Parameter | AttributeTargets.Property | AttributeTargets.Field, AllowMultiple = true)]
public sealed class NotInFingerprintAttribute(string reason) : Attribute
{
    public string Reason { get; } = reason;

    /// <summary>Set this property to exclude only a part of the marked field from the state's hash. For example,
    /// <c>Part = "Key"</c> on a dictionary excludes the keys, but not the values. Null excludes the whole
    /// field.</summary>
    public string? Part { get; init; }
}
