using System.Reflection;
using System.Text.Json;
using Microsoft.Coyote;
using Microsoft.Coyote.Rewriting;

namespace Reference.Coyote.Rewriter;

/// <summary>The build step. It rewrites the named assemblies of the current folder in place, first with our pass and
/// then with Coyote's.</summary>
internal static class Program
{
    private const string OptionsFile = "rewritten.json";

    private static int Main(string[] names)
    {
        try
        {
            using var replacements = new ReplacementTable();
            foreach (var name in names.Distinct()) AssemblyPass.Rewrite(Path.GetFullPath(name), replacements);
            RewriteWithCoyote(names);
            return 0;
        }
        catch (Exception error)
        {
            Console.Error.WriteLine($"error COYOTE: can't rewrite {string.Join(", ", names)}: {error.Message}");
            Console.Error.WriteLine(error);
            return 1;
        }
    }

    /// <summary>Coyote's rewriter is internal to its library. Its only public entry is a tool for .NET 8, which a
    /// package can't depend on.</summary>
    private static void RewriteWithCoyote(string[] names)
    {
        const BindingFlags Static = BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.DoNotWrapExceptions;
        const BindingFlags Instance = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public;

        File.WriteAllText(OptionsFile, JsonSerializer.Serialize(new { AssembliesPath = ".", Assemblies = names }));
        var run = typeof(RewritingEngine).GetMethod("Run", Static)!;
        var types = run.GetParameters().Select(parameter => parameter.ParameterType).ToArray();
        var options = types[0].GetMethod("ParseFromJSON", Static, [typeof(string)])!
            .Invoke(null, Static, null, [Path.GetFullPath(OptionsFile)], null);
        var configuration = Configuration.Create().WithTelemetryEnabled(false);
        var log = Activator.CreateInstance(types[2], Instance, null, [configuration, true], null);
        var profiler = Activator.CreateInstance(types[3], nonPublic: true);
        run.Invoke(null, Static, null, [options, configuration, log, profiler], null);
    }
}
