using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Reference.Admin;

/// <summary>A small HTTP server that limits the number of connections, and reads no request bodies.</summary>
public abstract class HttpPort : IHttpApplication<HttpContext>, IDisposable
{
    protected static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly KestrelServer _kestrel;
    private readonly bool _isLocal, _usesTls;

    protected HttpPort(IPEndPoint address) : this(address, https: null)
    {
    }

    private protected HttpPort(IPEndPoint address, HttpsLayer? https)
    {
        (_isLocal, _usesTls) = (IPAddress.IsLoopback(address.Address), https is not null);
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxRequestBodySize = 0;
        options.Limits.RequestHeadersTimeout = RequestTimeout;
        options.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            if (https is not null) listen.Use(https.Before);
        });
        var sockets = new SocketTransportFactory(
            Options.Create(new SocketTransportOptions { MaxReadBufferSize = 64 * 1024 }), NullLoggerFactory.Instance);
        _kestrel = new(Options.Create(options), new AdminConnections(sockets), NullLoggerFactory.Instance);
    }

    /// <summary>The base URL of this HTTP server, such as <c>http://127.0.0.1:8080</c>.</summary>
    public string Url => _kestrel.Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.Single()
        .Replace("http:", _usesTls ? "https:" : "http:", StringComparison.Ordinal);

    /// <summary>Sends a response that consists of a status code and a plain text.</summary>
    protected static Task SendText(HttpContext context, int status, string text)
    {
        (context.Response.StatusCode, context.Response.ContentType) = (status, "text/plain; charset=utf-8");
        return context.Response.WriteAsync(text + "\n");
    }

    /// <summary>Returns whether a request to a loopback address names another machine in its Host header. A web site
    /// can point its own name at 127.0.0.1, and read our responses through its visitor's browser (DNS
    /// rebinding).</summary>
    private protected bool HasForeignHost(HttpContext context) =>
        _isLocal && !NamesThisMachine(context.Request.Host.Host);

    private protected Task RefuseHost(HttpContext context) =>
        SendText(context, 403, $"the Host header must name this machine: use the address {Url}");

    /// <inheritdoc/>
    public abstract Task ProcessRequestAsync(HttpContext context);

    /// <inheritdoc/>
    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    /// <inheritdoc/>
    public abstract void DisposeContext(HttpContext context, Exception? exception);

    /// <inheritdoc/>
    public void Dispose() => _kestrel.Dispose();

    protected Task ListenAsync() => _kestrel.StartAsync(this, CancellationToken.None);

    /// <summary>A request without a Host header passes, because browsers always send one and simple health checks
    /// don't.</summary>
    private static bool NamesThisMachine(string host) => IPAddress.TryParse(host, out var address)
        ? IPAddress.IsLoopback(address)
        : host is "" || host.TrimEnd('.').Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || host.Equals(Environment.MachineName, StringComparison.OrdinalIgnoreCase);
}
