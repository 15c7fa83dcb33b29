using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>Makes each continuation an operation. Coyote's scheduler does that too, but throws if the run ends before
/// the caller's next turn. .NET then completes the continuation a second time, which ends the process.</summary>
internal sealed class ContinuationScheduler : TaskScheduler
{
    private readonly ICoyoteRuntime _runtime = RuntimeProvider.Current;

    protected override void QueueTask(Task task)
    {
        try
        {
            using (ExecutionContext.SuppressFlow()) Internals.Schedule(_runtime, () => TryExecuteTask(task));
        }
        catch (ThreadInterruptedException)
        {
            // The run is over.
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        !Control.ForbidsInlining && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks() => [];
}
