using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Reference.Coyote.Assemblies;

/// <summary>Decides which assemblies from packages and shared frameworks are rewritten if a test uses them.</summary>
internal sealed partial class Packages
{
    private readonly Manifest _manifest;
    private readonly HashSet<string> _named, _waitedIn;
    private readonly HashSet<string> _kept = new(StringComparer.OrdinalIgnoreCase);

    public Packages(Manifest manifest, HashSet<string> named, IEnumerable<string> skipped)
    {
        (_manifest, _named) = (manifest, named);
        _waitedIn = [.. named.Where(IsAssembly).SelectMany(WaitedInBy).Where(Tools.MocksOrAsserts)];
        foreach (var name in skipped) Keep(name);
    }

    /// <summary>Returns the file to rewrite, or null if the assembly stays as it is or comes from a project.</summary>
    public string? OriginalOf(string name)
    {
        var isLeftOut = _kept.Contains(name) || Tools.IsHarness(name)
            || (Tools.IsHelper(name) && !_waitedIn.Contains(name));
        if (isLeftOut && !_named.Contains(name)) return null;
        if (Frameworks.IsBasic(name) || _manifest.Projects.Contains(name)) return null;
        if (_manifest.Packages.Contains(name))
            return _named.Contains(name) || (File.Exists(name) && !_manifest.PerPlatform.Contains(name)) ? name : null;
        var servesTest = Frameworks.IsWeb(name) && _manifest.Packages.Contains("Microsoft.AspNetCore.TestHost.dll");
        return _named.Contains(name) || Frameworks.IsLibrary(name) || servesTest ? Frameworks.PathOf(name) : null;
    }

    public static bool IsAssembly(string path)
    {
        try
        {
            ModuleDefinition.ReadModule(path).Dispose();
            return true;
        }
        catch (Exception error) when (error is BadImageFormatException or FileNotFoundException or EndOfStreamException)
        {
            return false;
        }
    }

    /// <summary>Lists the assemblies from which this one gets a task, or to which it passes a duration.</summary>
    private static List<string> WaitedInBy(string name)
    {
        using var module = ModuleDefinition.ReadModule(name);
        return
        [
            .. from call in module.GetMemberReferences().OfType<MethodReference>()
               where call.ReturnType.Namespace == "System.Threading.Tasks"
                   || call.Parameters.Any(parameter => parameter.ParameterType.Name == nameof(TimeSpan))
               select $"{call.DeclaringType.Scope?.Name}.dll",
        ];
    }

    /// <summary>Excludes an assembly from rewriting, and also those whose members with awaiter types it uses. Coyote
    /// changes such signatures, so the excluded assembly would no longer find those members.</summary>
    private void Keep(string name)
    {
        if (!_kept.Add(name) || !IsAssembly(name)) return;
        using var module = ModuleDefinition.ReadModule(name);
        foreach (var member in module.GetMemberReferences().Where(member => Awaiter().IsMatch(member.FullName)))
            if (member.DeclaringType.Scope is AssemblyNameReference owner && !member.DeclaringType.IsArray)
                Keep($"{owner.Name}.dll");
    }

    [GeneratedRegex(@"System\.Runtime\.CompilerServices\.((Configured)?(Value)?Task|Yield)Await")]
    private static partial Regex Awaiter();
}
