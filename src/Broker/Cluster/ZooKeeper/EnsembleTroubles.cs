using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>Tells the operator, in the log and on the page <c>/health</c>, of requests that the ensemble
/// denies.</summary>
/// <remarks>The broker repeats what it can't do without, so a lasting trouble is reported again and again. One that
/// isn't reported for a while counts as over.</remarks>
internal sealed class EnsembleTroubles(IClock clock, ILogger log)
{
    /// <summary>The pause before a denied request is repeated.</summary>
    public const int RetryMs = 2000;

    private const int OverAfterMs = 3 * RetryMs, BetweenLinesMs = 60_000, MaxLines = 100;

    private readonly object _gate = new();
    private readonly Dictionary<string, long> _loggedMs = [];
    private (string Text, long AtMs)? _latest;

    /// <summary>The latest trouble, or null if it is over.</summary>
    public string? Current
    {
        get
        {
            lock (_gate) return _latest is var (text, atMs) && clock.NowMs - atMs < OverAfterMs ? text : null;
        }
    }

    /// <summary>Returns whether a request failed only because its connection or session has ended.</summary>
    public static bool IsConnectionLost(ZooKeeperException e) =>
        e.Error is ZooKeeperError.ConnectionLoss or ZooKeeperError.SessionExpired or ZooKeeperError.SessionMoved
            or ZooKeeperError.AuthFailed or ZooKeeperError.AuthRequired;

    /// <summary>Returns whether a request failed for a reason that only an operator can remove.</summary>
    public static bool IsDenial(Exception e) =>
        e is InvalidDataException || (e is ZooKeeperException failure && !IsConnectionLost(failure));

    /// <summary>Returns the reason for a denial, with advice.</summary>
    public static string Explain(Exception e) => (e as ZooKeeperException)?.Error switch
    {
        null => $"{e.Message.TrimEnd('.')}. Correct the znode's data",
        ZooKeeperError.NoAuth => $"{e.Message}. Give all brokers the same login to the ensemble, and allow it "
            + "everything on this znode and its parent. For brokers without one, use zkCli's "
            + "setAcl PATH world:anyone:cdrwa",
        ZooKeeperError.InvalidAcl => $"{e.Message}. zookeeper.set.acl needs an ensemble that knows who this broker is: "
            + "give it an authProvider for SASL, or let it ask for certificates with ssl.clientAuth",
        ZooKeeperError.QuotaExceeded => $"{e.Message}. Raise the ensemble's quota for this path",
        ZooKeeperError.NoNode => $"{e.Message}. Restore this znode and its parents, or restart the broker",
        ZooKeeperError.TooLarge => $"{e.Message}. Brokers write at most {EnsembleWrites.MaxBytes} bytes at once, the "
            + "default of jute.maxbuffer. Store less, or raise the ensemble's jute.maxbuffer if it is lower",
        _ => $"{e.Message}. Look for the reason in the log of the ensemble",
    };

    /// <summary>Reports a denial.</summary>
    /// <param name="task">What the broker wanted to do, such as "reserve producer ids".</param>
    /// <param name="e">The error.</param>
    public void Report(string task, Exception e)
    {
        var text = $"this broker can't {task}: {Explain(e)}";
        lock (_gate) _latest = (text, clock.NowMs);
        Log(text);
    }

    /// <summary>Logs an error that doesn't keep the broker from working. The same text appears at most once a
    /// minute.</summary>
    public void Log(string text)
    {
        lock (_gate)
        {
            var now = clock.NowMs;
            foreach (var (line, atMs) in _loggedMs) if (now - atMs >= BetweenLinesMs) _loggedMs.Remove(line);
            if (_loggedMs.Count >= MaxLines || !_loggedMs.TryAdd(text, now)) return;
        }
        log.LogError("{Trouble}", text);
    }
}
