using System.Buffers.Binary;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Wire.Jute;

namespace Reference.Clients.ZooKeeper;

/// <summary>This part of the client maintains the connection to the ensemble. When the connection to one server is
/// lost, the client connects to another server.</summary>
public sealed partial class ZooKeeperClient
{
    private const int FirstPauseMs = 10, MaxPauseMs = 250;
    // Like Apache's client, this client splits a long list of watches into several requests, so that frames stay short.
    private const int SetWatchesBytes = 128 * 1024;

    private ImmutableArray<(string Scheme, byte[] Credentials)> _auths;     // sent on every new connection
    private TaskCompletionSource<ClientState> _connectResult = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ExceptionDispatchInfo? _failure;      // of a background task
    private long _lastZxid;
    private int _nextServer;
    private bool _closing;

    /// <summary>The highest zxid in the responses so far.</summary>
    internal long LastZxid => Volatile.Read(ref _lastZxid);

    private ImmutableArray<(string Host, int Port)> Servers =>
        _settings.OtherServers is { } others ? _servers.AddRange(others()) : _servers;

    private bool HasEnded => State is ClientState.Expired or ClientState.AuthFailed or ClientState.Closed;

    /// <summary>Closes the session and ends the client. If the client is connected, the ensemble immediately deletes
    /// the session's ephemeral znodes.</summary>
    public async ValueTask DisposeAsync()
    {
        Call<EmptyRecord, bool>? closing = null;
        lock (_gate)
        {
            if (_link is { } link && !_closing)
            {
                closing = new(Opcode.CloseSession, null, default, NoResult, null);
                link.Send(closing);
                FlushSoon(link);
            }

            _closing = true;
        }

        if (closing is not null) await WaitForReplyAsync(closing.Result).ConfigureAwait(false);
        Abandon();
        await Completion.ConfigureAwait(false);
    }

    /// <summary>Ends the client without closing its session, as if the client had crashed. The session then expires,
    /// unless another client takes it over.</summary>
    public void Abandon()
    {
        Become(ClientState.Closed);
        lock (_gate) _link?.Abort();
    }

    private async Task RunAsync()
    {
        try
        {
            while (await FindServerAsync().ConfigureAwait(false) is { } link)
                await ServeAsync(link).ConfigureAwait(false);
            _failure?.Throw();
        }
        catch (Exception e)
        {
            _log.LogError(e, "the client of session 0x{Session:x} has failed, and ends", SessionId);
            throw;
        }
        finally
        {
            Become(ClientState.Closed);     // no effect if the session has ended already
            FailWaiting(_ => true, ErrorOf(State));
        }
    }

    /// <summary>Ends the client if a background task fails, so that <see cref="Completion"/> reports the failure.
    /// Otherwise the client would look connected while it sends no pings or no requests.</summary>
    private async Task EndIfFailsAsync(Task background)
    {
        try
        {
            await background.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _failure ??= ExceptionDispatchInfo.Capture(e);
            Abandon();
        }
    }

    /// <summary>Tries to connect to one server after another, until a server accepts the client's session. Returns null
    /// if the session has ended.</summary>
    private async Task<ServerLink?> FindServerAsync()
    {
        var pauseMs = FirstPauseMs;
        for (var tried = 1; !HasEnded; tried++)
        {
            var servers = Servers;
            var server = servers[_nextServer % servers.Length];
            _nextServer = (_nextServer + 1) % servers.Length;
            if (await TryServerAsync(server.Host, server.Port).ConfigureAwait(false) is { } link) return link;

            var now = _clock.NowMs;
            FailWaiting(call => call.DeadlineMs <= now, ZooKeeperError.ConnectionLoss);
            if (tried % servers.Length != 0 || HasEnded) continue;
            await PauseAsync(pauseMs).ConfigureAwait(false);
            pauseMs = Math.Min(2 * pauseMs, MaxPauseMs);
        }

        return null;
    }

