using System.Runtime.CompilerServices;

namespace Reference.Coyote.Replacements;

/// <summary>Code that is generated at run time isn't rewritten, so it would take real locks. Libraries such as
/// Microsoft's dependency injection do without it if .NET says that it isn't compiled.</summary>
[Replaces(typeof(RuntimeFeature))]
internal static class Features
{
    public static bool get_IsDynamicCodeCompiled() => RuntimeFeature.IsDynamicCodeCompiled && !Control.IsOn;
}
