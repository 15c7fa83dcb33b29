using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Hosting.Tls;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Peers;

/// <summary>Connects this server with all other servers of the ensemble. In each pair of servers, the server with the
/// higher id opens the connection, and opens a new connection if the old one is lost. An observer opens the
/// connections to all voters.</summary>
public sealed partial class PeerPort : IDisposable
{
    private const long FirstPauseMs = 10, MaxPauseMs = 100;
    private const int ReadAhead = 64 * 1024;
    private const int ProbeSeconds = 2;
    private const int BetweenReportsMs = 60_000, MaxReported = 100;

    private readonly NodeId _self;
    private readonly EnsembleSettings _settings;
    private readonly ImmutableSortedSet<NodeId> _members;
    private readonly INetwork _network;
    private readonly IClock _clock;
    private readonly ILogger _logger;
    private readonly ILinkEvents _events;
    private readonly Action<PeerLink> _opened;
    private readonly IListener? _listener;
    private readonly CancellationTokenSource _ended = new();
    private readonly long _incarnation;
    private readonly HashSet<string> _reported = [];
    private long _forgetMs;

    /// <summary>When the event loop got the oldest ping that it hasn't answered.</summary>
    private long _pingedMs = long.MaxValue;

    /// <param name="settings">The settings, with the addresses of all members.</param>
    /// <param name="network">The network that connects the servers.</param>
    /// <param name="clock">The clock for pauses and timeouts.</param>
    /// <param name="events">Receives the events of all links.</param>
    /// <param name="opened">Called with each new link, before the link's first message.</param>
    /// <param name="logger">Logs which servers were refused, and why.</param>
    /// <exception cref="AddressInUseException">Another process listens on this server's port.</exception>
    /// <exception cref="UserError">This machine doesn't have the server's address.</exception>
    public PeerPort(EnsembleSettings settings, INetwork network, IClock clock, ILinkEvents events,
        Action<PeerLink> opened, ILogger logger)
        : this(settings, network, clock, events, opened, logger, allowsChanges: false, FixedAddressOf(settings))
    {
    }

    /// <summary>With <paramref name="allowsChanges"/>, the port does nothing before <see cref="Follow"/>. It listens at
    /// <paramref name="address"/>, if there is one.</summary>
    internal PeerPort(EnsembleSettings settings, INetwork network, IClock clock, ILinkEvents events,
        Action<PeerLink> opened, ILogger logger, bool allowsChanges, (string Host, int Port)? address)
    {
        (_settings, _network, _clock, _events, _opened, _logger) = (settings, network, clock, events, opened, logger);
        _self = new(settings.MyId);
        _members = [.. settings.Servers.Keys.Select(id => new NodeId(id))];
        _incarnation = clock.WallMs;
        if (settings.Security.PeerTls is { } tls) _tls = new(tls, clock, logger);
        if (allowsChanges) _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (address is { } own) _listeners[own] = _listener = Listen(own);
    }

    /// <summary>Returns a task that ends when the server's event loop has handled all earlier inputs.</summary>
    internal Func<Task> PingLoop { get; init; } = () => Task.CompletedTask;

    /// <summary>Connects to other servers and accepts connections from them, until this object is disposed.</summary>
    public async Task RunAsync()
    {
        if (_closed is not null) await _closed.Task.ConfigureAwait(false);
        else
        {
            _running.AddRange(_members.Where(m => m < _self || _settings.IsObserver).Select(DialAsync));
            if (_listener is not null) _running.Add(AcceptAsync(_listener));
        }
        await Tasks.AllOrFirstFailureAsync(_running).ConfigureAwait(false);
    }

    /// <summary>Closes all connections to other servers, and opens no new connections.</summary>
    public void Dispose()
    {
        _ended.Cancel();
        if (_closed is null) _listener?.Dispose();
        else StopFollowing();
    }

