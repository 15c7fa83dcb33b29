using System.ComponentModel;

namespace Reference.Coyote.Replacements;

/// <summary>A worker returns no task, so nothing else tells the run that its work item belongs to the test.</summary>
[Replaces(typeof(BackgroundWorker))]
internal static class BackgroundWorkers
{
    public static void RunWorkerAsync(this BackgroundWorker self) => RunWorkerAsync(self, null);

    public static void RunWorkerAsync(this BackgroundWorker self, object? argument)
    {
        Control.FullRun?.ForeignCalls!.ControlAllWork();
        self.RunWorkerAsync(argument);
    }
}
