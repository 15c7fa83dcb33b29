namespace Reference.Systematic.Architecture;

public class RuleTests
{
    [Fact]
    public void Every_rule_is_cited_and_every_citation_names_a_rule() =>
        Assert.Empty(RuleIndex.Read(RuleIndex.Root()).Errors);

    [Fact]
    public void The_index_names_the_member_behind_each_citation() =>
        Assert.All(RuleIndex.Read(RuleIndex.Root()).Rules.SelectMany(rule => rule.Code.Concat(rule.Tests)),
            member => Assert.Matches("^(?!InlineData |MemberData |Trait )[A-Z]", member));

    [Fact]
    public void The_generated_index_of_rules_is_current()
    {
        var root = RuleIndex.Root();
        Assert.Equal(RuleIndex.Read(root).ToMarkdown(),
            File.ReadAllText(Path.Combine(root, "spec", "generated", "rules.md")));
    }

    [Fact]
    public void An_uncited_rule_and_a_citation_of_an_unknown_rule_are_reported()
    {
        var root = Directory.CreateTempSubdirectory("rules-").FullName;
        try
        {
            foreach (var folder in new[] { "spec", "src", "tests" })
                Directory.CreateDirectory(Path.Combine(root, folder));
            File.WriteAllText(Path.Combine(root, "spec", "a.md"),
                "> **A-B-1** one\n> **A-B-2** two\n> **A-B-3** withdrawn, because of 2\n");
            File.WriteAllText(Path.Combine(root, "src", "a.cs"),
                "[Rule(\"A-B-1\")]\nvoid One() { }\n[Rule(\"A-B-9\")]\nvoid Nine() { }\n");
            var errors = RuleIndex.Read(root).Errors;
            Assert.Equal(2, errors.Length);
            Assert.Contains("RULE002: A-B-9", errors[0]);
            Assert.Contains("no code cites rule A-B-2", errors[1]);
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }
}
