using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>Makes each worker of one parallel loop an operation. The loop runs its first worker inline, and would then
/// really block on the others, so the first returns only after them.</summary>
internal sealed class LoopScheduler : TaskScheduler
{
    /// <summary>Like the thread pool, the loop gets further workers while all are blocked.</summary>
    private const int GrowthMs = 10;

    private readonly List<Task> _workers = [];

    protected override void QueueTask(Task task) => UntilRunEnds(() =>
    {
        _workers.Add(task);
        Internals.Schedule(RuntimeProvider.Current, () =>
        {
            if (_workers.Count > Loops.MostTasks) Deadline.Await(() => _workers.Exists(it => it.IsCompleted), GrowthMs);
            Work(task);
        });
    });

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued)
    {
        if (!taskWasPreviouslyQueued) _workers.Add(task);
        var hasRun = Work(task);
        Notes.Wants("a parallel loop");
        UntilRunEnds(() => Internals.PauseUntil(() => _workers.TrueForAll(worker => worker.IsCompleted)));
        return hasRun;
    }

    protected override IEnumerable<Task> GetScheduledTasks() => [];

    private bool Work(Task task)
    {
        // A worker would otherwise move to a new task after some real time.
        DotNetInternals.TimeoutOfLoopWorker(task.AsyncState!) = int.MaxValue / 2;
        Control.HideScheduler(task);
        return TryExecuteTask(task);
    }

    private static void UntilRunEnds(Action action)
    {
        try
        {
            action();
        }
        catch (ThreadInterruptedException)
        {
            // .NET would complete the task a second time.
        }
    }
}
