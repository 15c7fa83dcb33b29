using System.Net;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Settings;

/// <summary>Where an ensemble server uses TLS, and who may log in.</summary>
internal sealed record EnsembleSecurity
{
    private const string PortKey = "secureClientPort", HostKey = "secureClientPortAddress";

    public static readonly EnsembleSecurity None = new();

    public GateSettings Logins { get; init; } = GateSettings.Open;

    /// <summary>The address where clients connect with TLS only, or null if there is none.</summary>
    public IPEndPoint? SecureAddress { get; init; }

    /// <summary>Whether there is a <c>clientPort</c>. Otherwise <see cref="EnsembleSettings.ClientAddress"/> is the
    /// secure address.</summary>
    public bool HasPlainPort { get; init; } = true;

    /// <summary>Whether the <c>clientPort</c> takes TLS too.</summary>
    public bool UnifiesClientPort { get; init; }

    /// <summary>The stores for clients' connections, or null if none of them uses TLS.</summary>
    public TlsSettings? ClientTls { get; init; }

    /// <summary>The stores for links between servers, or null if none of them uses TLS.</summary>
    public TlsSettings? PeerTls { get; init; }

    /// <summary>Whether the links that this server opens use TLS.</summary>
    public bool DialsWithTls { get; init; }

    /// <summary>Whether this server accepts links without TLS.</summary>
    public bool AcceptsPlainPeers { get; init; } = true;

    /// <summary>Whether the server has TLS, SASL users or a duty to log in.</summary>
    public bool IsOn =>
        (ClientTls ?? PeerTls) is not null || !Logins.Passwords.IsEmpty || !Logins.RequiredSchemes.IsEmpty;

    /// <summary>Reads the settings, and reports each fault to <paramref name="p"/>.</summary>
    /// <param name="p">The file.</param>
    /// <param name="own">The server's own <c>server.N</c> line, if it has one.</param>
    public static EnsembleSecurity Read(Properties p, ServerLine? own)
    {
        var (secure, unified) = (ReadSecureAddress(p), p.Bool("client.portUnification", false));
        var (dials, takesBoth) = (p.Bool("sslQuorum", false), p.Bool("portUnification", false));
        var clientTls = ReadTls(p, "ssl.", secure is not null || unified, $"{PortKey} or client.portUnification");
        var peerTls = ReadTls(p, "ssl.quorum.", dials || takesBoth, "sslQuorum or portUnification");
        return new()
        {
            Logins = ClientLoginKeys.Read(p, asksForCertificates: clientTls is { ClientAuth: not ClientAuth.None }),
            SecureAddress = secure,
            HasPlainPort = OnlyAddress(p, own) is null,
            UnifiesClientPort = unified,
            ClientTls = clientTls,
            PeerTls = peerTls is null ? null : ForPeers(p, peerTls, dials) with { OwnHost = own?.Host },
            DialsWithTls = dials,
            AcceptsPlainPeers = !dials || takesBoth,
        };
    }

    /// <summary>Returns the secure address if clients have no other, and otherwise null.</summary>
    public static IPEndPoint? OnlyAddress(Properties p, ServerLine? own) =>
        p.Find("clientPort") is null && own?.Client is null ? ReadSecureAddress(p) : null;

    private static IPEndPoint? ReadSecureAddress(Properties p)
    {
        var host = p.Text(HostKey, "").Trim('[', ']');
        if (p.Find(PortKey) is null)
        {
            if (host.Length > 0) p.Report(HostKey, $"{HostKey} asks for TLS, but {PortKey} is missing: add it");
            return null;
        }
        var port = p.Int(PortKey, 0, 0, ushort.MaxValue);
        if (port != 0 && p.Find("clientPort") == p.Find(PortKey) && p.Text("clientPortAddress", host) == host)
            p.Report(PortKey, $"{PortKey} equals clientPort: change one, or use client.portUnification=true instead");
        try
        {
            return new(Addresses.Resolve(host), port);
        }
        catch (UserError e)
        {
            p.Report(HostKey, $"{HostKey}: {e.Message}");
            return new(IPAddress.Loopback, port);
        }
    }

    private static TlsSettings? ReadTls(Properties p, string prefix, bool isUsed, string switches)
    {
        var keys = $"{prefix}keyStore.location";
        if (!isUsed)
        {
            if (p.Find(keys) is not null && !AdminTls.Rows.Any(row => p.Bool(row.Name, false)))
                p.Warn(keys, $"{keys} has no effect: for TLS, also set {switches}");
            return null;
        }
        p.Required(keys, $"the file with this server's key and certificate, for the TLS that {switches} asks for");
        var tls = TlsSettings.ReadZooKeeper(p, prefix) with { Roles = TlsRoles.Server };

        // Without a trust store, any certificate that a public authority has sold would get in.
        if (tls.ClientAuth != ClientAuth.None || prefix != "ssl.")
            p.Required($"{prefix}trustStore.location", "the file with the authorities whose certificates are let in");
        return tls;
    }

    private static TlsSettings ForPeers(Properties p, TlsSettings tls, bool dials)
    {
        const string AuthKey = "ssl.quorum.clientAuth", NameKey = "ssl.quorum.hostnameVerification";
        if (tls.ClientAuth != ClientAuth.Required)
            p.Warn(AuthKey, $"{AuthKey}=need applies, because a server without a certificate could be anybody");
        if (!tls.ChecksHostName)
            p.Warn(NameKey, $"{NameKey}=false lets the holder of any trusted certificate vote as any server");
        return tls with { ClientAuth = ClientAuth.Required, Roles = dials ? tls.Roles | TlsRoles.Client : tls.Roles };
    }
}
