using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>A connection to one Kafka broker. Callers can send more requests while earlier requests still wait for
/// their responses.</summary>
/// <remarks>The caller must dispose each fetch response, because its records stay in the received frame. The records of
/// a request must not change until its response arrives. If the connection breaks, or the broker sends an unexpected
/// response, all current and later requests fail with an <see cref="IOException"/>. This class is
/// thread-safe.</remarks>
public sealed partial class KafkaConnection : IDisposable
{
    private const int MaxFrameBytes = 256 * 1024 * 1024;

    /// <summary>A JoinGroup may wait for minutes, and until then only TCP keepalive shows that its broker has lost
    /// power.</summary>
    private const int KeepAliveSeconds = 10;

    private readonly IConnection _connection;
    private readonly FrameSource _frames;
    private readonly string _clientId;
    private readonly Func<int> _nextCorrelationId;
    private readonly object _gate = new();
    private readonly Queue<Pending> _pending = [];
    private readonly Dictionary<ApiKey, Versions> _brokerVersions = [];
    private WireWriter _filling = new(), _sending = new();
    private TaskCompletionSource? _drained;
    private bool _isSending;
    private int _correlation;
    private IOException? _failure;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private KafkaConnection(IConnection connection, string clientId, Func<int>? nextCorrelationId)
    {
        _connection = connection;
        _login = connection as SaslConnection;
        _clientId = clientId;
        _nextCorrelationId = nextCorrelationId ?? (() => _correlation++);
        _frames = new(connection, MaxFrameBytes);
        _ = ReceiveAllAsync();
    }

    /// <summary>Connects to a broker, and asks the broker which versions of each request it supports.</summary>
    /// <exception cref="IOException">The broker can't be reached, or the server at this address isn't a
    /// broker.</exception>
    /// <param name="network">The network that connects to the broker.</param>
    /// <param name="host">The broker's host name or IP address.</param>
    /// <param name="port">The broker's port.</param>
    /// <param name="clientId">The name of this client in the broker's log.</param>
    /// <param name="cancellation">Cancels the attempt to connect.</param>
    /// <param name="nextCorrelationId">Returns the next correlation id. By default, the ids count from 0.</param>
    public static async Task<KafkaConnection> ConnectAsync(INetwork network, string host, int port, string clientId,
        CancellationToken cancellation, Func<int>? nextCorrelationId = null)
    {
        var transport = await network.ConnectAsync(host, port, cancellation).ConfigureAwait(false);
        transport.KeepAlive(KeepAliveSeconds);
        var connection = new KafkaConnection(transport, clientId, nextCorrelationId);
        try
        {
            using var response = await connection.Send(Apis.ApiVersions, new ApiVersionsRequest(), 0)
                .WaitAsync(cancellation).ConfigureAwait(false);
            // A broker that no longer supports version 0 still lists its versions.
            if (response.Error != ErrorCode.None && response.Apis.Length == 0)
                throw new IOException($"{host}:{port} responds to ApiVersions with {response.Error}");
            foreach (var api in response.Apis) connection._brokerVersions[(ApiKey)api.Key] = new(api.First, api.Last);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    public System.Net.IPEndPoint Remote => _connection.Remote;

    /// <summary>Whether the code that awaits a response runs on the thread that has received it. That saves a thread
    /// switch, but delays the next response, so it suits a caller that sends one request at a time.</summary>
    internal bool AnswersInline { get; set; }

    /// <inheritdoc cref="FrameSource.Reads"/>
    internal int Reads => _frames.Reads;

    /// <inheritdoc cref="FrameSource.HasPart"/>
    internal bool IsReceiving => _frames.HasPart;

    /// <summary>This task completes when the connection is closed or broken.</summary>
    public Task Closed => _closed.Task;

    /// <summary>Whether the connection is closed or broken.</summary>
    public bool IsBroken
    {
        get
        {
            lock (_gate) return _failure is not null;
        }
    }

    internal bool Serves(Api api) => Serves(api.Key);

    internal bool Serves(ApiKey key) => _brokerVersions.ContainsKey(key);

    /// <summary>Returns the newest version of a request that the client and the broker both support, up to
    /// <see cref="Api.LastByDefault"/>.</summary>
    /// <exception cref="NoCommonVersionException">The client and the broker support no common version.</exception>
    [Rule("CTRL-SEND-4")]
    public short VersionOf(Api api)
    {
        if (!_brokerVersions.TryGetValue(api.Key, out var served))
            throw new NoCommonVersionException($"{Remote} doesn't serve {api.Key}");
        var version = Math.Min(Math.Min(api.Last, api.LastByDefault), served.Last);
        if (version >= api.First && version >= served.First) return version;
        throw new NoCommonVersionException(
            $"{Remote} supports {api.Key} {served}, but this client only {api.First}-{api.Last}");
    }

    /// <summary>Sends a request in the newest version that the client and the broker both support. Returns the
    /// response.</summary>
    /// <exception cref="IOException">The connection broke, or the broker doesn't support the request.</exception>
    public Task<TResponse> Send<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new() =>
        Send(api, request, VersionOf(api));

    /// <summary>Sends a request in the given version, and returns the response.</summary>
    /// <exception cref="IOException">The connection broke.</exception>
    public Task<TResponse> Send<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request, short version)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        var pending = new Pending<TRequest, TResponse>(api, version, AnswersInline);
        Enqueue(api, request, version, pending);
        return pending.Task;
    }

