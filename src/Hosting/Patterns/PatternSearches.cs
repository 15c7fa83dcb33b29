using System.Diagnostics.CodeAnalysis;

namespace Reference.Hosting.Patterns;

/// <summary>Matches clients' regexes on at most two threads. Each search first runs with a small budget. If it exceeds
/// that, it queues for the second thread, so slow searches don't block fast ones.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores have no handles to free.")]
internal sealed class PatternSearches(IClock clock)
{
    /// <summary>The fraction of the time and memory limits that the first attempt gets.</summary>
    private const double ShortShare = 0.01;

    private readonly SemaphoreSlim _shortTurn = new(1), _longTurn = new(1);

    /// <summary>Returns the names that match.</summary>
    /// <exception cref="FormatException">The pattern is malformed or too costly.</exception>
    public async Task<List<string>> FilterAsync(string text, IEnumerable<string> names)
    {
        ClientPattern? pattern = null;
        try
        {
            return await InTurn(_shortTurn, () => Filter(pattern = new(text), ShortShare)).ConfigureAwait(false);
        }
        catch (FormatException) when (pattern is not null)
        {
            return await InTurn(_longTurn, () => Filter(pattern, 1)).ConfigureAwait(false);
        }

        List<string> Filter(ClientPattern built, double share) => built.Filter(names, name => name, clock, share);
    }

    private static async Task<T> InTurn<T>(SemaphoreSlim turn, Func<T> search)
    {
        // The caller may be on a network thread, so always continue on the thread pool.
        await turn.WaitAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return search();
        }
        finally
        {
            turn.Release();
        }
    }
}
