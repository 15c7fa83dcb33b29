using System.Security.Cryptography.X509Certificates;

namespace Reference.Hosting.Tls;

/// <summary>The certificates that a process trusts, and its judgement of a peer's certificate.</summary>
internal sealed class TrustStore
{
    public const string Kind = "trust store";

    /// <summary>The extended key usages.</summary>
    public const string ForServers = "1.3.6.1.5.5.7.3.1", ForClients = "1.3.6.1.5.5.7.3.2";

    /// <summary>Trusts the authorities that the operating system trusts.</summary>
    public static readonly TrustStore OfSystem = new(null);

    /// <summary>What a chain reports if it ends in anything but a trusted, self-signed certificate.</summary>
    private const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    private readonly X509Certificate2Collection? _trusted;

    private TrustStore(X509Certificate2Collection? trusted) => _trusted = trusted;

    /// <exception cref="InvalidDataException">The store can't be used. The message says why.</exception>
    public static TrustStore Of(byte[] bytes, StoreSource source) =>
        StoreContent.Of(bytes, source, wantsKey: false).Certificates is { Count: > 0 } trusted
            ? new(trusted)
            : throw new InvalidDataException("it has no certificate");

    /// <summary>Returns how to build a peer's chain. Nothing is downloaded, because a stranger's certificate could
    /// otherwise make this process call any address.</summary>
    public X509ChainPolicy PolicyFor(bool peerIsServer)
    {
        var policy = new X509ChainPolicy
        {
            DisableCertificateDownloads = true,
            RevocationMode = X509RevocationMode.NoCheck,
            ApplicationPolicy = { new(peerIsServer ? ForServers : ForClients) },
        };
        if (_trusted is null) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(_trusted);
        policy.ExtraStore.AddRange(_trusted);
        return policy;
    }

    /// <summary>Returns why a peer's chain isn't trusted, or null if it is.</summary>
    /// <remarks>As in Java, each certificate of the store is an anchor, even if it isn't self-signed. So the chain
    /// counts only up to the first of them.</remarks>
    [Rule("SEC-TLS-1")]
    public string? Refuse(X509Chain chain)
    {
        if (chain.ChainElements.Count == 0) return "its certificate can't be read";
        var peer = $"the certificate of {Certificates.Show(chain.ChainElements[0].Certificate)}";
        foreach (var element in chain.ChainElements)
        {
            var faults = element.ChainElementStatus.Aggregate(X509ChainStatusFlags.NoError, (all, s) => all | s.Status);
            var which = element == chain.ChainElements[0]
                ? peer
                : $"{peer} depends on that of {Certificates.Show(element.Certificate)}, which";
            if ((faults & ~NoRoot) != 0) return $"{which} {Explain(faults & ~NoRoot, element.Certificate)}";
            if (IsAnchor(element.Certificate)) return null;
        }
        if (_trusted is null && chain.ChainStatus.Length == 0) return null;
        var issuer = Properties.Shown(JavaName.Of(chain.ChainElements[^1].Certificate.IssuerName));
        return $"{peer} comes from the authority {issuer}, which "
            + (_trusted is null ? "the system doesn't trust, and no trust store is set" : "isn't in the trust store");
    }

    /// <summary>Returns why a client with this store wouldn't trust a server with the given keys, or null.</summary>
    public string? Refuse(KeyStore keys)
    {
        using var chain = new X509Chain { ChainPolicy = PolicyFor(peerIsServer: true) };
        chain.ChainPolicy.ExtraStore.AddRange(keys.Chain);
        chain.Build(keys.Certificate);
        return Refuse(chain);
    }

    private bool IsAnchor(X509Certificate2 certificate) =>
        _trusted?.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span)) == true;

    private static string Explain(X509ChainStatusFlags faults, X509Certificate2 certificate)
    {
        if (faults.HasFlag(X509ChainStatusFlags.NotSignatureValid))
            return "has a wrong signature: it may come from another authority of the same name";
        if (faults.HasFlag(X509ChainStatusFlags.NotTimeValid))
            return Certificates.WhyOutOfDate(certificate) ?? "isn't valid at this time";
        return faults.HasFlag(X509ChainStatusFlags.NotValidForUsage)
            ? "isn't meant for this use: servers need the extended key usage serverAuth, and clients clientAuth"
            : $"is invalid ({faults})";
    }
}
