using Microsoft.Extensions.Logging;
using Reference.Broker.Logins;
using Reference.Broker.Partitions;
using Reference.Broker.Quotas;
using Reference.Hosting;
using Reference.Replication.Admission;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Connections;

/// <summary>Processes the requests of one client connection. The responses are sent in the order of the
/// requests.</summary>
/// <remarks><see cref="PipelinedRequestGate"/> says when a write begins. A read waits until all earlier responses have
/// been sent or fit into a small send buffer. So a client that never reads its responses can't make the broker hold
/// many large ones.</remarks>
public sealed class ServerConnection(
    ClientMemory.Client connection,
    IRequestHandler handler,
    long number,
    int requestMaxBytes,
    RequestTimes times,
    ILogger log) : ILoginAnswers
{
    private const int MaxRequestsInFlight = 100;
    private const int MaxBytesInFlight = 16 * 1024 * 1024;

    /// <summary>The broker collects small responses and sends them together. When the collected responses exceed this
    /// size in bytes, the broker sends them immediately.</summary>
    private const int FlushBytes = 256 * 1024;

    /// <summary>How long a client whose login has failed may take to read its last responses.</summary>
    private const int FarewellMs = 5000;

    private readonly MessageQueue<Reply> _replies = new(int.MaxValue);
    private readonly RequestBudget _budget = new(MaxRequestsInFlight, MaxBytesInFlight);
    private readonly CancellationTokenSource _closed = new();
    private readonly TaskCompletionSource _sendFailed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PipelinedRequestGate _order = new();
    private readonly ConnectionPause _pause = new();
    private readonly List<Reply> _sending = [];
    private readonly string _host = $"/{connection.Remote.Address}";
    private string _principal = connection.CertificateSubject is { } subject ? $"User:{subject}" : Caller.Anonymous;
    private long _weightOfTurn;
    private volatile bool _hasStoppedReading;

    /// <inheritdoc cref="Caller.Listener"/>
    internal string? Listener { get; init; }

    /// <summary>The unanswered requests of all connections.</summary>
    internal Backlog Backlog { get; init; } = new(RequestWeight.OfAll);

    private Backlog.Share Share => field ??= new(Backlog);

    /// <summary>The logins of the listener, or null if it has no SASL.</summary>
    internal LoginDesk? Logins { get; init; }

    /// <inheritdoc cref="KafkaServer.Features"/>
    internal Func<FinalizedFeatures> Features { get; init; } = () => FinalizedFeatures.None;

    /// <inheritdoc cref="KafkaServer.InterceptLogin"/>
    internal LoginInterceptor? InterceptLogin { get; init; }

    /// <summary>Processes the client's requests until the connection ends. An invalid request closes the connection,
    /// but this method throws no exception.</summary>
    [Rule("LIMIT-CONNECT-3"), Rule("LIMIT-QUEUE-2")]
    public async Task RunAsync()
    {
        var sending = SendAllAsync();
        using var login = Logins is null ? null : new ConnectionLogin(Logins, connection, this);
        var isIntact = await ReceiveAllAsync(login).ConfigureAwait(false);
        _hasStoppedReading = true;
        _replies.Close();
        // An abort resets the connection, which could take the last responses with it.
        if (login is { IsDismissed: true }) isIntact = await EndsSoonAsync(sending).ConfigureAwait(false);
        if (isIntact) await Task.WhenAny([sending, _sendFailed.Task]).ConfigureAwait(false);
        else connection.Abort();
        using (_closed)
        using (connection)
        {
            await _closed.CancelAsync().ConfigureAwait(false);
            await sending.ConfigureAwait(false);
        }
    }

    /// <summary>Closes the connection if the client has neither sent nor read anything since the given time. A client
    /// that only waits for a response stays connected, unless it may be gone: it has ended its stream, or a waiting
    /// request keeps the broker from seeing that.</summary>
    [Rule("LIMIT-CONNECT-2")]
    public void AbortIfIdle(long sinceMs)
    {
        var mayBeGone = _hasStoppedReading || _order.HasWaiting;
        if (connection.LastActiveMs > sinceMs || !(_budget.IsUnused || connection.HasUnread || mayBeGone)) return;
        log.LogInformation(
            "{Remote}: closed, because the connection was idle for longer than connections.max.idle.ms allows",
            connection.Remote);
        End();
    }

    /// <summary>Closes the connection without waiting for responses, but in order if the client still reads.</summary>
    internal void End()
    {
        if (connection.HasUnread) connection.Abort();
        else connection.Dispose();
        _order.Close();
    }

    /// <summary>Closes the connection immediately.</summary>
    public void Abort()
    {
        connection.Abort();
        _order.Close();
    }

    private async Task<bool> EndsSoonAsync(Task sending)
    {
        await Task.WhenAny([sending, Logins!.Clock.Delay(FarewellMs, _closed.Token)]).ConfigureAwait(false);
        return sending.IsCompleted;
    }

    /// <summary>Returns false if the connection has broken, so that no response can reach the client.</summary>
    private async Task<bool> ReceiveAllAsync(ConnectionLogin? login)
    {
        using var frames = new FrameSource(connection, MaxFrameBytes(login));
        try
        {
            while (login is not { IsDismissed: true } && await frames.ReadAsync().ConfigureAwait(false) is { } frame)
            {
                if (_pause.IsOn) await _pause.WaitAsync(connection).ConfigureAwait(false);
                if (login is { IsComplete: false }) await SocketThreads.LeaveAsync();
                if (login is null || await PassesAsync(login, frame).ConfigureAwait(false))
                {
                    var reply = Read(frame);
                    if (reply.Order is { } entry && !await _order.EnterAsync(entry).ConfigureAwait(false))
                    {
                        reply.Request!.Dispose();
                        return false;
                    }
                    if (reply.Weight > 0 && Share.IsSpent) await Share.WaitForRoomAsync().ConfigureAwait(false);
                    if (!BriefWork.Is(reply.Request)) await SocketThreads.LeaveAsync();
                    Begin(reply);
                    if (EndsTurn(reply)) await Task.Yield();
                }
                else frames.MaximumLength = MaxFrameBytes(login);
                await _budget.WaitForRoomAsync().ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is MalformedRequestException or MalformedFrameException)
        {
            if (login is { IsComplete: false }) login.AuditMalformed(e.Message);
            else log.LogWarning("{Remote}: closed: {Reason}", connection.Remote, e.Message);
        }
        catch (IOException e)
        {
            log.LogDebug("{Remote}: {Reason}", connection.Remote, e.Message);
            return false;
        }
        catch (Exception e)
        {
            log.LogError(e, "{Remote}: closed, because a request couldn't be read", connection.Remote);
        }
        return true;
    }

    /// <summary>While requests keep arriving, no read waits, so the connection would keep its thread.</summary>
    [Rule("LIMIT-LOOP-3")]
    private bool EndsTurn(Reply begun)
    {
        if ((_weightOfTurn += begun.Weight) < RequestWeight.OfTurn) return false;
        _weightOfTurn = 0;
        return true;
    }

    private int MaxFrameBytes(ConnectionLogin? login) =>
        Math.Min(requestMaxBytes, login?.MaxFrameBytes ?? int.MaxValue);

    /// <summary>Shows a frame to the login, and disposes it unless it is a request that passes.</summary>
    private async ValueTask<bool> PassesAsync(ConnectionLogin login, Frame frame)
    {
        var passes = false;
        try
        {
            passes = await login.PassesAsync(frame.Bytes).ConfigureAwait(false);
            if (passes) _principal = login.Principal!;
            return passes;
        }
        finally
        {
            if (!passes) frame.Dispose();
        }
    }

    void ILoginAnswers.TellVersions(RequestHeader header, ApiVersionsRequest? request) => Send(request is not null
        ? new(Apis.ApiVersions, header, ApiVersionsAnswer.To(request, header.Version, Features()))
        : new(Apis.ApiVersions, header, ApiVersionsAnswer.Unsupported()));

    void ILoginAnswers.Send(LoginAnswer answer) => Send(answer);

    private void Send(LoginAnswer answer)
    {
        _budget.Take(0);
        var nowUs = times.NowUs;
        var response = InterceptLogin?.Invoke(answer.Api, answer.Message, CallerOf(answer.Header, 0, nowUs))
            ?? new(answer.Message);
        _replies.Post(new(answer.Api, answer.Header, response, null, 0, nowUs, IsBare: answer.IsBare));
    }

    private void Begin(Reply reply)
    {
        _budget.Take(reply.Bytes);
        if (reply.Weight > 0) Share.Take(reply.Weight);
        if (reply.Request is { } request && !PipelinedRequestGate.IsReadOnly(reply.Api.Key))
            reply = reply with { Response = Handle(reply, request) };
        _replies.Post(reply);
    }

    private Reply Read(Frame frame)
    {
        try
        {
            return Decode(frame);
        }
        catch
        {
            frame.Dispose();
            throw;
        }
    }

    private Reply Decode(Frame frame)
    {
        var receivedUs = times.NowUs;
        var reader = new WireReader(frame.Bytes);
        var header = RequestHeader.Read(ref reader);
        var api = Apis.Of(header.Key)
            ?? throw new MalformedRequestException($"API {(short)header.Key} isn't supported");
        if (!api.Serves(header.Version))
        {
            if (api.Key != ApiKey.ApiVersions)
                throw new MalformedRequestException(
                    $"{api.Key} {header.Version} isn't supported, only versions {api.First} to {api.Last}");
            frame.Dispose();
            return new(api, header, new(ApiVersionsAnswer.Unsupported()), null, 0, receivedUs);
        }
        if (api.FlexibleRequestHeader(header.Version)) RequestHeader.SkipTags(ref reader);
        var request = api.ReadRequest(ref reader, header.Version);
        var bytes = frame.Bytes.Length;
        if (request is ProduceRequest) request.Hold(frame);
        else frame.Dispose();
        var weight = PipelinedRequestGate.IsReadOnly(api.Key) ? 0 : RequestWeight.Of(request, bytes, reader.Elements);
        return new(api, header, null, request, bytes, receivedUs, Weight: weight,
            Order: PipelinedRequestGate.EntryOf(api.Key, header.Version, request));
    }

    /// <summary>A failure shows in the result, and ends the connection after the earlier responses.</summary>
    private ValueTask<Message?> Handle(Reply reply, Message request)
    {
        var caller = CallerOf(reply.Header, reply.Bytes, reply.ReceivedUs) with { Place = (_order, reply.Order!) };
        try
        {
            return handler.Handle(reply.Api, request, caller);
        }
        catch (Exception e)
        {
            return ValueTask.FromException<Message?>(e);
        }
    }

    private Caller CallerOf(RequestHeader header, int bytes, long receivedUs) =>
        new(number, header.Version, header.CorrelationId, header.ClientId, _host, connection, _closed.Token)
        {
            Listener = Listener,
            Principal = _principal,
            RequestBytes = bytes,
            ReceivedUs = receivedUs,
            Pause = _pause,
        };

    private async Task SendAllAsync()
    {
        using var writer = new WireWriter();
        var broken = false;
        while (await _replies.DrainAsync().ConfigureAwait(false) is { } batch)
        {
            foreach (var reply in batch)
            {
                if (!broken && writer.Length > FlushBytes) broken = !await FlushAsync(writer).ConfigureAwait(false);
                if (broken && reply.Response is null)
                {
                    Release(reply);
                    continue;
                }
                if (reply.Response is null && !BriefWork.Is(reply.Request)) await SocketThreads.LeaveAsync();
                var response = reply.Response ?? Handle(reply, reply.Request!);
                var sendsFirst = !broken && writer.Length > 0 && !response.IsCompleted;
                if (sendsFirst) broken = !await FlushAsync(writer).ConfigureAwait(false);
                if (!await WriteAsync(writer, reply, response).ConfigureAwait(false)) broken = true;
            }
            if (!broken) broken = !await FlushAsync(writer).ConfigureAwait(false);
            if (broken) ReleaseAll(writer);
        }
    }

    /// <summary>Waits for a response and adds it to the send buffer. Returns false if the request has failed.</summary>
    private async ValueTask<bool> WriteAsync(WireWriter writer, Reply reply, ValueTask<Message?> response)
    {
        try
        {
            reply = reply with { Answer = await response.ConfigureAwait(false) };
            if (reply.Answer is { } answer) writer.Response(reply.Api, reply.Header, answer, reply.IsBare);
            times.Record(reply.Api.Key, reply.Request, reply.ReceivedUs);
            _sending.Add(reply);
            return true;
        }
        catch (Exception e) when (e is MalformedRequestException or OperationCanceledException)
        {
            if (e is MalformedRequestException)
                log.LogWarning("{Remote}: closed: {Reason}", connection.Remote, e.Message);
        }
        catch (Exception e)
        {
            log.LogError(e, "{Remote}: closed, because the request {Api} {Version} failed",
                connection.Remote, reply.Api.Key, reply.Header.Version);
        }
        if (reply.Answer is null) await FlushAsync(writer).ConfigureAwait(false);       // the responses before it
        End();
        Release(reply);     // last, so that no write that waits behind it begins
        return false;
    }

    private async ValueTask<bool> FlushAsync(WireWriter writer)
    {
        var copied = writer.BufferedBytes;
        connection.Take(copied);
        try
        {
            await connection.SendAsync(writer).ConfigureAwait(false);
            return true;
        }
        catch (Exception e)
        {
            if (e is IOException) log.LogDebug("{Remote}: {Reason}", connection.Remote, e.Message);
            else log.LogError(e, "{Remote}: closed, because a response couldn't be sent", connection.Remote);
            connection.Abort();
            _sendFailed.TrySetResult();
            return false;
        }
        finally
        {
            connection.Release(copied);
            ReleaseAll(writer);
        }
    }

    /// <summary>Releases the memory of responses that were sent. If the connection is broken, also releases the memory
    /// of unsent responses.</summary>
    private void ReleaseAll(WireWriter writer)
    {
        writer.Clear();
        foreach (var reply in _sending) Release(reply);
        _sending.Clear();
    }

    private void Release(Reply reply)
    {
        reply.Answer?.Dispose();
        reply.Request?.Dispose();
        if (reply.Weight > 0) Share.Release(reply.Weight);
        _budget.Release(reply.Bytes);
        if (reply.Order is { } entry) _order.Leave(entry);
    }

    /// <param name="Api">The kind of the request.</param>
    /// <param name="Header">The request's header.</param>
    /// <param name="Response">The task that computes the response. Null for a read-only request, which starts only
    /// after all earlier requests have completed.</param>
    /// <param name="Request">The request, or null if the broker responds without reading it.</param>
    /// <param name="Bytes">The size of the request in bytes.</param>
    /// <param name="ReceivedUs">When the request arrived, in microseconds.</param>
    /// <param name="Answer">The response, or null while it isn't ready.</param>
    /// <param name="IsBare">Whether only the response's token is sent, as in a login after handshake 0.</param>
    /// <param name="Weight">The <see cref="RequestWeight"/>.</param>
    /// <param name="Order">Null if there is no <paramref name="Request"/>.</param>
    private sealed record Reply(
        Api Api,
        RequestHeader Header,
        ValueTask<Message?>? Response,
        Message? Request,
        int Bytes,
        long ReceivedUs,
        Message? Answer = null,
        bool IsBare = false,
        long Weight = 0,
        PipelinedRequestGate.Entry? Order = null);
}