    private async Task<ServerLink?> TryServerAsync(string host, int port)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        var timer = CancelAfterAsync(ConnectTimeoutMs(), timeout);
        ServerLink? link = null;
        try
        {
            var connection = await _network.ConnectAsync(host, port, timeout.Token).ConfigureAwait(false);
            link = new ServerLink(connection, _clock, _settings.MaxFrameBytes, _gate);
            using (timeout.Token.Register(connection.Abort))
            {
                if (await HandshakeAsync(link).ConfigureAwait(false)) return link;
            }
        }
        catch (TlsException e)
        {
            NoteRefusal($"no TLS connection to {host}:{port}: {e.Message}");
        }
        catch (UnknownHostException e)
        {
            NoteRefusal($"no address for a server: {e.Message}");
        }
        catch (IOException e)
        {
            _log.LogDebug("{Host}:{Port} doesn't serve session 0x{Session:x}: {Why}",
                host, port, SessionId, timeout.IsCancellationRequested ? "no response in time" : e.Message);
        }
        catch (OperationCanceledException)
        {
            _log.LogDebug("{Host}:{Port} couldn't be reached in time", host, port);
        }
        finally
        {
            await timeout.CancelAsync().ConfigureAwait(false);
            await timer.ConfigureAwait(false);
        }

