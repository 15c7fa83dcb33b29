using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Reference.Hosting;

namespace Reference.Live;

/// <summary>Handles the HTTP requests of the web page that shows a running local cluster.</summary>
/// <remarks>This class queries the cluster's processes only when a browser sends a request, so it causes no load while
/// the web page is closed.</remarks>
/// <param name="ensemble">The ensemble servers, ordered by id.</param>
/// <param name="brokers">The brokers, ordered by id.</param>
/// <param name="mayKill">Whether a user who knows the secret token may kill and restart processes.</param>
public sealed class LiveCluster(IEnumerable<ILocalServer> ensemble, IEnumerable<ILocalServer> brokers, bool mayKill)
{
    private const int MinPollIntervalMs = 100;

    private readonly WatchedProcess[] _servers = [.. ensemble.Select(server => new WatchedProcess("server", server))];
    private readonly WatchedProcess[] _brokers = [.. brokers.Select(broker => new WatchedProcess("broker", broker))];
    private readonly string? _token = mayKill ? Convert.ToHexStringLower(SecureRandom.Bytes(16)) : null;
    private readonly ClusterHistory _history = new();
    private readonly SemaphoreSlim _historyGate = new(1);
    private readonly long _startMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    /// <summary>The URL fragment that makes the web page show the running cluster. If the page lets users kill
    /// processes, the fragment contains the secret token required to do so.</summary>
    public string Fragment => _token is null ? "#live" : $"#live?token={_token}";

    /// <summary>Whether the web page that shows the cluster has ever requested the cluster's state.</summary>
    public bool WasWatched { get; private set; }

    /// <summary>A shell command that writes some records to this cluster, which the page shows while it is
    /// empty.</summary>
    internal string? ProduceCommand { get; init; }

    /// <summary>Starts a process again, which the view then offers for those that have ended.</summary>
    internal Action<ILocalServer>? StartAgain { get; init; }

    /// <summary>The milliseconds since 1970. This time never goes back, even if the system's clock does.</summary>
    private long NowMs => _startMs + _clock.ElapsedMilliseconds;

    public Task RespondAsync(HttpContext context) => (context.Request.Method, context.Request.Path.Value) switch
    {
        _ when $"{context.Request.Headers["Sec-Fetch-Site"]}" is "cross-site" or "same-site" =>
            Send(context, 403, "other web sites may not use the live view"),
        ("GET", "/live/state") => State(context),
        ("GET", "/live/continue") => Continue(context),
        ("POST", "/live/kill") => Kill(context),
        ("POST", "/live/restart") => Restart(context),
        _ => Send(context, 404, "the live view has only GET state, GET continue, POST kill and POST restart"),
    };

    /// <summary>Keeps the cluster's history for a browser that still waits for the page.</summary>
    internal async Task WatchUntilAsync(Task end)
    {
        while (!await FromHistory(() => end.IsCompleted)) await Task.Delay(2 * MinPollIntervalMs);
    }

    private async Task State(HttpContext context)
    {
        var report = await FromHistory(() => _history.Report(Number(context, "at") ?? long.MaxValue,
            context.Request.Query["partition"], Number(context, "known") ?? 0));
        await Send(context, 200, (report with { ProduceCommand = ProduceCommand }).ToJson(), "application/json");
    }

    private async Task Continue(HttpContext context)
    {
        var entry = await FromHistory(() => _history.At(Number(context, "at") ?? long.MaxValue));
        var log = entry.Moment.Partitions.Append(entry.Moment.Ensemble)
            .FirstOrDefault(log => log.Name == context.Request.Query["log"]);
        if (log is null) await Send(context, 404, "this partition didn't exist at the chosen moment");
        else await Send(context, 200, SimulatorLink.To(log, entry.Traces));
    }

    private Task Kill(HttpContext context)
    {
        if (!IsToken($"{context.Request.Query["token"]}"))
            return Send(context, 403, "killing needs the token in the address that the command cluster has printed");
        var process = _servers.Concat(_brokers).FirstOrDefault(p => p.Name == context.Request.Query["process"]);
        if (process is not { Server.IsRunning: true }) return Send(context, 404, "this command runs no such process");
        process.Server.Kill();
        return Send(context, 200, $"{process.Name} was killed");
    }

    private Task Restart(HttpContext context)
    {
        if (StartAgain is null || !IsToken($"{context.Request.Query["token"]}"))
            return Send(context, 403, "restarting needs the token in the address that the command cluster has printed");
        var process = _servers.Concat(_brokers).FirstOrDefault(p => p.Name == context.Request.Query["process"]);
        if (process is null) return Send(context, 404, "this command runs no such process");
        lock (process)
        {
            if (process.Server.IsRunning) return Send(context, 409, $"{process.Name} is running");
            StartAgain(process.Server);
        }
        return Send(context, 200, $"{process.Name} was started");
    }

    private bool IsToken(string given) => _token is not null
        && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(_token));

    /// <summary>Adds the cluster's current state to the history, unless a state was added very recently. Then calls the
    /// given function while the history is locked.</summary>
    private async Task<T> FromHistory<T>(Func<T> read)
    {
        WasWatched = true;
        await _historyGate.WaitAsync();
        try
        {
            if (NowMs - _history.NewestMs >= MinPollIntervalMs)
            {
                var all = await Task.WhenAll(_servers.Concat(_brokers).Select(process => process.ReadAsync()));
                _history.Add(new(NowMs, all[.._servers.Length], all[_servers.Length..]));
            }
            return read();
        }
        finally
        {
            _historyGate.Release();
        }
    }

    private static long? Number(HttpContext context, string name) =>
        long.TryParse(context.Request.Query[name], out var number) ? number : null;

    private static Task Send(HttpContext context, int status, string text, string type = "text/plain")
    {
        (context.Response.StatusCode, context.Response.ContentType) = (status, $"{type}; charset=utf-8");
        context.Response.Headers.CacheControl = "no-store";
        return context.Response.WriteAsync(text);
    }
}
