using System.Net;
using Reference.Hosting;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>A network whose connections have logged in to their broker. Give it to <see cref="ClusterClient"/> or
/// <see cref="KafkaConnection"/>, which renew the login before it expires.</summary>
/// <param name="inner">The network that connects, with or without TLS.</param>
/// <param name="login">The mechanism and the credentials.</param>
/// <param name="clock">Tells when a login must be renewed.</param>
public sealed class SaslNetwork(INetwork inner, SaslLogin login, IClock clock) : INetwork
{
    /// <inheritdoc/>
    public IListener Listen(IPEndPoint endpoint) => inner.Listen(endpoint);

    /// <inheritdoc/>
    public IListener ListenForClients(IPEndPoint endpoint) => inner.ListenForClients(endpoint);

    /// <inheritdoc/>
    /// <exception cref="LoginRefusedException">The broker refuses the login.</exception>
    public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var transport = await inner.ConnectAsync(host, port, cancellation).ConfigureAwait(false);
        var connection = new SaslConnection(transport, login, clock);
        try
        {
            using (cancellation.Register(connection.Abort))
                await connection.LogInAsync(new DirectChannel(transport), cancellation).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            connection.Dispose();
            cancellation.ThrowIfCancellationRequested();
            throw;
        }
    }

    /// <summary>Carries the first login, while nobody else uses the connection.</summary>
    private sealed class DirectChannel(IConnection connection) : ILoginChannel
    {
        private const int MaxFrameBytes = 512 * 1024;

        public IPEndPoint Remote => connection.Remote;

        public async Task<TResponse> Send<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request)
            where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
        {
            using var writer = new WireWriter();
            writer.BeginFrame();
            new RequestHeader(api.Key, ILoginChannel.Version, ILoginChannel.Correlation, null).Write(writer, false);
            api.WriteRequest(writer, request, ILoginChannel.Version);
            writer.EndFrame();
            await connection.SendAsync(writer).ConfigureAwait(false);

            using var frames = new FrameSource(connection, MaxFrameBytes);
            try
            {
                using var frame = await frames.ReadAsync().ConfigureAwait(false)
                    ?? throw new IOException($"{Remote} closed the connection during the login. Does it need TLS?");
                var reader = new WireReader(frame.Bytes);
                reader.Int32();
                return api.ReadResponse(ref reader, ILoginChannel.Version);
            }
            catch (Exception e) when (e is MalformedRequestException or MalformedFrameException)
            {
                throw new IOException($"{Remote} doesn't answer the login like a broker: {e.Message}", e);
            }
        }
    }
}

/// <summary>Carries the requests of a login, one at a time.</summary>
internal interface ILoginChannel
{
    /// <summary>The first version that tells a login's lifetime. Kafka has it since 2.2.</summary>
    const short Version = 1;

    /// <summary>A login takes no number from the caller, because brokers compare those of a controller.</summary>
    const int Correlation = int.MaxValue;

    IPEndPoint Remote { get; }

    Task<TResponse> Send<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new();
}

/// <summary>A connection that knows when its login must be renewed.</summary>
internal sealed class SaslConnection(IConnection inner, SaslLogin login, IClock clock) : IConnection
{
    /// <summary>The rest of the lifetime is for requests that are on their way.</summary>
    private const double UsedShare = 0.75;

    private long _renewAtMs;

    public IPEndPoint Remote => inner.Remote;

    public string? CertificateSubject => inner.CertificateSubject;

    public bool IsRenewalDue => clock.NowMs >= Volatile.Read(ref _renewAtMs);

    public async Task LogInAsync(ILoginChannel channel, CancellationToken cancellation)
    {
        var lifetimeMs = await login.RunAsync(channel, cancellation).ConfigureAwait(false);
        Volatile.Write(ref _renewAtMs, lifetimeMs <= 0 ? long.MaxValue : clock.NowMs + (long)(lifetimeMs * UsedShare));
    }

    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        inner.ReadAsync(buffer, cancellation);

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        inner.WriteAsync(bytes, cancellation);

    public void KeepAlive(int seconds) => inner.KeepAlive(seconds);

    public void Abort() => inner.Abort();

    public void Dispose() => inner.Dispose();
}
