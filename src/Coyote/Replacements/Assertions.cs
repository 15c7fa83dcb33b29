using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>Lets a test framework, which is never rewritten, check code that returns a task.</summary>
internal static class Assertions
{
    /// <summary>Returns a delegate of the same type that waits for the task, so that its caller needn't.</summary>
    public static Delegate? Blocking(Delegate? code)
    {
        if (code is null || !Control.IsOn) return code;
        var invoke = code.GetType().GetMethod(nameof(Action.Invoke))!;
        var waiter = Activator.CreateInstance(
            typeof(Waiter<>).MakeGenericType(invoke.ReturnType), invoke.CreateDelegate<Func<Task>>(code))!;
        return Delegate.CreateDelegate(code.GetType(), waiter, nameof(Waiter<>.Invoke));
    }

    private sealed class Waiter<TTask>(Func<Task?> code) where TTask : Task
    {
        public TTask? Invoke()
        {
            var task = code();
            Notes.Wants(task);
            Internals.PauseUntil(() => task?.IsCompleted != false);
            return (TTask?)task;
        }
    }
}
