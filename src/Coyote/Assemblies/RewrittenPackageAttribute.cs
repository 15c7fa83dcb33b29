using System.Diagnostics;
using System.Reflection;
using Microsoft.Coyote.Rewriting;

namespace Reference.Coyote.Assemblies;

/// <summary>Marks a rewritten assembly that comes from a package or a shared framework.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class RewrittenPackageAttribute : Attribute
{
    public static bool IsOnAny => AppDomain.CurrentDomain.GetAssemblies().Any(IsOn);

    public static bool IsOnCaller => RewrittenIn(new()).Take(1).Any(IsOn);

    public static bool IsMissingIn(StackTrace stack) => !RewrittenIn(stack).All(IsOn);

    private static IEnumerable<Assembly> RewrittenIn(StackTrace stack) => stack.GetFrames()
        .Select(frame => frame.GetMethod()?.Module.Assembly).OfType<Assembly>()
        .Where(RewritingEngine.IsAssemblyRewritten);

    private static bool IsOn(Assembly assembly) => assembly.IsDefined(typeof(RewrittenPackageAttribute));
}
