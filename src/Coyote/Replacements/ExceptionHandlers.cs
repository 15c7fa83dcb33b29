using System.Runtime.ExceptionServices;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

[Replaces(typeof(ExceptionHandling))]
internal static class ExceptionHandlers
{
    public static void SetUnhandledExceptionHandler(Func<Exception, bool> handler) => EscapedExceptions.Add(handler);
}
