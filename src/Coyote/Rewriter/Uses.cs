using Mono.Cecil;
using Reference.Coyote.Assemblies;

namespace Reference.Coyote.Rewriter;

/// <summary>The references between assemblies, by file name.</summary>
internal static class Uses
{
    public static List<string> Of(string path)
    {
        if (!Packages.IsAssembly(path)) return [];
        using var module = ModuleDefinition.ReadModule(path);
        return [.. module.AssemblyReferences.Select(reference => $"{reference.Name}.dll")];
    }

    /// <summary>Lists the roots and all that they use, each after those that it uses.</summary>
    /// <param name="pathOf">Returns null for an assembly that is to be left out.</param>
    public static List<string> InOrder(IEnumerable<string> roots, Func<string, string?> pathOf)
    {
        List<string> order = [];
        HashSet<string> seen = [];
        foreach (var root in roots) Visit(root);
        return order;

        void Visit(string name)
        {
            if (!seen.Add(name) || pathOf(name) is not { } path) return;

            // What a library of mocks or assertions uses isn't under test either.
            foreach (var used in Of(path).Where(used => !Tools.MocksOrAsserts(name) || Tools.IsHelper(used)))
                Visit(used);
            order.Add(name);
        }
    }
}