        link?.Dispose();
        return null;
    }

    /// <summary>Returns the timeout for connecting to one server, in milliseconds. The value is a fraction of the
    /// session timeout, so that the client has time to try every server. The client uses the same timeout for its
    /// request to close the session.</summary>
    private long ConnectTimeoutMs() => Math.Max(100, TimeoutMs / Math.Max(2, Servers.Length));

    private async Task<bool> HandshakeAsync(ServerLink link)
    {
        link.Frames.Begin();
        new JuteWriter(link.Frames).Write(new ConnectRequest
        {
            LastZxidSeen = _lastZxid,
            TimeOutMs = _settings.SessionTimeoutMs,
            SessionId = SessionId,
            Password = SessionId == 0 ? Blob.Wrap(new byte[16]) : Password,
            ReadOnly = false,
        });
        link.Frames.End();
        link.Frames.Flush();
        if (!await link.Reader.ReadAsync().ConfigureAwait(false) || !link.Reader.TryRead(out var frame))
            throw new IOException("the server closed the connection without a response");

        var answer = new JuteReader(frame.Span).Read<ConnectResponse>();
        if (answer.TimeOutMs > 0)
        {
            (SessionId, Password, TimeoutMs) = (answer.SessionId, answer.Password, answer.TimeOutMs);
            if (_settings.Login is { } login && !await LogInAsync(link, login).ConfigureAwait(false)) return false;
            link.LastHeardMs = _clock.NowMs;
            _refusals.Clear();
            return true;
        }

        if (SessionId != 0)
        {
            _log.LogWarning("the ensemble has expired session 0x{Session:x}", SessionId);
            Become(ClientState.Expired);
        }

        return false;
    }

    /// <summary>Handles a server's messages until the connection is lost.</summary>
    private async Task ServeAsync(ServerLink link)
    {
        using var detached = new CancellationTokenSource();
        var why = "the server closed the connection";
        try
        {
            if (!Attach(link)) return;
            _log.LogInformation("{Server} serves session 0x{Session:x}, timeout {Timeout} ms",
                link.Server, SessionId, TimeoutMs);
            _ = EndIfFailsAsync(KeepAliveAsync(link, detached.Token));
            while (await link.Reader.ReadAsync().ConfigureAwait(false))
            {
                link.LastHeardMs = _clock.NowMs;
                while (link.Reader.TryRead(out var frame)) Handle(link, frame.Span);
                if (_silences > 0) lock (_gate) ForgetSilencesIfWorking(link);
            }
        }
        catch (IOException e)
        {
            why = e.Message;
        }
        finally
        {
            await detached.CancelAsync().ConfigureAwait(false);
            Detach(link, why);
        }
    }

    /// <summary>Starts to use a new connection. First sends the credentials, then the watches, and then the requests
    /// that were waiting for a connection.</summary>
    private bool Attach(ServerLink link)
    {
        using var inside = _scope.Enter();
        lock (_gate)
        {
            if (HasEnded) return false;
            foreach (var (scheme, credentials) in _auths)
                link.Send(new Call<AuthPacket, bool>(Opcode.Auth, null,
                    new AuthPacket { Scheme = scheme, Credentials = Blob.Of(credentials) }, NoResult, null));
            foreach (var call in _waiting) if (call.Opcode == Opcode.Auth) link.Send(call);
            SetWatches(link);
            foreach (var call in _waiting) if (call.Opcode != Opcode.Auth) link.Send(call);
            _waiting.Clear();
            _link = link;
            FlushSoon(link);
        }

        Become(ClientState.Connected);
        return true;
    }

    private void Detach(ServerLink link, string why)
    {
        IReadOnlyCollection<Call> lost;
        int? refusedBytes;
        lock (_gate)
        {
            if (_link == link) _link = null;
            lost = link.TakeAll();
            refusedBytes = link.IsAborted ? null : _limit.OnLost(lost, _clock.NowMs);
        }

        if (refusedBytes is not null)
            _log.LogWarning("the ensemble closes the connection on a request of {Bytes} bytes, so the client refuses "
                + "requests of this size. Make the data smaller, or raise jute.maxbuffer on all servers", refusedBytes);
        if (!HasEnded && !_closing)
            _log.LogInformation("{Server} no longer serves session 0x{Session:x}: {Why}", link.Server, SessionId, why);
        Become(ClientState.Disconnected);
        if (IsResponseTooLarge(link, lost.FirstOrDefault())) lost.First().Fail(ZooKeeperError.TooLarge);
        foreach (var call in lost) call.Fail(ZooKeeperError.ConnectionLoss);
        link.Dispose();
    }

    /// <summary>Returns whether a connection has ended at the response to a read, because that was too long.</summary>
    private bool IsResponseTooLarge(ServerLink link, Call? oldest) =>
        oldest?.Opcode is Opcode.GetData or Opcode.GetChildren or Opcode.GetChildren2 or Opcode.GetAcl
        && BinaryPrimitives.TryReadInt32BigEndian(link.Reader.Buffered.Span, out var length)
        && length > _settings.MaxFrameBytes;

    private void Handle(ServerLink link, ReadOnlySpan<byte> frame)
    {
        using var inside = _scope.Enter();
        var reader = new JuteReader(frame);
        var header = reader.Read<ReplyHeader>();
        // More events up to the zxid of an event or of an auth reply may follow, so these zxids don't count as seen.
        if (header.Xid is not (SpecialXid.WatchEvent or SpecialXid.Auth)) _lastZxid = Math.Max(_lastZxid, header.Zxid);
        var error = (ZooKeeperError)header.Error;
        if (error == ZooKeeperError.AuthRequired) EndRefused($"{link.Server} serves only clients that have logged in");
        switch (header.Xid)
        {
            case SpecialXid.Ping: break;
            case SpecialXid.SetWatches: break;
            case SpecialXid.WatchEvent: OnEvent(reader.Read<WatcherEvent>()); break;
            case SpecialXid.Auth: OnAuthAnswer(link, error); break;
            default:
                Call call;
                lock (_gate)
                {
                    call = link.Take(header.Xid);
                    _limit.OnAnswered(call);
                }
                call.Complete(error, ref reader);
                break;
        }
    }

    private void OnEvent(in WatcherEvent change)
    {
        if (Enum.IsDefined((WatchedEventType)change.Type))
            _watches.Fire(new WatchedEvent((WatchedEventType)change.Type, _chroot.ToClientPath(change.Path)));
        else _log.LogDebug("ignores an event of the unknown type {Type} for {Path}", change.Type, change.Path);
    }

    private void OnAuthAnswer(ServerLink link, ZooKeeperError error)
    {
        Call? call;
        lock (_gate) call = link.TakeAuth();
        if (error == ZooKeeperError.Ok)
        {
            call?.Complete(ZooKeeperError.Ok);
            return;
        }

        EndRefused($"{link.Server} refused the client's credentials");
        call?.Fail(error);
        link.Abort();
    }

    private void Submit(Call call)
    {
        lock (_gate)
        {
            if (!HasEnded && !_closing)
            {
                if (_limit.Refuses(call, _clock)) call.Fail(ZooKeeperError.TooLarge);
                else if (_link is { } link)
                {
                    link.Send(call);
                    FlushSoon(link);
                }
                else
                {
                    call.DeadlineMs = _clock.NowMs + TimeoutMs;
                    _waiting.Enqueue(call);
                }

                return;
            }
        }

        call.Fail(ErrorOf(State));
    }

    /// <summary>Schedules a task that sends all requests in the output buffer. Requests that are added before the task
    /// runs are sent in the same write. The caller must hold the client's lock.</summary>
    private void FlushSoon(ServerLink link)
    {
        if (link.IsFlushScheduled) return;
        link.IsFlushScheduled = true;
        _ = EndIfFailsAsync(FlushAsync(link));
    }

    private async Task FlushAsync(ServerLink link)
    {
        await Task.Yield();
        lock (_gate)
        {
            link.IsFlushScheduled = false;
            link.Frames.Flush();
        }
    }

    private void SetWatches(ServerLink link)
    {
        var lists = new List<string>[5];
        for (var i = 0; i < lists.Length; i++) lists[i] = [];
        var bytes = 0;
        foreach (var (kind, path) in _watches.All())
        {
            var serverPath = _chroot.ToServerPath(path);
            lists[(int)kind].Add(serverPath);
            bytes += sizeof(int) + serverPath.Length;
            if (bytes < SetWatchesBytes) continue;
            SendWatches(link, lists);
            foreach (var list in lists) list.Clear();
            bytes = 0;
        }

        if (bytes > 0) SendWatches(link, lists);
    }

    private void SendWatches(ServerLink link, List<string>[] lists)
    {
        var oneShot = new SetWatchesRecord
        {
            LastZxidSeen = _lastZxid,
            Data = [.. lists[(int)ClientWatches.Kind.Data]],
            Exist = [.. lists[(int)ClientWatches.Kind.Exist]],
            Child = [.. lists[(int)ClientWatches.Kind.Child]],
        };
        string[] persistent = [.. lists[(int)ClientWatches.Kind.Persistent]];
        string[] recursive = [.. lists[(int)ClientWatches.Kind.Recursive]];
        if (persistent.Length + recursive.Length == 0)
            link.Send(SpecialXid.SetWatches, Opcode.SetWatches, oneShot);
        else
            link.Send(SpecialXid.SetWatches, Opcode.SetWatches2,
                new SetWatches2Record { OneShot = oneShot, Persistent = persistent, Recursive = recursive });
    }

    /// <summary>Changes the client's state, and raises <see cref="StateChanged"/>. Does nothing if the session has
    /// ended already.</summary>
    private void Become(ClientState state)
    {
        TaskCompletionSource<ClientState> connectResult;
        lock (_gate)
        {
            if (HasEnded || State == state) return;
            State = state;
            if (state == ClientState.Disconnected)
                _connectResult = new(TaskCreationOptions.RunContinuationsAsynchronously);
            connectResult = _connectResult;
        }

        if (HasEnded) _ended.Cancel();
        StateChanged?.Invoke(state);
        if (state != ClientState.Disconnected) connectResult.TrySetResult(state);
    }

    private void FailWaiting(Func<Call, bool> which, ZooKeeperError error)
    {
        List<Call> failed = [];
        lock (_gate)
        {
            for (var i = _waiting.Count; i > 0; i--)
            {
                var call = _waiting.Dequeue();
                if (which(call)) failed.Add(call);
                else _waiting.Enqueue(call);
            }
        }

        foreach (var call in failed) call.Fail(error);
    }

    private async Task WaitForReplyAsync(Task answered)
    {
        using var timer = new CancellationTokenSource();
        await Task.WhenAny(new[] { answered, _clock.Delay(ConnectTimeoutMs(), timer.Token) }).ConfigureAwait(false);
        await timer.CancelAsync().ConfigureAwait(false);
    }

    private Task PauseAsync(long ms) => PauseAsync(ms, _ended.Token);

    private async Task PauseAsync(long ms, CancellationToken ended, bool isPunctual = false)
    {
        try
        {
            await (isPunctual ? _clock.DelayPunctually(ms, ended) : _clock.Delay(ms, ended)).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The caller checks whether to go on.
        }
    }

    private async Task CancelAfterAsync(long ms, CancellationTokenSource source)
    {
        await PauseAsync(ms, source.Token).ConfigureAwait(false);
        await source.CancelAsync().ConfigureAwait(false);
    }
}