    /// <summary>Returns where a server with fixed members listens, or null if no peer connects to it.</summary>
    internal static (string Host, int Port)? FixedAddressOf(EnsembleSettings settings) =>
        settings.Servers.Count + settings.Observers.Count > 1 && !settings.IsObserver
            ? settings.AddressOf(settings.MyId)
            : null;

    private IListener Listen((string Host, int Port) own)
    {
        var orAll = "To listen on all addresses instead, set "
            + (_settings.HostsMachine ? "ListenOnAllAddresses" : "quorumListenOnAllIPs=true");
        var (host, port) = own;
        try
        {
            var address = Addresses.Resolve(_settings.QuorumListenOnAllIPs ? "" : host);
            if (IPAddress.IsLoopback(address) && !IPAddress.TryParse(host, out _)
                && _settings.Servers.Values.Any(other => other.Host != host))
                _logger.LogWarning("{Host} is {Address} here, so only servers on this machine can connect. {Advice}",
                    host, address, orAll);
            return _network.Listen(new(address, port));
        }
        catch (UserError e)
        {
            throw new UserError($"server.{_settings.ConfiguredIdOf(_self.Value)}: {e.Message}. {orAll}");
        }
    }

    private async Task AcceptAsync(IListener listener)
    {
        var acceptor = new Acceptor(listener, _clock, _logger);
        while (await acceptor.AcceptAsync().ConfigureAwait(false) is { } connection) _ = AnswerAsync(connection);
    }

    /// <summary>Returns whether a refusal should be logged. Servers try again ten times a second, so each is logged
    /// about once a minute.</summary>
    private bool IsNews(string refusal)
    {
        lock (_reported)
        {
            if (_clock.NowMs >= _forgetMs || _reported.Count >= MaxReported)
            {
                _reported.Clear();
                _forgetMs = _clock.NowMs + BetweenReportsMs;
            }
            return _reported.Add(refusal);
        }
    }

