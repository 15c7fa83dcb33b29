using System.Security.Cryptography;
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

    /// <summary>Stands for a peer whose trust store is unknown. It judges only what a certificate is meant
    /// for.</summary>
    public static readonly TrustStore OfAnybody = new([]);

    /// <summary>Java's limit on a chain, and ours on the search, whose input a stranger chooses.</summary>
    private const int MaxChainLength = 10, MaxPaths = 50;

    /// <summary>Java's clients refuse a message of the handshake beyond 32 KiB.</summary>
    private const int MaxNamesBytes = 30_000;

    /// <summary>What a chain reports if it ends in anything but a trusted, self-signed certificate.</summary>
    private const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    private readonly X509Certificate2Collection? _trusted;

    private TrustStore(X509Certificate2Collection? trusted) => _trusted = trusted;

    /// <summary>The certificates whose names a server tells its clients, so that one with several keys picks the right
    /// one. Null if it can't tell them.</summary>
    public X509Certificate2Collection? Named =>
        _trusted?.Sum(c => c.SubjectName.RawData.Length + 2) <= MaxNamesBytes && !OperatingSystem.IsWindows()
            ? _trusted
            : null;

    /// <exception cref="InvalidDataException">The store can't be used. The message says why.</exception>
    public static TrustStore Of(byte[] bytes, StoreSource source) =>
        StoreContent.Of(bytes, source, wantsKey: false).Certificates is { Count: > 0 } trusted
            ? new(trusted)
            : throw new InvalidDataException("it has no certificate");

    /// <summary>Returns how to build a peer's chain.</summary>
    public X509ChainPolicy PolicyFor(bool peerIsServer)
    {
        var policy = PolicyOf(_trusted);
        policy.ApplicationPolicy.Add(new(peerIsServer ? ForServers : ForClients));
        return policy;
    }

    /// <summary>Returns why a peer isn't trusted, or null if it is.</summary>
    /// <param name="chain">The chain that was built with <see cref="PolicyFor"/> and the peer's certificates.</param>
    /// <param name="peerIsServer">The peer's role.</param>
    /// <param name="keyUsages">The key usages, of which its certificate needs one.</param>
    [Rule("SEC-TLS-1")]
    public string? Refuse(X509Chain chain, bool peerIsServer, X509KeyUsageFlags keyUsages)
    {
        if (chain.ChainElements.Count == 0) return "its certificate can't be read";
        var own = chain.ChainElements[0].Certificate;
        try
        {
            // As in Java, a peer that is in the store stays trusted when it renews its certificate with the same key.
            if (_trusted?.Any(trusted => HaveOneHolder(trusted, own)) == true) return null;
            if (Certificates.WhyNotFor(own, peerIsServer, keyUsages) is { } why)
                return $"the certificate of {Certificates.Show(own)} {why}";
            if (this == OfAnybody || RefusePath(chain) is not { } refusal) return null;
            return PathsFrom(own, chain.ChainPolicy.ExtraStore).Any(IsValid) ? null : refusal;
        }
        catch (CryptographicException)
        {
            return $"the certificate of {Certificates.Show(own)} has a malformed key or extension";
        }
    }

    /// <summary>Returns why a client with this store wouldn't trust a server with the given keys, or null.</summary>
    public string? Refuse(KeyStore keys)
    {
        using var chain = new X509Chain { ChainPolicy = PolicyFor(peerIsServer: true) };
        chain.ChainPolicy.ExtraStore.AddRange(keys.Chain);
        chain.Build(keys.Certificate);
        return Refuse(chain, peerIsServer: true, X509KeyUsageFlags.DigitalSignature);
    }

    /// <summary>Nothing is downloaded, because a stranger's certificate could otherwise make this process call any
    /// address.</summary>
    private static X509ChainPolicy PolicyOf(X509Certificate2Collection? trusted)
    {
        X509ChainPolicy policy =
            new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };
        if (trusted is null) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(trusted);
        policy.ExtraStore.AddRange(trusted);
        return policy;
    }

    /// <summary>As in Java, each certificate of the store is an anchor, even if it isn't self-signed. So the chain
    /// counts only up to the first of them.</summary>
    private string? RefusePath(X509Chain chain)
    {
        var (first, last) = (chain.ChainElements[0], chain.ChainElements[^1]);
        var peer = $"the certificate of {Certificates.Show(first.Certificate)}";
        foreach (var element in chain.ChainElements)
        {
            var isAnchor = _trusted is null
                ? element == last && chain.ChainStatus.All(s => s.Status == X509ChainStatusFlags.NotValidForUsage)
                : IsAnchor(element.Certificate);
            if (WhyInvalid(element, isIssuer: element != first, isAnchor) is { } why)
                return element == first
                    ? $"{peer} {why}"
                    : $"{peer} depends on that of {Certificates.Show(element.Certificate)}, which {why}";
            if (isAnchor) return null;
        }
        return $"{peer} comes from the authority {Properties.Shown(JavaName.Of(last.Certificate.IssuerName))}, which "
            + (_trusted is null ? "the system doesn't trust, and no trust store is set" : "isn't in the trust store");
    }

    /// <summary>Lists the ways in which names lead from a certificate to an anchor. The system tries only one, which
    /// can be wrong if two authorities share a name.</summary>
    private IEnumerable<X509Certificate2[]> PathsFrom(X509Certificate2 own, X509Certificate2Collection known)
    {
        if (_trusted is null) yield break;
        var shown = known.Where(c => !IsAnchor(c)).Take(MaxChainLength).ToList();
        List<X509Certificate2[]> paths = [[own]];
        for (var i = 0; i < Math.Min(paths.Count, MaxPaths); i++)
        {
            var (path, issuer) = (paths[i], JavaName.Of(paths[i][^1].IssuerName));
            foreach (var anchor in _trusted.Where(HasTheName)) yield return [.. path, anchor];
            foreach (var next in shown.Where(c => HasTheName(c) && !path.Any(earlier => AreSame(earlier, c))))
                paths.Add([.. path, next]);

            bool HasTheName(X509Certificate2 c) =>
                issuer.Equals(JavaName.Of(c.SubjectName), StringComparison.OrdinalIgnoreCase);
        }
    }

    private bool IsValid(X509Certificate2[] path)
    {
        using var chain = new X509Chain { ChainPolicy = PolicyOf([path[^1]]) };
        chain.ChainPolicy.ExtraStore.AddRange(path[1..^1]);
        chain.Build(path[0]);
        return chain.ChainElements.Count > 0 && RefusePath(chain) is null;
    }

    private bool IsAnchor(X509Certificate2 certificate) => _trusted?.Any(c => AreSame(c, certificate)) == true;

    private static bool AreSame(X509Certificate2 a, X509Certificate2 b) =>
        a.RawDataMemory.Span.SequenceEqual(b.RawDataMemory.Span);

    private static bool HaveOneHolder(X509Certificate2 a, X509Certificate2 b) =>
        a.SubjectName.RawData.AsSpan().SequenceEqual(b.SubjectName.RawData)
        && a.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(b.PublicKey.ExportSubjectPublicKeyInfo());

    private static X509ChainStatusFlags FaultsOf(X509ChainElement element) =>
        element.ChainElementStatus.Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status);

    /// <summary>An anchor is trusted because it is in the store, so its own signature and dates don't count (RFC 5280,
    /// 6.1).</summary>
    private static string? WhyInvalid(X509ChainElement element, bool isIssuer, bool isAnchor)
    {
        const X509ChainStatusFlags NotOfAnchors = X509ChainStatusFlags.NotTimeValid
            | X509ChainStatusFlags.NotSignatureValid | X509ChainStatusFlags.HasNotSupportedCriticalExtension;

        // .NET demands the peer's extended key usage of its issuers too, which neither Java nor the RFC does.
        var ignored = NoRoot | X509ChainStatusFlags.NotValidForUsage | (isAnchor ? NotOfAnchors : 0);
        var (certificate, faults) = (element.Certificate, FaultsOf(element) & ~ignored);
        if (faults.HasFlag(X509ChainStatusFlags.NotSignatureValid))
            return "has a wrong signature: it may come from another authority of the same name";
        if (faults.HasFlag(X509ChainStatusFlags.NotTimeValid))
            return Certificates.WhyOutOfDate(certificate) ?? "isn't valid at this time";
        if (isIssuer && (certificate.Version >= 3 || !isAnchor)
            && !certificate.Extensions.Any(e => e is X509BasicConstraintsExtension { CertificateAuthority: true }))
            return "isn't that of an authority: it lacks the basic constraint CA:TRUE";
        if (isIssuer && certificate.Extensions.OfType<X509KeyUsageExtension>()
            .Any(e => !e.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign)))
            return "isn't that of an authority: it lacks the key usage keyCertSign";
        return faults != 0 ? $"is invalid ({faults})" : Certificates.WhyWeak(certificate, isAnchor);
    }
}
