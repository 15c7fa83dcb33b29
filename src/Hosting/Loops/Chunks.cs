namespace Reference.Hosting;

internal static class Chunks
{
    private const int Size = 400;

    /// <summary>Sends a request per item, in concurrent chunks. A chunk shares a round trip and a flush, and other
    /// clients are served between chunks.</summary>
    public static async Task<TResult[]> InChunksAsync<T, TResult>(this IEnumerable<T> items, Func<T, Task<TResult>> ask)
    {
        List<TResult> results = [];
        foreach (var some in items.Chunk(Size))
            results.AddRange(await Task.WhenAll([.. some.Select(ask)]).ConfigureAwait(false));
        return [.. results];
    }
}
