using System.Net.Security;
using System.Security.Authentication;

namespace Reference.Hosting.Tls;

/// <summary>Whether a server asks its clients for a certificate.</summary>
internal enum ClientAuth
{
    None,

    /// <summary>A client may come without a certificate, but one that it shows must be trusted.</summary>
    Requested,

    Required,
}

/// <summary>The sides that a process takes in handshakes.</summary>
[Flags]
internal enum TlsRoles
{
    None = 0,
    Server = 1,
    Client = 2,
}

/// <summary>The TLS settings of one port, or of the connections that a process opens.</summary>
internal sealed record TlsSettings
{
    /// <summary>The own certificate and its key. A server needs one.</summary>
    public StoreSource? Keys { get; init; }

    /// <summary>The trusted certificates, or null for those of the operating system.</summary>
    public StoreSource? Trust { get; init; }

    public ClientAuth ClientAuth { get; init; }

    /// <summary>Whether a server's certificate must name the host to which this process has connected.</summary>
    public bool ChecksHostName { get; init; } = true;

    public SslProtocols Protocols { get; init; } = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>The allowed cipher suites, or none for the defaults of the system.</summary>
    public ImmutableArray<TlsCipherSuite> CipherSuites
    {
        get;
        init => (field, SuitesPolicy) =
            (value, value.IsEmpty || OperatingSystem.IsWindows() ? null : new CipherSuitesPolicy(value));
    } = [];

    /// <summary>The versions that have a cipher suite. Offering another would make each handshake fail.</summary>
    public SslProtocols UsableProtocols => CipherSuites.IsEmpty ? Protocols : Protocols & CipherSuites.Aggregate(
        SslProtocols.None, (all, suite) => all | ((int)suite >> 8 == 0x13 ? SslProtocols.Tls13 : SslProtocols.Tls12));

    /// <summary>The cipher suites in the form that a handshake needs, or null for the defaults.</summary>
    public CipherSuitesPolicy? SuitesPolicy { get; private init; }

    /// <summary>The roles in which the stores are tried before they are used.</summary>
    public TlsRoles Roles { get; init; }

    /// <summary>The host that the other servers dial and check, if there is one.</summary>
    public string? OwnHost { get; init; }

    /// <summary>Whether hosts are checked as ZooKeeper checks them.</summary>
    public bool IsOfZooKeeper { get; init; }

    /// <summary>Why a certificate that replaces the own one needs the same subject, or null if it doesn't. The words
    /// follow "which".</summary>
    public string? WhySubjectStays { get; init; }

    /// <summary>Whether a certificate that replaces the own one may lack some of its hosts.</summary>
    public bool AllowsFewerHosts { get; init; } = true;

    /// <summary>Whether the trust store must accept the own certificate, as between servers that share their
    /// settings.</summary>
    public bool MustTrustItself { get; init; }

    /// <summary>Reads Kafka's <c>ssl.*</c> keys, and reports stores that can't be opened.</summary>
    /// <param name="p">The file.</param>
    /// <param name="prefixes">What may stand before <c>ssl.</c>. The first prefix that has a key gives its
    /// value.</param>
    public static TlsSettings Read(Properties p, params string[] prefixes) => new TlsKeys(p, prefixes).ReadKafka();

    /// <summary>Reads ZooKeeper's keys, and reports stores that can't be opened.</summary>
    /// <param name="p">The file.</param>
    /// <param name="prefixes">Such as <c>ssl.</c> or <c>ssl.quorum.</c>. The first prefix that has a key gives its
    /// value.</param>
    public static TlsSettings ReadZooKeeper(Properties p, params string[] prefixes) =>
        new TlsKeys(p, prefixes).ReadZooKeeper();
}
