using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Reference.Checking.Serving;

internal sealed record Response(int Status, string Type, string Body)
{
    /// <summary>Returns a style sheet, script or icon that is embedded in this library, or null.</summary>
    public static Response? OfResource(string name)
    {
        var type = Path.GetExtension(name) switch
        {
            ".css" => "text/css",
            ".js" => "text/javascript",
            ".svg" => "image/svg+xml",
            _ => null,
        };
        if (type is null || typeof(Response).Assembly.GetManifestResourceStream(name) is not { } file) return null;
        using var reader = new StreamReader(file);
        return new(200, type, reader.ReadToEnd());
    }
}

/// <summary>Answers the GET requests of browsers on this machine, one for each connection.</summary>
/// <remarks>Kestrel would make each user of the checker depend on ASP.NET, and <c>HttpListener</c> can't choose a free
/// port.</remarks>
internal sealed class LoopbackServer : IDisposable
{
    private const int LongestRequest = 64 << 10;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly TcpListener _listener;
    private readonly Func<string, string, Response> _answer;

    /// <param name="answer">Takes a path and a query. Several threads may call it at once.</param>
    /// <exception cref="IOException">The port can't be used.</exception>
    public LoopbackServer(int port, Func<string, string, Response> answer)
    {
        if (port is < 0 or > IPEndPoint.MaxPort)
            throw new IOException($"there is no port {port}: choose one up to {IPEndPoint.MaxPort}, or 0 for any");
        (_listener, _answer) = (new(IPAddress.Loopback, port), answer);
        try
        {
            _listener.Start();
        }
        catch (SocketException e)
        {
            _listener.Dispose();
            throw new IOException($"the page can't use port {port} ({e.Message}): choose another", e);
        }
    }

    public string Origin => $"http://{_listener.LocalEndpoint}";

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var socket = await _listener.AcceptSocketAsync(stop);
                _ = Task.Run(() => ServeAsync(socket, stop), CancellationToken.None);
            }
            catch (Exception e) when (e is OperationCanceledException
                or SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.ConnectionAborted })
            {
                // Either the loop ends, or a browser has left before it was accepted.
            }
        }
    }

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync(Socket socket, CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(Patience);
        try
        {
            await using var stream = new NetworkStream(socket, ownsSocket: true);
            var (status, type, body) = await ReadHeadAsync(stream, deadline.Token) is { } head ? Answer(head)
                : Refusal(414, "this request is too long");
            await stream.WriteAsync(Encoding.UTF8.GetBytes(
                $"HTTP/1.1 {status} {(HttpStatusCode)status}\r\nContent-Type: {type}; charset=utf-8\r\n"
                + $"Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\nCache-Control: no-store\r\n"
                + "Content-Security-Policy: default-src 'self'; style-src 'self' 'unsafe-inline'\r\n"
                + $"X-Content-Type-Options: nosniff\r\nConnection: close\r\n\r\n{body}"), deadline.Token);

            // Closing with unread bytes would reset the connection, and could take the answer with it.
            socket.Shutdown(SocketShutdown.Send);
            await stream.CopyToAsync(Stream.Null, deadline.Token);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // The browser has left, or never asked for anything.
        }
    }

    private static async Task<string[]?> ReadHeadAsync(Stream stream, CancellationToken deadline)
    {
        var bytes = new byte[LongestRequest];
        for (var length = 0; length < bytes.Length;)
        {
            length += await stream.ReadAtLeastAsync(bytes.AsMemory(length), 1, cancellationToken: deadline);
            if (bytes.AsSpan(0, length).IndexOf("\r\n\r\n"u8) is >= 0 and var end)
                return Encoding.UTF8.GetString(bytes, 0, end).Split("\r\n");
        }
        return null;
    }

    private Response Answer(string[] head)
    {
        if (head[0].Split(' ') is not [var method, ['/', ..] target, _]) return Refusal(400, "this isn't HTTP");

        // Otherwise a foreign site could read the page, by pointing its own name at this machine.
        if (!head.Any(line => line.ToLowerInvariant().Split(':', StringSplitOptions.TrimEntries)
            is ["host", "127.0.0.1" or "localhost", ..])) return Refusal(403, $"open this page as {Origin}");
        if (method != "GET") return Refusal(405, "this page can only be read: use GET");
        return target.Split('?', 2) is [var path, var query] ? _answer(path, query) : _answer(target, "");
    }

    private static Response Refusal(int status, string reason) => new(status, "text/plain", reason + "\n");
}
