using System.Diagnostics;
using System.Reflection;
using Microsoft.Coyote.Rewriting;

namespace Reference.Coyote.Assemblies;

internal static class Callers
{
    /// <summary>Names the test that has called this library, which is the last of the nearest rewritten methods on the
    /// stack. The others may be inlined.</summary>
    public static string Test() => new StackTrace().GetFrames().Select(frame => frame.GetMethod())
        .SkipWhile(method => !IsRewritten(method)).TakeWhile(IsRewritten)
        .Select(method => $"{method!.DeclaringType}.{method.Name}").LastOrDefault("");

    private static bool IsRewritten(MethodBase? method) =>
        method?.DeclaringType is { } type && RewritingEngine.IsAssemblyRewritten(type.Assembly);
}