    private async Task DialAsync(NodeId peer)
    {
        var pause = FirstPauseMs;
        (bool HasFailed, OtherEnsemble? Other) reported = default;
        while (!_ended.IsCancellationRequested && AddressToDial(peer) is var (host, port))
        {
            if (IsLinked(peer))
            {
                reported = default;
                await PauseAsync(MaxPauseMs).ConfigureAwait(false);
                continue;
            }
            var (address, wasOpened, wasRefused) = (Addresses.Join(host, port), false, false);
            OtherEnsemble? other = null;
            try
            {
                using var connection = await ConnectAsync(host, port).ConfigureAwait(false);
                using var end = AbortWhenPortCloses(connection);
                using var claim = ClaimLink(peer, connection, givesWay: true);
                var link = await StartHandshakeAsync(peer, connection, met => other = met).ConfigureAwait(false);
                if (link.Version < Hello.WithBeats) connection.KeepAlive(ProbeSeconds);
                wasOpened = true;
                await RunAsync(link).ConfigureAwait(false);
            }
            catch (IOException e) when (e is MalformedFrameException or TlsException or UnknownHostException)
            {
                if (IsNews($"{peer} {e.Message}"))
                    _logger.LogWarning("no link to server {Peer} at {Address}: {Reason}", peer, address, e.Message);
                wasRefused = true;
            }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                _logger.LogDebug("no link to server {Peer} at {Address}: {Reason}", peer, address, e.Message);
            }
            if (!wasOpened && reported != (true, other)) CallFailed(peer, other);
            reported = (!wasOpened, other);
            if (other is not null) CallBack(peer);
            if (wasRefused && _settings.Security.DialsWithTls)
                await PauseAsync(PauseAfterHandshakeMs).ConfigureAwait(false);
            pause = wasOpened ? FirstPauseMs : Math.Min(pause * 2, MaxPauseMs);
            await PauseAsync(pause).ConfigureAwait(false);
        }
    }

    private async Task RunAsync(PeerLink link)
    {
        using var ended = new CancellationTokenSource();
        var watching = link.Version < Hello.WithBeats ? Task.CompletedTask
            : link.WatchAsync(_clock, _settings.Alarms.Of(Alarm.LeaderSilent), TimeLoopAsync, LoopHangs, ended.Token);
        _opened(link);
        await link.RunAsync().ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await watching.ConfigureAwait(false);
    }

    private async Task TimeLoopAsync()
    {
        Interlocked.CompareExchange(ref _pingedMs, _clock.NowMs, long.MaxValue);
        await PingLoop().ConfigureAwait(false);
        Volatile.Write(ref _pingedMs, long.MaxValue);
    }

    private bool LoopHangs() => Volatile.Read(ref _pingedMs)
        <= _clock.NowMs - (long)Math.Max(_settings.InitLimit, _settings.SyncLimit) * _settings.TickTime;

    private async Task<IConnection> ConnectAsync(string host, int port)
    {
        using var tooLong = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        using var deadline = new Deadline(_clock, _settings.SyncLimit * _settings.TickTime, tooLong.Cancel);
        var network = _settings.Security.DialsWithTls ? _tls!.Over(_network) : _network;
        return await network.ConnectAsync(host, port, tooLong.Token).ConfigureAwait(false);
    }

    private async Task<PeerLink> StartHandshakeAsync(NodeId peer, IConnection connection, Action<OtherEnsemble?> met)
    {
        using var deadline = new Deadline(_clock, _settings.SyncLimit * _settings.TickTime, connection.Abort);
        await SendHelloAsync(connection, peer).ConfigureAwait(false);
        var reader = NewReader(connection);
        var hello = await ReadHelloAsync(reader).ConfigureAwait(false);
        if (hello is null && _view is not null && peer > _self)
            throw new IOException("the other server may prefer its own connection");
        if (hello is null)
            throw new MalformedFrameException("the other server refused the link: its log says why. Perhaps its lines "
                + "don't list this server yet. If the reason is the version of the protocol, the server is too old. "
                + Hello.FullRestart);
        if (hello.From == peer) met(OtherEnsembleOf(hello));
        if (RefusalOf(hello) is { } why) throw new MalformedFrameException(why);
        if (hello.From != peer) throw new MalformedFrameException($"this address belongs to server {hello.From}");
        return LinkTo(hello, connection, reader);
    }

    private async Task AnswerAsync(IConnection connection)
    {
        using var _ = connection;
        using var end = AbortWhenPortCloses(connection);
        Claim? claim = null;
        try
        {
            AddStranger(connection);
            using var secured = await SecureAsync(connection).ConfigureAwait(false);
            if (await AcceptHandshakeAsync(secured, Admit).ConfigureAwait(false) is not { } link) return;
            RemoveStranger(connection);
            await RunAsync(link).ConfigureAwait(false);
        }
        catch (TlsException e)
        {
            Refuse(RefusalKind.Tls, connection.Remote, e.Message);
        }
        catch (MalformedFrameException e)
        {
            if (IsNews($"{connection.Remote.Address} {e.Message}"))
                _logger.LogWarning("refused a link from {Remote}: {Reason}", connection.Remote, e.Message);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            _logger.LogDebug("{Remote} left without a greeting: {Reason}", connection.Remote, e.Message);
        }
        catch (Exception e)
        {
            _logger.LogError(e, "closed the link from {Remote} because of a bug in this server", connection.Remote);
        }
        finally
        {
            RemoveStranger(connection);
            claim?.Dispose();
        }

        void Admit(NodeId peer, IConnection secured) => claim = ClaimLink(peer, secured, givesWay: peer < _self);
    }

    /// <summary>Makes sure that <c>connection</c> is closed when this server stops listening to other servers.
    /// Otherwise, a connection that opens during the shutdown would stay open and block the shutdown for
    /// ever.</summary>
    private AbortRegistration AbortWhenPortCloses(IConnection connection) =>
        new(_ended.Token.Register(connection.Abort));

    private async Task<PeerLink?> AcceptHandshakeAsync(IConnection connection, Action<NodeId, IConnection> admit)
    {
        using var deadline = new Deadline(_clock, _settings.SyncLimit * _settings.TickTime, connection.Abort);
        var reader = NewReader(connection);
        var hello = await ReadHelloAsync(reader).ConfigureAwait(false) ?? throw new IOException("it sent nothing");
        if (RefusalOf(hello) is { } why)
        {
            // Answer anyway, so that a joining server can work out and log why it was refused.
            var isForeign = OtherEnsembleOf(hello) is not null;
            if (isForeign) CallBack(hello.From);
            if (isForeign || hello.Lineage is not null)
                await SendHelloAsync(connection, hello.From).ConfigureAwait(false);
            throw new MalformedFrameException(why);
        }
        if (_view?.Links.Admits(hello.From) == false)
            throw new MalformedFrameException($"the other server has the id {hello.From}, which isn't a member of this "
                + "ensemble. It can join once the server.N lines list it");
        if (MismatchOf(hello, connection) is { } mismatch)
        {
            Refuse(RefusalKind.Tls, connection.Remote, mismatch);
            return null;
        }
        if (hello.From < _self && _members.Contains(hello.From) && _view is null)
            throw new MalformedFrameException($"server {hello.From} tries to connect to server {_self}, but only the "
                + $"server with the higher id may connect");
        admit(hello.From, connection);
        await SendHelloAsync(connection, hello.From).ConfigureAwait(false);
        // The election counts links, so wait for proof that our greeting has arrived (ZAB-LINK-2).
        return await reader.FillAsync(1).ConfigureAwait(false) ? LinkTo(hello, connection, reader) : null;
    }

    private string? RefusalOf(Hello hello) => hello.HostsMachine != _settings.HostsMachine
        ? "one of the two servers serves znodes, and the other a state machine of its own: correct the addresses"
        : OtherEnsembleOf(hello) is { } other ? other.Refusal
        : _view is { } view ? RefusalOf(hello, view)
        : hello.Refusal(_self, _members, isObserver: _settings.Observers.ContainsKey(hello.From.Value));

    private PeerLink LinkTo(Hello hello, IConnection connection, FrameReader reader) =>
        new(hello.From, connection, reader, _events, _logger)
        {
            Version = hello.CommonVersion,
            HostsMachine = hello.HostsMachine,
            AllowsChanges = _view is not null && hello.Lineage is not null,
            ReadsFiles = _view is not null && hello.Lineage is { ReadsFiles: true },
            Origin = OwnOrigin() is null ? null : hello.Origin,
        };

    [Rule("ZAB-LINK-5")]
    private async Task SendHelloAsync(IConnection connection, NodeId to)
    {
        if (LoopHangs()) throw new IOException("this server's event loop hangs");
        IOException? broken = null;
        var writer = new FrameWriter(connection, e => broken = e);
        writer.Begin();
        var view = _view;
        var hello = new Hello(_self, to, _incarnation, view?.Members.Founders ?? _members) { Lineage = view?.Lineage };
        (hello with { HostsMachine = _settings.HostsMachine, Origin = OwnOrigin() }).Write(writer);
        writer.End();
        writer.Flush();
        await writer.DrainedAsync().ConfigureAwait(false);
        if (broken is not null) throw broken;
    }

    /// <remarks>A greeting has a limit of its own, and the buffer grows only as bytes arrive.</remarks>
    [Rule("ZAB-LINK-4")]
    private static FrameReader NewReader(IConnection connection) =>
        new(connection, EnsembleSettings.MaxPeerFrameBytes, ReadAhead);

    /// <summary>Holds a callback that closes a connection when the server stops listening. <c>Dispose</c> unregisters
    /// the callback, and returns immediately even if the callback is running.</summary>
    private readonly struct AbortRegistration(CancellationTokenRegistration registration) : IDisposable
    {
        public void Dispose() => registration.Unregister();
    }

    private async Task PauseAsync(long ms)
    {
        try
        {
            await _clock.Delay(ms, _ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The port is closing; the caller's loop sees that.
        }
    }
}
