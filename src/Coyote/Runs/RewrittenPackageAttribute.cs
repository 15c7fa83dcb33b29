using System.Diagnostics;
using System.Reflection;
using Microsoft.Coyote.Rewriting;

namespace Reference.Coyote.Runs;

/// <summary>Marks a rewritten assembly that comes from a package or a shared framework.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class RewrittenPackageAttribute : Attribute
{
    public static bool IsOnAny => AppDomain.CurrentDomain.GetAssemblies().Any(IsOn);

    public static bool IsOnCaller => new StackTrace().GetFrames().Select(frame => frame.GetMethod()?.Module.Assembly)
        .OfType<Assembly>().FirstOrDefault(RewritingEngine.IsAssemblyRewritten) is { } caller && IsOn(caller);

    private static bool IsOn(Assembly assembly) => assembly.IsDefined(typeof(RewrittenPackageAttribute));
}
