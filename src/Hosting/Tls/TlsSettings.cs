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
    public ImmutableArray<TlsCipherSuite> CipherSuites { get; init; } = [];

    /// <summary>Whether a certificate that replaces the own one may have another subject.</summary>
    public bool AllowsNewSubject { get; init; } = true;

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
