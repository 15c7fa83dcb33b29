using Reference.Commands;
using Reference.Models;
using Reference.Systematic.Architecture;

namespace Reference.Systematic.Models;

public class CompiledModelsTests
{
    private static readonly List<ProvedModel> Models =
        ProvedModel.In(Path.Combine(RuleIndex.Root(), ProvedModel.InRepository));

    [Fact]
    public void The_generated_code_of_each_Dafny_model_is_up_to_date() => Assert.All(Models, model => Assert.True(
        File.ReadLines(Path.Combine(RuleIndex.Root(), CompiledModels.InRepository, $"{model.Name}.g.cs"))
            .Contains(CompiledModels.StampOf(model)), "run prove --compile"));

    [Fact]
    public void Each_condition_of_a_Dafny_model_cites_a_spec_rule_and_is_needed_by_a_lemma()
    {
        var rules = EmbeddedSpec.Rules();
        var guards = Models.SelectMany(model => model.Guards(), (model, guard) => (model, guard)).ToList();
        Assert.NotEmpty(guards);
        Assert.DoesNotContain(guards, g => !rules.ContainsKey(g.guard.Rule) || g.model.UserOf(g.guard) is null);
    }

    [Fact]
    public void Each_theorem_that_the_manual_lists_exists_as_a_Dafny_lemma()
    {
        var proofs = string.Concat(Models.SelectMany(model => model.Files).Select(File.ReadAllText));
        var theorems = Directory.GetFiles(Path.Combine(RuleIndex.Root(), "docs/check"), "theorems-*.md")
            .SelectMany(File.ReadLines).Where(line => line is ['|', ' ', '`', >= 'A' and <= 'Z', ..])
            .Select(line => line.Split('`')[1]).Where(name => !name.EndsWith(".dfy")).ToList();
        Assert.NotEmpty(theorems);
        Assert.All(theorems, name => Assert.Contains($"lemma {name}(", proofs));
    }

    [Fact]
    public void No_generated_type_is_public() => Assert.Empty(typeof(Refusal).Assembly.ExportedTypes);
}
