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

    /// <summary>Names the part of the field that the fingerprint leaves out, for example <c>Key</c> for the keys of a
    /// dictionary. Null if the fingerprint leaves out the whole field.</summary>
    public string? Part { get; init; }
}