    /// <summary>Sends a produce request with <c>acks</c> 0, to which the broker doesn't respond. Completes when the
    /// request has been sent.</summary>
    /// <exception cref="IOException">The connection broke.</exception>
    public Task SendWithoutAcks(ProduceRequest request)
    {
        if (request.Acks != 0) throw new ArgumentException("acks other than 0 have a response", nameof(request));
        Enqueue(Apis.Produce, request, VersionOf(Apis.Produce), pending: null);
        return DrainedAsync();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        FailAll(new IOException($"this client closed the connection to {Remote}"));
        _connection.Dispose();
    }

    private void Enqueue<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request, short version,
        Pending? pending, bool isOfLogin = false)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        bool renews;
        lock (_gate)
        {
            if (_failure is not null) throw new IOException(_failure.Message, _failure);
            renews = _held is null && _login is { IsRenewalDue: true };
            var held = renews ? new Held() : isOfLogin ? null : _held;
            var correlation = isOfLogin ? ILoginChannel.Correlation : _nextCorrelationId();
            WriteFrame(held?.Frames ?? _filling, api, request, new(api.Key, version, correlation, _clientId));
            if (pending is not null)
            {
                pending.CorrelationId = correlation;
                (held?.Pending ?? _pending).Enqueue(pending);
            }
            if (renews) _held = held;
            else if (held is not null || _isSending) return;
            else _isSending = true;
        }
        _ = renews ? RenewAsync() : SendAllAsync();
    }

    private static void WriteFrame<TRequest, TResponse>(
        WireWriter writer, Api<TRequest, TResponse> api, TRequest request, RequestHeader header)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        writer.BeginFrame();
        try
        {
            header.Write(writer, api.FlexibleRequestHeader(header.Version));
            api.WriteRequest(writer, request, header.Version);
        }
        catch
        {
            writer.DropFrame();
            throw;
        }
        writer.EndFrame();
    }

    /// <summary>Sends all waiting requests. Requests that are added during a write are sent together in the next
    /// write.</summary>
    private async Task SendAllAsync()
    {
        try
        {
            while (TrySwapBuffers()) await _connection.SendAsync(_sending).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            FailAll(e as IOException ?? new IOException($"a request to {Remote} can't be sent: {e.Message}", e));
            _connection.Abort();
        }
    }

    private bool TrySwapBuffers()
    {
        TaskCompletionSource? drained;
        lock (_gate)
        {
            _sending.Clear();
            if (_failure is null && _filling.Length > 0)
            {
                (_filling, _sending) = (_sending, _filling);
                return true;
            }
            _isSending = false;
            if (_held is not null) return false;
            (drained, _drained) = (_drained, null);
        }
        drained?.SetResult();
        return false;
    }

    private Task DrainedAsync()
    {
        lock (_gate)
        {
            if (_failure is not null) return Task.FromException(_failure);
            if (!_isSending && _held is null) return Task.CompletedTask;
            return (_drained ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    private async Task ReceiveAllAsync()
    {
        using var frames = _frames;
        try
        {
            while (await frames.ReadAsync().ConfigureAwait(false) is { } frame) Receive(frame);
            FailAll(new IOException($"{Remote} closed the connection"));
        }
        catch (IOException e)
        {
            FailAll(e);
        }
        catch (Exception e)
        {
            FailAll(new IOException($"{Remote} sent a response that can't be read: {e.Message}", e));
            _connection.Abort();
        }
    }

    private void Receive(Frame frame)
    {
        var reader = new WireReader(frame.Bytes);
        var correlation = reader.Int32();
        Pending pending;
        lock (_gate)
        {
            if (_failure is not null || !_pending.TryPeek(out pending!) || pending.CorrelationId != correlation)
                throw new MalformedRequestException($"the response to request {correlation} is not the expected one");
            _pending.Dequeue();
        }
        pending.Receive(ref reader, frame);
    }

    private void FailAll(IOException why)
    {
        Pending[] pending;
        TaskCompletionSource? drained;
        lock (_gate)
        {
            if (_failure is not null) return;
            _failure = why;
            pending = [.. _pending, .. _held?.Pending ?? []];
            _pending.Clear();
            _held = null;
            (drained, _drained) = (_drained, null);
        }
        _closed.TrySetResult();
        drained?.TrySetException(why);
        foreach (var one in pending) one.Fail(why);
    }

    private abstract class Pending
    {
        public int CorrelationId { get; set; }
        public abstract void Receive(ref WireReader reader, Frame frame);
        public abstract void Fail(IOException why);
    }

    private sealed class Pending<TRequest, TResponse>(Api<TRequest, TResponse> api, short version,
        bool isInline = false) : Pending
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        private readonly TaskCompletionSource<TResponse> _answered =
            new(isInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<TResponse> Task => _answered.Task;

        public override void Receive(ref WireReader reader, Frame frame)
        {
            try
            {
                if (api.FlexibleResponseHeader(version)) RequestHeader.SkipTags(ref reader);
                var response = api.ReadResponse(ref reader, version);
                response.Hold(frame);
                if (response is not FetchResponse) response.Dispose();
                _answered.SetResult(response);
            }
            catch (Exception e)
            {
                frame.Dispose();
                Fail(new IOException($"the response to {api.Key} version {version} can't be read: {e.Message}", e));
                throw;
            }
        }

        public override void Fail(IOException why) => _answered.TrySetException(new IOException(why.Message, why));
    }
}
