using Reference.Mutation.Making;
using Reference.Mutation.Reporting;
using Reference.Mutation.Running;

namespace Reference.Systematic.Mutation;

public class ReportTests
{
    [Fact]
    public void An_equivalent_mutant_needs_a_reason()
    {
        Assert.Equal("Both are 0.",
            Equivalents.Parse(["# comment", "", "0123456789 abcdef0123 Both are 0."])["abcdef0123"]);
        Assert.Throws<InvalidDataException>(() => Equivalents.Parse(["0123456789 abcdef0123 "]));
    }

    [Fact]
    public void The_score_counts_only_what_simulations_find_and_leaves_out_equivalent_mutants()
    {
        var report = new Report(Seed: 1, Seconds: 2,
            [Of(Fate.Hang), Of(Fate.UnitTestOnly), Of(Fate.Survived), Of(Fate.Survived, "x")]);

        Assert.Contains("  12ab Peer.cs:7 in OnAck (TOY-1)", report.Lines());
        Assert.EndsWith("1 of 3 (33 %) |", report.Lines().Last(), StringComparison.Ordinal);
    }

    private static Result Of(Fate fate, string? reason = null) => new("12ab", "zab", "Peer.cs", 7, "OnAck", ["TOY-1"],
        ChangeKind.DroppedEffect, "drop it", new(fate, IsReached: true, ""), reason);
}
