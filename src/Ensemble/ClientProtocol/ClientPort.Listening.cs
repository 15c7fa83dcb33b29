using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Broadcasting;
using Reference.Ensemble.Peers;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Hosting.Tls;

namespace Reference.Ensemble.ClientProtocol;

/// <summary>This part accepts connections, on the plain port and on the secure one.</summary>
public sealed partial class ClientPort
{
    // A session that has moved lives on, so only a probe ends the connection that its client has left behind.
    private const int ProbeSeconds = 60;

    private readonly CancellationTokenSource _stopping = new();
    private readonly TlsContext? _tls;
    private IListener? _plain, _secure;

    /// <summary>The address and port number where clients connect. It needs TLS only if there is no other.</summary>
    public IPEndPoint Local => (_plain ?? _secure!).Local;

    /// <summary>The address of <c>clientPort</c>, or null if there is none.</summary>
    internal IPEndPoint? PlainAddress => _plain?.Local;

    /// <summary>The address of <c>secureClientPort</c>, or null if there is none.</summary>
    internal IPEndPoint? SecureAddress => _secure?.Local;

    /// <summary>Accepts connections from clients until the port is closed.</summary>
    public Task RunAsync() => _plain is null || _secure is null
        ? AcceptAsync(_plain ?? _secure!)
        : Tasks.AllOrFirstFailureAsync([AcceptAsync(_plain), AcceptAsync(_secure)]);

    /// <summary>Moves the plain port. Open connections stay.</summary>
    internal void MoveTo(INetwork network, IPEndPoint address)
    {
        if (address.Equals(PlainAddress)) return;
        Interlocked.Exchange(ref _plain, network.ListenForClients(address))!.Dispose();
        if (_disposed) StopListening();
        _log.LogInformation("listening for clients on {Address}", PlainAddress);
    }

    private void Listen(INetwork network)
    {
        var security = _settings.Ensemble.Security;
        if (security.HasPlainPort) _plain = network.ListenForClients(_settings.Address);
        if (security.SecureAddress is not { } secure) return;
        try
        {
            _secure = BroadcastHost.OpenPort(secure.Port, () => network.ListenForClients(secure));
        }
        catch (UserError)
        {
            _plain?.Dispose();
            throw;
        }
    }

    private void StopListening()
    {
        _plain?.Dispose();
        _secure?.Dispose();
        if (_tls is not null) _stopping.Cancel();
    }

    private async Task AcceptAsync(IListener listener)
    {
        var acceptor = new Acceptor(listener, _clock, _log);
        while (await acceptor.AcceptAsync().ConfigureAwait(false) is { } accepted)
        {
            if ((_disposed ? "the server is stopping" : AcquireSlot(accepted.Remote.Address)) is { } why)
            {
                if (!_disposed) _audit.Refuse(RefusalKind.Limit, $"{accepted.Remote}", why);
                accepted.Abort();
                continue;
            }

            accepted.KeepAlive(ProbeSeconds);
            var needsTls = listener == _secure;
            _ = needsTls || _settings.Ensemble.Security.UnifiesClientPort
                ? ServeWithTlsAsync(accepted, needsTls)
                : ServeAsync(accepted);
        }
        if (listener != _secure && listener != _plain) await AcceptAsync(_plain!).ConfigureAwait(false);
    }

    private async Task ServeWithTlsAsync(IConnection accepted, bool needsTls)
    {
        var remote = accepted.Remote;
        IConnection secured;
        try
        {
            await Task.Yield();     // a handshake takes milliseconds, in which the port goes on accepting
            secured = needsTls
                ? await _tls!.AcceptAsync(accepted, _stopping.Token).ConfigureAwait(false)
                : await _tls!.AcceptEitherAsync(accepted, _stopping.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (e is TlsException) _audit.Refuse(RefusalKind.Tls, $"{remote}", e.Message);
            else if (e is not (IOException or OperationCanceledException))
                _log.LogError(e, "closed the connection of {Remote} because of a bug in this server", remote);
            accepted.Dispose();
            ReleaseSlot(remote.Address);
            return;
        }
        await ServeAsync(secured).ConfigureAwait(false);
    }
}
