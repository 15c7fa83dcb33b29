using Reference.Checking;

namespace Reference.Worlds.Partitions;

/// <summary>A broken invariant, together with its explanation in plain sentences.</summary>
/// <remarks>The check that finds the problem writes the explanation, because only this check still has the state before
/// the step.</remarks>
public sealed record Breach(string Invariant, string Claim, Verdict Verdict)
{
    public Broken Broken { get; } = new(Invariant, Claim, $"{Verdict.First} {Verdict.Second}");
}
