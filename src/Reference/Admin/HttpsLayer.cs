using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Hosting.Tls;

namespace Reference.Admin;

/// <summary>Puts our TLS between the sockets and the HTTP server, so that the admin port has the same stores, reloading
/// and log lines as the other ports.</summary>
internal sealed class HttpsLayer(AdminTls settings, ILoggerFactory logs)
{
    private const int BlockBytes = 16 * 1024;

    private readonly TlsContext _tls = new(settings.Tls, SystemClock.Instance, logs.CreateLogger("admin"));
    private readonly AuditLog _audit = new(logs, SystemClock.Instance);

    public ConnectionDelegate Before(ConnectionDelegate http) => async context =>
    {
        var socket = new PipeConnection(context, context.Transport);
        try
        {
            using var connection = settings.AllowsPlaintext
                ? await _tls.AcceptEitherAsync(socket, default)
                : await _tls.AcceptAsync(socket, default);
            await ServeAsync(connection, context, http);
        }
        catch (IOException e)
        {
            if (e is TlsException) _audit.Refuse(RefusalKind.Tls, $"{socket.Remote} on the admin port", e.Message);
        }
    };

    private static async Task ServeAsync(IConnection connection, ConnectionContext context, ConnectionDelegate http)
    {
        var (requests, responses, transport) = (new Pipe(), new Pipe(), context.Transport);
        using var ended = new CancellationTokenSource();
        var receiving = ReceiveAllAsync(connection, requests.Writer, ended.Token);
        var sending = SendAllAsync(connection, responses.Reader);
        context.Transport = new Duplex(requests.Reader, responses.Writer);
        try
        {
            await http(context);
        }
        finally
        {
            await responses.Writer.CompleteAsync();
            await sending;
            await ended.CancelAsync();
            await receiving;
            context.Transport = transport;
        }
    }

    private static async Task ReceiveAllAsync(IConnection connection, PipeWriter requests, CancellationToken ended)
    {
        try
        {
            while (await connection.ReadAsync(requests.GetMemory(BlockBytes), ended) is > 0 and var count)
            {
                requests.Advance(count);
                if ((await requests.FlushAsync(ended)).IsCompleted) break;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // For the HTTP server, this is the end of the requests.
        }
        await requests.CompleteAsync();
    }

    private static async Task SendAllAsync(IConnection connection, PipeReader responses)
    {
        try
        {
            for (var isLast = false; !isLast;)
            {
                var next = await responses.ReadAsync();
                await connection.WriteAsync(next.Buffer.ToArray(), default);
                responses.AdvanceTo(next.Buffer.End);
                isLast = next.IsCompleted;
            }
        }
        catch (IOException)
        {
            connection.Abort();
        }
        await responses.CompleteAsync();
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class PipeConnection(ConnectionContext context, IDuplexPipe socket) : IConnection
    {
        public IPEndPoint Remote { get; } = (IPEndPoint)context.RemoteEndPoint!;

        public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            try
            {
                var received = (await socket.Input.ReadAsync(cancellation)).Buffer;
                var taken = received.Slice(0, Math.Min(received.Length, buffer.Length));
                var count = (int)taken.Length;
                taken.CopyTo(buffer.Span);
                socket.Input.AdvanceTo(taken.End);
                return count;
            }
            catch (ConnectionAbortedException e)
            {
                throw new IOException($"the connection with {Remote} was closed", e);
            }
        }

        public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
        {
            if ((await socket.Output.WriteAsync(bytes, cancellation)).IsCompleted)
                throw new IOException($"the connection with {Remote} broke");
        }

        public void Abort() => context.Abort();

        public void Dispose()
        {
            // The HTTP server closes the socket, after it has sent what was written.
        }
    }
}
