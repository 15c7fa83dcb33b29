using Reference.Checking;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Partitions;

/// <summary>A broken invariant, together with its explanation in plain sentences.</summary>
/// <remarks>The code that detects a violation also writes the explanation, because the state before the violating step
/// isn't available later.</remarks>
public sealed record Breach(string Invariant, string Claim, Verdict Verdict)
{
    public Broken Broken { get; } = new(Invariant, Claim, $"{Verdict.First} {Verdict.Second}");

    internal static Breach? Of(Objection? objection) =>
        objection is null ? null : new(objection.Invariant, objection.Claim, objection.Verdict);
}
