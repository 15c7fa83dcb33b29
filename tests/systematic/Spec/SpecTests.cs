using System.Xml.Linq;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Spec;

/// <summary>Tests that the specification's generated pages are up to date, and that each saved counterexample still
/// violates an invariant.</summary>
public class SpecTests
{
    private static readonly Lazy<ImmutableSortedDictionary<string, string>> Pages =
        new(() => SpecPages.All(RuleIndex.Root()));

    [Fact]
    public void The_generated_pages_are_current() => Assert.Empty(SpecPages.Differences(RuleIndex.Root(), Pages.Value));

    [Fact]
    public void Every_drawing_is_valid_XML_with_a_title_and_a_description()
    {
        foreach (var (_, text) in Pages.Value.Where(file => Path.GetExtension(file.Key) == ".svg"))
            Assert.Equal(["title", "desc"], XElement.Parse(text).Elements().Take(2).Select(e => e.Name.LocalName));
    }

    [Theory]
    [InlineData("spec/generated/phases.md", "Discovery --> Synchronization", "Discovery --> Broadcast")]
    [InlineData("spec/generated/normal-run.svg", "NEWLEADER", "NEWEPOCH")]
    public void A_generated_file_that_was_edited_by_hand_is_reported(string edited, string before, string after)
    {
        var root = Directory.CreateTempSubdirectory("pages-").FullName;
        try
        {
            foreach (var (file, text) in Pages.Value)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, file))!);
                File.WriteAllText(Path.Combine(root, file), text);
            }
            Assert.Empty(SpecPages.Differences(root, Pages.Value));
            File.WriteAllText(Path.Combine(root, edited),
                Pages.Value[edited].Replace(before, after, StringComparison.Ordinal));
            Assert.Equal(edited, Assert.Single(SpecPages.Differences(root, Pages.Value)));
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }

    [Fact]
    public void Every_saved_trace_breaks_the_same_invariant_again() =>
        Assert.Equal([], SpecTrace.All.Where(t => !t.IsCurrent(RuleIndex.Root())).Select(t => t.Name));

    [Fact]
    public void Every_trace_names_a_rule_of_the_specification()
    {
        var rules = RuleIndex.Read(RuleIndex.Root()).Rules.Select(r => r.Id).ToHashSet();
        Assert.Equal([], SpecTrace.All.Select(t => t.Rule).Where(r => !rules.Contains(r)));
    }

    [Fact]
    public void A_citation_of_a_deleted_rule_is_reported()
    {
        var root = Directory.CreateTempSubdirectory("spec-").FullName;
        try
        {
            foreach (var folder in new[] { "src/Zab", "src/Kernel", "src/Broker", "spec", "tests" })
                Directory.CreateDirectory(Path.Combine(root, folder));
            foreach (var (number, file) in Structure.Sources(RuleIndex.Root(), "src/Zab").Index())
                File.Copy(file, Path.Combine(root, "src", "Zab", $"{number}.cs"));
            File.Copy(Path.Combine(RuleIndex.Root(), "src", "Kernel", "Quorum.cs"),
                Path.Combine(root, "src", "Kernel", "Quorum.cs"));
            foreach (var (number, file) in Structure.Sources(RuleIndex.Root(), "src/Ensemble").Index())
                File.Copy(file, Path.Combine(root, "src", "Broker", $"{number}.cs"));
            foreach (var file in (string[])["zab.md", "invariants.md", "kernel.md"])
                File.Copy(Path.Combine(RuleIndex.Root(), "spec", file), Path.Combine(root, "spec", file));
            bool IsOfZab(string error) => error.Contains("ZAB-", StringComparison.Ordinal);
            Assert.DoesNotContain(RuleIndex.Read(root).Errors, IsOfZab);

            var zab = Path.Combine(root, "spec", "zab.md");
            File.WriteAllLines(zab,
                File.ReadAllLines(zab).Where(line => !line.StartsWith("> **ZAB-SYNC-9**", StringComparison.Ordinal)));
            Assert.Contains(RuleIndex.Read(root).Errors, f => f.Contains(
                "error RULE002: ZAB-SYNC-9 is cited, but spec/ defines no such rule", StringComparison.Ordinal));
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }

    [Theory]
    [InlineData(0.0, "0"), InlineData(0.034, "0.03"), InlineData(44.0, "40"), InlineData(960.0, "1000")]
    [InlineData(3.0, "3")]
    public void Frequencies_are_rounded_to_one_digit(double number, string text) =>
        Assert.Equal(text, Coverage.OneDigit(number));
}
