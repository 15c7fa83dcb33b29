using Microsoft.Coyote.Runtime;
using CoyoteSemaphore = Microsoft.Coyote.Rewriting.Types.Threading.SemaphoreSlim;
using CoyoteTask = Microsoft.Coyote.Rewriting.Types.Threading.Tasks.Task;

namespace Reference.Coyote.Replacements;

/// <summary>Coyote's semaphore ignores the token, so it reports a cancelled wait as a deadlock.</summary>
[Replaces(typeof(SemaphoreSlim))]
internal static class Semaphores
{
    public static void Wait(this SemaphoreSlim self, CancellationToken cancellation)
    {
        if (!Control.IsOn || !cancellation.CanBeCanceled)
        {
            CoyoteSemaphore.Wait(self, cancellation);
            return;
        }
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            if (CoyoteSemaphore.Wait(self, 0)) return;
            Operation.PauseUntil(MayEnd);

            // Coyote ends every pause when the run is over.
            if (!MayEnd()) throw new ThreadInterruptedException();
        }

        bool MayEnd() => cancellation.IsCancellationRequested || CoyoteSemaphore.get_CurrentCount(self) > 0;
    }

    public static Task WaitAsync(this SemaphoreSlim self, CancellationToken cancellation)
    {
        if (!Control.IsOn || !cancellation.CanBeCanceled) return CoyoteSemaphore.WaitAsync(self, cancellation);
        if (cancellation.IsCancellationRequested) return Task.FromCanceled(cancellation);
        return CoyoteSemaphore.Wait(self, 0)
            ? Task.CompletedTask
            : CoyoteTask.Run(() => Wait(self, cancellation), cancellation);
    }
}
