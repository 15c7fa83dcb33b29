namespace Reference.Hosting;

/// <summary>Keeps at most one request in flight per key. Items submitted meanwhile are deduplicated and batched into
/// the next request, so retries add nothing to the receiver's queue.</summary>
/// <remarks>A caller never gets the result of a request that began before its call. Any thread can use this class.
/// </remarks>
[Rule("LIMIT-RETRY-1")]
internal sealed class Batcher<TKey, TItem, TResult>(Func<TKey, IReadOnlyCollection<TItem>, Task<TResult>> send)
    where TKey : notnull
{
    private readonly Dictionary<TKey, Batch> _latest = [];

    public Func<TKey, IReadOnlyCollection<TItem>, Task<TResult>> Request { get; } = send;

    /// <summary>Returns the result of the request that has carried these items.</summary>
    public Task<TResult> SendAsync(TKey key, params IEnumerable<TItem> items)
    {
        lock (_latest)
        {
            var batch = _latest.GetValueOrDefault(key);
            if (batch is not { IsSent: false })
            {
                var earlier = batch?.Result;
                _latest[key] = batch = new();
                batch.Result = SendAfterAsync(earlier, key, batch);
            }
            batch.Items.UnionWith(items);
            return batch.Result!;
        }
    }

    private async Task<TResult> SendAfterAsync(Task? earlier, TKey key, Batch batch)
    {
        await Task.Yield();
        if (earlier is not null) await Task.WhenAny([earlier]).ConfigureAwait(false);
        lock (_latest) batch.IsSent = true;
        try
        {
            return await Request(key, batch.Items).ConfigureAwait(false);
        }
        finally
        {
            lock (_latest) if (_latest[key] == batch) _latest.Remove(key);
        }
    }

    private sealed class Batch
    {
        public HashSet<TItem> Items { get; } = [];

        public bool IsSent { get; set; }

        public Task<TResult>? Result { get; set; }
    }
}
