namespace Reference.Kernel;

/// <summary>Links code to the numbered rule of the specification that the code implements.</summary>
/// <remarks>A test fails if code cites a rule that spec/ doesn't define, or if spec/ has a rule that no code
/// cites.</remarks>
[AttributeUsage(
    AttributeTargets.Method | AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Class
        | AttributeTargets.Struct,
    AllowMultiple = true)]
public sealed class RuleAttribute(string id) : Attribute
{
    /// <summary>The number of the rule in spec/, for example <c>ZAB-SYNC-9</c>. The number of a rule never
    /// changes.</summary>
    public string Id { get; } = id;
}
