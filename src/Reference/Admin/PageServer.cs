using System.IO.Hashing;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Reference.Hosting;

namespace Reference.Admin;

/// <summary>Serves this project's interactive web page to browsers on this machine.</summary>
public sealed class PageServer : HttpPort
{
    private readonly Func<HttpContext, Task>? _live;
    private readonly Lazy<Task> _build;

    private PageServer(int port, Func<HttpContext, Task>? live) : base(new(IPAddress.Loopback, port))
    {
        _live = live;
        _build = new(() =>
        {
            var build = SiteFiles.LoadAsync();
            _ = WhileBuilding?.Invoke(build);
            return build;
        });
    }

    /// <summary>Is called when a request starts the build of the page, and gets the build's task.</summary>
    internal Func<Task, Task>? WhileBuilding { get; set; }

    /// <param name="port">The port on the loopback address, or 0 for any free port.</param>
    /// <param name="live">Answers the requests for paths below <c>/live/</c>. Null if no cluster runs.</param>
    /// <exception cref="UserError">The process can't listen on this port.</exception>
    public static async Task<PageServer> OpenAsync(int port, Func<HttpContext, Task>? live = null)
    {
        var server = new PageServer(port, live);
        try
        {
            await server.ListenAsync();
            return server;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            throw new UserError($"the page can't use port {port} ({e.GetBaseException().Message}): choose another");
        }
    }

    /// <inheritdoc/>
    public override Task ProcessRequestAsync(HttpContext context)
    {
        var (request, path) = (context.Request, context.Request.Path.Value ?? "");
        if (HasForeignHost(context)) return RefuseHost(context);
        if (_live is not null && path.StartsWith("/live/", StringComparison.Ordinal)) return _live(context);
        if (request.Method is not ("GET" or "HEAD"))
            return SendText(context, 405, "these files can only be read: use GET");
        var name = (path.EndsWith('/') ? path + "index.html" : path).TrimStart('/');
        return SiteFiles.NeedsBuild ? SendFileOnceBuilt(context, name) : SendFile(context, name);
    }

    /// <inheritdoc/>
    public override void DisposeContext(HttpContext context, Exception? exception)
    {
        if (exception is null) return;
        // A path is shown with percent escapes, and a JSON string has no raw control characters.
        Console.Error.WriteLine($"{context.Request.Path} has failed: {JsonEncodedText.Encode(exception.Message)}");
    }

    /// <summary>A browser is told why it waits, and asks again. Other clients just wait.</summary>
    private async Task SendFileOnceBuilt(HttpContext context, string name)
    {
        if (!_build.Value.IsCompleted && context.Request.Headers["Sec-Fetch-Mode"] == "navigate")
        {
            context.Response.Headers["Refresh"] = "2";
            await SendText(context, 503, $"{PageBuild.Announcement} It will appear here.");
            return;
        }
        await _build.Value.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_build.Value.Exception?.InnerException is { } failure
            ? SendText(context, 500, failure.Message)
            : SendFile(context, name));
    }

    private static Task SendFile(HttpContext context, string name)
    {
        var (headers, response) = (context.Request.Headers, context.Response);
        var takesBrotli = $"{headers.AcceptEncoding}".Split(',', StringSplitOptions.TrimEntries).Contains("br");
        var packed = takesBrotli ? SiteFiles.Compressed(name) : null;
        if ((packed ?? SiteFiles.Plain(name)) is not { } bytes)
            return SendText(context, 404, "this page doesn't exist");
        var tag = $"W/\"{XxHash64.HashToUInt64(bytes):x}\"";
        (response.Headers.ETag, response.Headers.CacheControl) = (tag, "no-cache");
        if (headers.IfNoneMatch == tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return Task.CompletedTask;
        }
        if (packed is not null) response.Headers.ContentEncoding = "br";
        (response.ContentType, response.ContentLength) = (ContentTypeOf(name), bytes.Length);
        return response.Body.WriteAsync(bytes).AsTask();
    }

    private static string ContentTypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css",
        ".js" => "text/javascript",
        ".json" => "application/json",
        ".svg" => "image/svg+xml",
        ".wasm" => "application/wasm",
        ".bin" => "application/octet-stream",
        _ => "text/plain; charset=utf-8",
    };
}
