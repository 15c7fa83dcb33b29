using Microsoft.Coyote.Runtime;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Runs;

/// <summary>Hides the caller's run from it for a while. The tasks, threads and timers that it starts meanwhile are real
/// ones, so they outlive the run.</summary>
internal static class Outside
{
    [ThreadStatic] private static Action? _return;

    public static void Enter()
    {
        var (runtime, operation, context) =
            (RuntimeProvider.Current, OperationOfThread, SynchronizationContext.Current);
        Call("CleanCurrentExecutionContext", [], null);
        _return = () => Call("SetCurrentExecutionContext", [operation], context);

        void Call(string method, object?[] arguments, SynchronizationContext? next)
        {
            runtime.GetType().GetMethod(method, Any)!.Invoke(runtime, arguments);
            SynchronizationContext.SetSynchronizationContext(next);
            Run.ForgetThread();
        }
    }

    /// <summary>Does nothing unless the caller has entered.</summary>
    public static void Exit() => Interlocked.Exchange(ref _return, null)?.Invoke();
}
