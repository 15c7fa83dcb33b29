using System.Diagnostics.CodeAnalysis;

namespace Reference.Hosting.Patterns;

/// <summary>Runs the searches of many clients on at most two threads. Each gets a short try on the first. Those that
/// need more take turns on the second, so a cheap search never waits for the end of a costly one.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores have no handles to free.")]
internal sealed class PatternSearches(IClock clock)
{
    /// <summary>The short try's share of the limits on time and memory.</summary>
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
        // The caller may be on a thread that serves sockets, so this always goes on in the pool.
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
