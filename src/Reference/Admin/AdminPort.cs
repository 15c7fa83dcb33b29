using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Reference.Hosting.Monitoring;
using UserError = Reference.Hosting.UserError;

namespace Reference.Admin;

/// <summary>Serves the HTTP pages with which operators monitor a server. No request to these pages changes the
/// server.</summary>
public sealed class AdminPort : HttpPort
{
    private const string Index = """
        /health   200 while this process works, and otherwise 503 with the reason
        /live     200 while this process responds, even if it has a trouble that no restart would end
        /ready    200 while this server can serve clients, and otherwise 503 with the reason
        /metrics  the metrics in the format of Prometheus
        /state    the state of the protocols as JSON
        """;

    private readonly Func<IMonitored> _server;
    private readonly ILogger _log;
    private readonly SemaphoreSlim _largePages = new(2);

    private AdminPort(IPEndPoint address, Func<IMonitored> server, ILogger log, HttpsLayer? https)
        : base(address, https) => (_server, _log) = (server, log);

    /// <summary>Opens the admin port. If the address is null, this method opens no port and returns null.</summary>
    /// <exception cref="UserError">The process can't listen at this address.</exception>
    public static Task<AdminPort?> OpenAsync(IPEndPoint? address, Func<IMonitored> server, ILogger log) =>
        OpenAsync(address, server, log, https: null);

    /// <inheritdoc cref="OpenAsync(IPEndPoint?, Func{IMonitored}, ILogger)"/>
    internal static async Task<AdminPort?> OpenAsync(
        IPEndPoint? address, Func<IMonitored> server, ILogger log, HttpsLayer? https)
    {
        if (address is null) return null;
        var port = new AdminPort(address, server, log, https);
        try
        {
            await port.ListenAsync();
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            throw new UserError(e.InnerException is AddressInUseException
                ? $"the admin port {address} is in use by another process: stop that process, or choose another "
                    + "admin.serverPort"
                : $"the admin port {address} can't be opened ({e.Message}): correct admin.serverAddress or "
                    + "admin.serverPort");
        }
        log.LogInformation("the admin port serves /health, /ready, /metrics and /state at {Url}", port.Url);
        return port;
    }

    /// <inheritdoc/>
    public override async Task ProcessRequestAsync(HttpContext context)
    {
        try
        {
            await Respond(context, _server());
        }
        catch (TimeoutException)
        {
            await SendText(context, 503, $"this server hasn't responded for {RequestTimeout.TotalSeconds} s");
        }
        catch (OperationCanceledException)
        {
            if (!context.Response.HasStarted) await SendText(context, 503, "this server is stopping");
        }
    }

    /// <inheritdoc/>
    public override void DisposeContext(HttpContext context, Exception? exception)
    {
        if (exception is not null) _log.LogError(exception, "the page {Path} has failed", context.Request.Path);
    }

    private Task Respond(HttpContext context, IMonitored server) => context.Request.Path.Value switch
    {
        _ when context.Request.Method is not ("GET" or "HEAD") => RefuseMethod(context),
        _ when HasForeignHost(context) => RefuseHost(context),
        "/health" => Health(context, server),
        "/live" => Live(context, server),
        "/ready" => server.WhyNotReady is { } why ? SendText(context, 503, why) : SendText(context, 200, "ready"),
        "/metrics" => SendLargePage(context, server.MetricsAsync, PrometheusPage.WriteAsync),
        "/state" => SendLargePage(context, server.StateAsync, WriteJson),
        "/" => SendText(context, 200, Index),
        _ => SendText(context, 404, $"this page doesn't exist, but these do:\n{Index}"),
    };

    private static Task RefuseMethod(HttpContext context)
    {
        context.Response.Headers.Allow = "GET, HEAD";
        return SendText(context, 405, "the admin port never changes anything: use GET");
    }

    private static async Task Live(HttpContext context, IMonitored server)
    {
        await server.PingAsync().WaitAsync(RequestTimeout);
        await SendText(context, 200, "ok");
    }

    private static async Task Health(HttpContext context, IMonitored server)
    {
        // An event loop that waits for a disk doesn't respond, but the reason may be known by then.
        var ping = server.WhyNotHealthy is null ? server.PingAsync().WaitAsync(RequestTimeout) : Task.CompletedTask;
        await ping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (server.WhyNotHealthy is { } why)
        {
            await SendText(context, 503, why);
            return;
        }
        await ping;
        await SendText(context, 200, "ok");
    }

    /// <summary>Sends an HTTP response that can be many megabytes long. To limit memory use, the server handles at most
    /// two large responses at a time.</summary>
    private async Task SendLargePage<T>(HttpContext context, Func<Task<T>> read, Func<HttpContext, T, Task> write)
    {
        if (!await _largePages.WaitAsync(RequestTimeout, context.RequestAborted)) throw new TimeoutException();
        try
        {
            // A client that doesn't read its page must not keep other clients waiting.
            using var timeout = new CancellationTokenSource(2 * RequestTimeout);
            await using var abort = timeout.Token.Register(context.Abort);
            await write(context, await read().WaitAsync(RequestTimeout));
        }
        finally
        {
            _largePages.Release();
        }
    }

    private static async Task WriteJson(HttpContext context, JsonObject json)
    {
        context.Response.ContentType = "application/json";
        await using var writer = new Utf8JsonWriter(context.Response.Body, new() { Indented = true });
        json.WriteTo(writer);
    }
}
