using System.Buffers.Binary;
using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Hosting.Tls;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Peers;

/// <summary>This part decides whom the port believes, and limits what others can make it hold.</summary>
public sealed partial class PeerPort
{
    private const int MaxHelloBytes = 16 * 1024, MaxStrangers = 64;
    private const long PauseAfterHandshakeMs = 1000;

    private readonly TlsContext? _tls;

    /// <summary>The connections that haven't greeted yet, the oldest first.</summary>
    private readonly List<IConnection> _strangers = [];

    /// <summary>Gets the refusals of certificates. Without it, they go to the port's own log.</summary>
    internal AuditLog? Audit { get; set; }

    /// <summary>The address where other servers connect, or null if there are none.</summary>
    internal IPEndPoint? Local => _listener?.Local;

    private async Task<IConnection> SecureAsync(IConnection accepted) =>
        _tls is null ? accepted
        : _settings.Security.AcceptsPlainPeers
            ? await _tls.AcceptEitherAsync(accepted, _ended.Token).ConfigureAwait(false)
            : await _tls.AcceptAsync(accepted, _ended.Token).ConfigureAwait(false);

    /// <summary>Returns why a certificate doesn't belong to the server that its holder claims to be, or null.</summary>
    [Rule("SEC-ZK-8")]
    private string? MismatchOf(Hello hello, IConnection connection)
    {
        if (connection is not TlsConnection secured || _tls is not { Settings.ChecksHostName: true }) return null;
        var host = _view is not { } view ? _settings.AddressOf(hello.From.Value).Host
            : view.Contacts.TryGetValue(hello.From, out var known) ? known.Host
            : view.Links.AdmitsUnlisted ? HostOfJoiner(hello.Lineage?.Host ?? "", secured)
            : null;
        var claim = $"it claims to be server.{_settings.ConfiguredIdOf(hello.From.Value)}";
        return host is null ? $"{claim}, whose host this server doesn't know"
            : secured.PeerIs(host) ? null
            : $"{claim}, but its certificate {secured.CertificateSubject} doesn't name the host {host}";
    }

    /// <summary>Returns whether the host in a <c>server.N</c> line is missing from that server's TLS certificate. Only
    /// the certificates of this server and of connected peers can be checked.</summary>
    internal bool LacksCertificate(ServerLine line)
    {
        if (!_settings.Security.DialsWithTls || !_tls!.Settings.ChecksHostName) return false;
        if (line.Node == _self) return !_tls.Stores.IsFor(line.Host);
        lock (_gate)
            return _linked.FindLast(claim => claim.Peer == line.Node)?.Connection is TlsConnection secured
                && !secured.PeerIs(line.Host);
    }

    /// <summary>Returns the host that a joining server's certificate must name. No <c>server.N</c> line lists that
    /// server yet, so the host must be the machine from which it connects. Its own line may have 0.0.0.0, so any name
    /// in the certificate will do that leads to this machine.</summary>
    private static string HostOfJoiner(string claimed, TlsConnection secured)
    {
        var remote = secured.Remote.Address;
        if (remote.IsIPv4MappedToIPv6) remote = remote.MapToIPv4();
        return Names().FirstOrDefault(name => secured.PeerIs(name) && Addresses.Names(name, remote)) ?? $"{remote}";

        IEnumerable<string> Names()
        {
            yield return claimed;
            if (secured.Certificate is not { } certificate) yield break;
            foreach (var name in Certificates.HostsOf(certificate)) yield return name;
            yield return Addresses.NameOf(remote);      // The certificate may have only a name like *.zk.
        }
    }

    /// <summary>Reads the first message. Returns null if the other side leaves without one.</summary>
    [Rule("SEC-ZK-9")]
    private static async Task<Hello?> ReadHelloAsync(FrameReader reader)
    {
        if (await reader.FillAsync(sizeof(int)).ConfigureAwait(false)
            && BinaryPrimitives.ReadInt32BigEndian(reader.Buffered.Span) is > MaxHelloBytes and var length)
            throw new MalformedFrameException(length >> 16 is 0x1503 or 0x1603
                ? "the other side speaks TLS: set portUnification=true on all servers before sslQuorum=true on any"
                : $"a frame has {length} bytes, more than the {MaxHelloBytes} allowed for a greeting");
        return await reader.ReadAsync().ConfigureAwait(false) && reader.TryRead(out var frame)
            ? Hello.Read(frame)
            : null;
    }

    /// <summary>Closes the oldest connection that hasn't finished its handshake. Refusing the newest instead would let
    /// idle connections lock out real peers.</summary>
    [Rule("SEC-ZK-9")]
    private void AddStranger(IConnection connection)
    {
        IConnection oldest;
        lock (_strangers)
        {
            _strangers.Add(connection);
            if (_strangers.Count <= MaxStrangers + _members.Count + _settings.Observers.Count) return;
            oldest = _strangers[0];
            _strangers.RemoveAt(0);
        }
        Refuse(RefusalKind.Limit, oldest.Remote, "too many connections to the port for servers haven't greeted");
        oldest.Abort();
    }

    private void RemoveStranger(IConnection connection)
    {
        lock (_strangers) _strangers.Remove(connection);
    }

    private void Refuse(RefusalKind kind, IPEndPoint remote, string why)
    {
        if (!IsNews($"{remote.Address} {why}")) return;
        if (Audit is { } audit) audit.Refuse(kind, $"a link from {remote}", why);
        else _logger.LogWarning("refused a link from {Remote}: {Reason}", remote, why);
    }
}
