using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Reference.Mutation.Making;

namespace Reference.Systematic.Mutation;

public class ChangesTests
{
    private const string Code = """
        public record Effect(string Text);
        public record State(string Name);
        public class Toy
        {
            [Rule("TOY-1")]
            public static string Take(int a, int b)
            {
                var s = new State("old") with { Name = "new" };
                Effect[] effects = [new Effect("sent")];
                if (s is not { Name: var name }) return "";
                return name + " " + effects.Length + " " + Near(a, b);
            }
            static string Near(int a, int b) => a + 1 < b ? "far" + a + b : "near" + a + b;
            public override string ToString() => Near(1, 2);
        }
        public class ToyInvariants { bool Holds(int a) => a < 0; }
        """;

    private static readonly Compilation Toy = Sources.Library("Toy",
    [
        CSharpSyntaxTree.ParseText(Code, path: "Toy.cs"),
        CSharpSyntaxTree.ParseText("class Small { bool Is() => true; }", path: "Small.cs"),
    ]);

    private static readonly Mutant[] All =
        [.. Toy.SyntaxTrees.SelectMany(file => new Changes(Toy.GetSemanticModel(file)).All())];

    [Fact, Trait("Tier", "Full")]
    public void One_build_contains_the_original_code_and_each_mutant_that_compiles()
    {
        var mutants = All.Where(m => m.File == "Toy.cs" && Schemata.Compiles(Toy, m)).ToArray();
        using var library = new MemoryStream();
        Assert.True(Schemata.Insert(Toy, mutants).Emit(library).Success);
        var take = Assembly.Load(library.ToArray()).GetType("Toy")!.GetMethod("Take")!;
        MutantSwitch.Visits = new long[mutants.Length];

        Assert.Equal("new 1 near12", With(MutantSwitch.None));
        Assert.All(MutantSwitch.Visits, visits => Assert.Equal(1, visits));
        Assert.Equal(
        [
            "drop `Name = \"new\"`: old 1 near12",
            "drop `new Effect(\"sent\")`: new 0 near12",
            "swap `a` and `b`: new 1 near21",
            "add 1 to `a`: new 1 near22",
            "subtract 1 from `a`: new 1 far02",
            "add 1 to `b`: new 1 far13",
            "subtract 1 from `b`: new 1 near11",
            "use <= in `a + 1 < b`: new 1 far12",
            "negate `a + 1 < b`: new 1 far12",
        ], mutants.Select((m, number) => $"{m.Change}: {With(number)}"));

        object? With(int mutant)
        {
            MutantSwitch.Active = mutant;
            return take.Invoke(null, [1, 2]);
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void A_mutant_in_a_helper_has_the_rule_of_the_caller() =>
        Assert.Equal("TOY-1", new RuleFinder(Toy).Of(All.Single(m => m.Kind == ChangeKind.ShiftedComparison)).Single());

    [Fact, Trait("Tier", "Full")]
    public void A_sample_depends_only_on_the_seed_and_covers_all_kinds_and_files()
    {
        Assert.Equal(Draw(All, 1), Draw(Enumerable.Reverse(All), 1));
        Assert.NotEqual(Draw(All, 1), Draw(All, 2));
        Assert.Equal(Enum.GetValues<ChangeKind>(), Draw(All, 1).Take(6).Select(m => m.Kind).Order());
        Assert.Contains(Draw(All, 1).Take(7), m => m.File == "Small.cs");

        static IEnumerable<Mutant> Draw(IEnumerable<Mutant> all, ulong seed) => Sample.Draw(all, seed, _ => true);
    }
}
