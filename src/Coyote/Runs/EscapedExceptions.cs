using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Microsoft.Coyote.Rewriting;
using Microsoft.Coyote.Runtime;

namespace Reference.Coyote.Runs;

/// <summary>Keeps an exception of a run from ending the process. If one comes where .NET expects none, as in an
/// awaiter's <c>OnCompleted</c>, .NET throws it again on the thread pool. The interrupt that ends a run's threads can
/// come anywhere.</summary>
internal static class EscapedExceptions
{
    private static readonly ConditionalWeakTable<Exception, ICoyoteRuntime> Thrown = [];
    private static Func<Exception, bool>? _handlerOfTest;
    private static bool _isInstalled;

    public static void Install()
    {
        if (Interlocked.Exchange(ref _isInstalled, true)) return;
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
        {
            var runtime = RuntimeProvider.Current;
            if (Internals.SchedulerOf(runtime) is not null) Thrown.AddOrUpdate(thrown.Exception, runtime);
        };
        try
        {
            ExceptionHandling.SetUnhandledExceptionHandler(
                it => Catch(it) || _handlerOfTest?.Invoke(it) == true || CatchInFinalizer(it));
        }
        catch (InvalidOperationException)
        {
            // A process has only one handler, and code that isn't rewritten has set it.
        }
    }

    /// <summary>Adds the handler that rewritten code would have set.</summary>
    public static void Add(Func<Exception, bool> handler)
    {
        Install();

        // .NET then throws its own exception.
        if (handler is null || Interlocked.CompareExchange(ref _handlerOfTest, handler, null) is not null)
            ExceptionHandling.SetUnhandledExceptionHandler(handler!);
    }

    /// <summary>A run that is cut off leaves objects that are half made, or not disposed of.</summary>
    private static bool CatchInFinalizer(Exception error)
    {
        var methods = new StackTrace(error).GetFrames().Select(it => it.GetMethod()).OfType<MethodBase>().ToList();
        if (!methods.Exists(it => it.Name == "Finalize")
            || !methods.Exists(it => RewritingEngine.IsAssemblyRewritten(it.Module.Assembly))) return false;
        Console.Error.WriteLine($"Coyote ignores an exception in a finalizer. {error}");
        return true;
    }

    private static bool Catch(Exception error)
    {
        if (!Thrown.TryGetValue(error, out var runtime)) return error.InnerException is { } inner && Catch(inner);
        runtime.Assert(false, "Unhandled exception. {0}", error);
        return true;
    }
}
