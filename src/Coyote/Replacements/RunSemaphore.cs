using System.Runtime.CompilerServices;
using Microsoft.Coyote.Runtime;
using Reference.Coyote.Runs;
using CoyoteSemaphore = Microsoft.Coyote.Rewriting.Types.Threading.SemaphoreSlim;

namespace Reference.Coyote.Replacements;

/// <summary>Coyote's model of a <see cref="SemaphoreSlim"/> serves only one run, so each other run gets its own. Slots
/// beyond the initial count are signals, and outlast the run. Slots that it still holds at its end are free again.
/// </summary>
internal static class RunSemaphore
{
    private static readonly ConditionalWeakTable<SemaphoreSlim, Origin> Origins = [];
    private static readonly ConditionalWeakTable<Run, ConditionalWeakTable<SemaphoreSlim, SemaphoreSlim>> Models = [];

    /// <param name="Runtime">The runtime in which the semaphore is its own model.</param>
    private sealed record Origin(int Count, ICoyoteRuntime? Runtime);

    public static SemaphoreSlim Create(int count, int most)
    {
        var made = CoyoteSemaphore.Create(count, most);
        Origins.Add(made, new(count, RuntimeProvider.Current));
        if (Run.Current is { } run) KeepSignals(run, made, made, count);
        return made;
    }

    /// <summary>Returns what to pass to Coyote, or null if the caller must use the real semaphore.</summary>
    public static SemaphoreSlim? Of(SemaphoreSlim real)
    {
        var origin = Origins.GetValue(real, static real => new(real.CurrentCount, null));
        if (origin.Runtime == RuntimeProvider.Current) return real;
        if (Control.FullRun is not { } run)
            return real.GetType().DeclaringType == typeof(CoyoteSemaphore) && origin.Runtime is not null ? null : real;
        return Models.GetOrCreateValue(run).GetValue(real, _ =>
        {
            var model = CoyoteSemaphore.Create(Math.Max(origin.Count, real.CurrentCount), MostOf(real));
            KeepSignals(run, real, model, origin.Count);
            return model;
        });
    }

    private static void KeepSignals(Run run, SemaphoreSlim real, SemaphoreSlim model, int initial)
    {
        var atStart = model.CurrentCount;
        run.Ended += () =>
        {
            var added = Math.Max(initial, CoyoteSemaphore.get_CurrentCount(model)) - atStart;
            try
            {
                if (added > 0) real.Release(added);
                while (added < 0 && real.Wait(0)) added++;
            }
            catch (Exception error) when (error is ObjectDisposedException or SemaphoreFullException)
            {
                // Nobody needs the signals, or a test that runs in parallel has sent them too.
            }
        };
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_maxCount")]
    private static extern ref int MostOf(SemaphoreSlim semaphore);
}
