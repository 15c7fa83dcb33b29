using Microsoft.Extensions.Logging;

namespace Reference.Hosting;

/// <summary>Accepts connections on a port. If accepting a connection fails, the port stays open for other
/// connections.</summary>
/// <remarks>At most once a minute, the log says why connections aren't accepted.</remarks>
/// <param name="listener">The port.</param>
/// <param name="clock">The clock that measures the time between two attempts.</param>
/// <param name="log">The log, which says what is wrong and what to do.</param>
public sealed class Acceptor(IListener listener, IClock clock, ILogger log)
{
    private const long RetryMs = 100, BetweenReportsMs = 60_000;

    private long? _reportedMs;
    private int _unreported;

    /// <summary>Waits for the next connection and returns it. Returns null if the port was closed.</summary>
    [Rule("LIMIT-ACCEPT-1")]
    public async Task<IConnection?> AcceptAsync()
    {
        while (true)
        {
            try
            {
                return await listener.AcceptAsync(default).ConfigureAwait(false);
            }
            catch (AcceptException e)
            {
                Report(e);
                if (!e.IsRefusal) await clock.Delay(RetryMs, default).ConfigureAwait(false);
            }
        }
    }

    private void Report(AcceptException e)
    {
        _unreported++;
        if (_reportedMs is { } before && clock.NowMs - before < BetweenReportsMs) return;
        log.LogWarning("{Port}: {Reason} ({Times} times)", listener.Local, e.Message, _unreported);
        (_reportedMs, _unreported) = (clock.NowMs, 0);
    }
}

/// <summary>Reports that the server couldn't accept a connection. The port is still open.</summary>
/// <param name="reason">A description of the problem, with advice for the operator.</param>
/// <param name="isRefusal">Whether the server refused this client. Otherwise the client still waits, and the server
/// should pause before it tries again.</param>
public sealed class AcceptException(string reason, bool isRefusal) : IOException(reason)
{
    /// <summary>True if the server has turned the client away. False if the client is still waiting, in which case the
    /// server should try to accept it again after a short pause.</summary>
    public bool IsRefusal => isRefusal;
}
