using Reference.Checking.Tools.Sharding;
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
    public void The_headline_counts_only_broken_properties_and_leaves_out_equivalent_mutants()
    {
        var report = new Report(Seed: 1, Seconds: 2,
            [.. Enum.GetValues<Fate>().Select(fate => Of(fate)), Of(Fate.Survived, "x")]);

        Assert.Contains("  12ab Peer.cs:7 in OnAck (TOY-1)", report.Lines());
        Assert.Matches(@"^\| all +\| +1 of 7 \(14 %\) \| +8 (\| +1 ){7}\| +0 \|$", report.Lines().ElementAt(^3));
        Assert.EndsWith("worlds noticed 4 of 7 (57 %).", report.Lines().Last(), StringComparison.Ordinal);
    }

    [Fact]
    public void Merged_shards_give_the_report_of_one_run()
    {
        var whole = new Report(1, 2, [.. Enum.GetValues<Fate>().Select(fate => Of(fate) with { Number = (int)fate })]);
        var folder = Directory.CreateTempSubdirectory("shards-");
        string[] files = [Save(new(2, 3)), Save(new(0, 3)), Save(new(1, 3))];

        var merged = Report.Of(ShardFile.Merge(files));

        folder.Delete(recursive: true);
        Assert.Equal(whole.ToJson(), merged.ToJson());

        string Save(Shard shard)
        {
            var path = Path.Combine(folder.FullName, $"{shard.Index}.json");
            (whole with { Mutants = whole.Mutants.RemoveAll(r => !shard.Has(r.Number)) }).AsShard(shard).Save(path);
            return path;
        }
    }

    private static Result Of(Fate fate, string? reason = null) => new("12ab", "zab", "Peer.cs", 7, "OnAck", ["TOY-1"],
        ChangeKind.DroppedEffect, "drop it", new(fate, IsReached: true, ""), reason);
}
