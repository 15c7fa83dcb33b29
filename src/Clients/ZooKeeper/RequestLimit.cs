using Reference.Hosting;

namespace Reference.Clients.ZooKeeper;

/// <summary>Finds out which requests are too large for the ensemble. A server doesn't announce its
/// <c>jute.maxbuffer</c>, and responds to a larger request only by closing the connection. So without this class, a
/// caller that retries after a lost connection would retry for ever.</summary>
/// <remarks>A lost connection is only a hint, so a limit lapses after a while. It applies to requests that haven't been
/// sent, and so a wrong guess never hides a write that took effect. The caller must hold the client's lock.</remarks>
internal sealed class RequestLimit
{
    /// <summary>The default of <c>jute.maxbuffer</c>, and a size that every server accepts, in bytes.</summary>
    private const int UsualLimit = 0xfffff, AlwaysAccepted = 1024;

    private const int LossesBelowUsualLimit = 3, LapseMs = 60_000;

    /// <summary>The size of the largest unanswered request on the last lost connection, and how many connections in a
    /// row were lost with this very size. Requests of other sizes aren't retries, so they prove less.</summary>
    private (int Bytes, int Times) _lost;
    private (int Bytes, long UntilMs) _refused;

    /// <summary>Returns whether a request is known to be too large.</summary>
    public bool Refuses(Call call, IClock clock) =>
        _refused.Bytes > 0 && clock.NowMs < _refused.UntilMs && call.Size >= _refused.Bytes;

    /// <summary>Notes a response, which proves that requests of this size aren't too large.</summary>
    public void OnAnswered(Call call)
    {
        if (_lost.Times > 0 && call.Size >= _lost.Bytes) _lost = default;
    }

    /// <summary>Notes the requests that were unanswered when a server closed the connection. Returns the size from
    /// which requests are refused as a result, or null if nothing follows from this loss.</summary>
    public int? OnLost(IEnumerable<Call> unanswered, long nowMs)
    {
        var largest = unanswered.Select(call => call.Size).DefaultIfEmpty().Max();
        if (largest <= AlwaysAccepted) return null;
        _lost = (largest, largest == _lost.Bytes ? _lost.Times + 1 : 1);
        if (largest <= UsualLimit && _lost.Times < LossesBelowUsualLimit) return null;
        (_refused, _lost) = ((largest, nowMs + LapseMs), default);
        return largest;
    }
}
