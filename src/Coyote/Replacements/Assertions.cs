using System.Runtime.CompilerServices;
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

    /// <summary>Returns a sequence that waits for each item, so that its caller needn't.</summary>
    public static IAsyncEnumerable<T>? BlockingSequence<T>(IAsyncEnumerable<T>? items) =>
        items is null || Run.Current is not { IsFirstEdition: false } ? items : WaitForEach(items);

    private static async IAsyncEnumerable<T> WaitForEach<T>(
        IAsyncEnumerable<T> items, [EnumeratorCancellation] CancellationToken token = default)
    {
        var source = items.GetAsyncEnumerator(token);
        try
        {
            while (await Ended(source.MoveNextAsync(), it => it.IsCompleted)) yield return source.Current;
        }
        finally
        {
            await Ended(source.DisposeAsync(), it => it.IsCompleted);
        }

        static TTask Ended<TTask>(TTask task, Func<TTask, bool> hasEnded) where TTask : struct
        {
            Control.CheckValueTask(task, "System.Collections.Generic.IAsyncEnumerator");
            if (Control.IsOn) Internals.PauseUntil(() => hasEnded(task));
            return task;
        }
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
