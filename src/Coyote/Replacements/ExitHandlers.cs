using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>A handler that a run has added may wait for a task that has ended with that run. So the process waits for
/// such handlers only for a while, and ignores their exceptions.</summary>
[Replaces(typeof(AppDomain))]
internal static class ExitHandlers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    static ExitHandlers() => AppDomain.CurrentDomain.ProcessExit += (sender, arguments) =>
    {
        var calls = (OfRuns?.GetInvocationList() ?? []).Cast<EventHandler>().Select(handler => Task.Factory.StartNew(
            () => handler(sender, arguments), default, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        Task.WaitAny([Task.WhenAll(calls)], Patience);
    };

    private static event EventHandler? OfRuns;

    public static void add_ProcessExit(this AppDomain self, EventHandler? handler)
    {
        if (Run.Current is null) self.ProcessExit += handler;
        else OfRuns += handler;
    }

    public static void remove_ProcessExit(this AppDomain self, EventHandler? handler)
    {
        self.ProcessExit -= handler;
        OfRuns -= handler;
    }
}
