namespace Reference.Broker.Partitions;

/// <summary>Chooses the thread on which a connection sends a response that the event loop has made.</summary>
/// <remarks>Waking a thread costs more than sending a small response. So a connection's thread that has run the idle
/// loop sends a few of them itself, after it has left the loop. All others go to the thread pool, where they use more
/// cores and delay nobody's next request.</remarks>
internal static class Answers
{
    private const int MaxCount = 4, MaxBytes = 16 * 1024;

    [ThreadStatic]
    private static Work? _posted;

    [ThreadStatic]
    private static List<Action>? _kept;

    /// <summary>Posts a request. The caller must hold no lock, and must not be inside an event loop.</summary>
    public static void PostAndSend(HostedPartitions host, Work request)
    {
        _posted = request;
        host.Post(request);
        var kept = _kept;
        (_posted, _kept) = (null, null);
        if (kept is not null) foreach (var complete in kept) complete();
    }

    /// <param name="complete">Completes the request's task, and so runs the code that awaits it.</param>
    /// <param name="bytes">The size of the records in the response.</param>
    public static void Give(Work request, Action complete, int bytes)
    {
        if (request == _posted) complete();     // Nobody awaits it yet.
        else if (_posted is not null && bytes <= MaxBytes && (_kept ??= []).Count < MaxCount) _kept.Add(complete);
        else _ = OnPoolAsync(complete);
    }

    private static async Task OnPoolAsync(Action complete)
    {
        await Task.Yield();
        complete();
    }
}
