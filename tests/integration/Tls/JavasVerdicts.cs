using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Reference.Hosting.Tls;
using static System.Security.Cryptography.X509Certificates.X509KeyUsageFlags;
using static Reference.Integration.Tls.Minted;
using static Reference.Integration.Tls.TlsPair;

namespace Reference.Integration.Tls;

/// <summary>Tests which certificates are accepted. The verdicts are those of Java 17's PKIX trust manager and of its
/// check of host names.</summary>
public sealed class JavasVerdicts
{
    private static readonly Minted Root = Authority("root");
    private static readonly TlsSettings Good = SettingsOf(Ours.Issue("CN=good")) with { ChecksHostName = false };

    [Theory, Trait("Rule", "SEC-TLS-1")]
    [InlineData("no extensions", true, true)]
    [InlineData("only serverAuth", false, true), InlineData("only clientAuth", true, false)]
    [InlineData("any extended usage", true, true), InlineData("only for signing code", false, false)]
    [InlineData("a key that may not sign", false, false), InlineData("Netscape's type for servers", false, true)]
    [InlineData("an unknown critical extension", false, false), InlineData("an authority as the peer", true, true)]
    [InlineData("an issuer with only serverAuth", true, true), InlineData("an issuer that may not sign", false, false)]
    [InlineData("an issuer without constraints", false, false), InlineData("too long a path", false, false)]
    [InlineData("an expired issuer", false, false), InlineData("an issuer that is expired and renewed", true, true)]
    [InlineData("a permitted name", true, true), InlineData("a name that isn't permitted", false, false)]
    [InlineData("issuers out of order", true, true), InlineData("a missing issuer", false, false)]
    [InlineData("the first of two roots with one name", true, true)]
    [InlineData("the second of two roots with one name", true, true)]
    [InlineData("neither of two roots with one name", false, false)]
    [InlineData("an issuer under the second of two roots with one name", true, true)]
    [InlineData("an issuer with the name of a trusted one", true, true)]
    [InlineData("an expired root", true, true), InlineData("a root that is no authority", false, false)]
    [InlineData("a root without constraints", false, false), InlineData("a root that another has signed", true, true)]
    [InlineData("a trusted peer that has expired", true, true)]
    [InlineData("a trusted peer with only serverAuth", true, true)]
    [InlineData("a stranger with the name of a trusted peer", false, false)]
    [InlineData("a trusted peer that is renewed with its key", true, true)]
    [Trait("Tier", "Full")]
    public async Task A_chain_is_judged_as_in_Java(string kind, bool asClient, bool asServer)
    {
        var (chain, trusted) = CaseOf(kind);
        var peer = Good with { Keys = StoreSource.Inline(chain[0].With(chain[1..]).Pem) };
        var judge = Good with { Trust = StoreSource.Inline(string.Concat(trusted.Select(anchor => anchor.Pem))) };

        using var accepted = await OfAsync(peer, judge);
        using var dialled = await OfAsync(judge, peer);

        Assert.Equal((asClient, asServer),
            (accepted.Server.IsCompletedSuccessfully, dialled.Client.IsCompletedSuccessfully));
    }

    [Fact, Trait("Rule", "SEC-TLS-1")]
    public async Task A_server_sends_its_cross_signed_certificate_even_if_it_trusts_the_new_root()
    {
        var next = Authority("next");
        var bridge = Of("CN=next", Root, [IsAuthority], next.Key);
        var server = Good with
        {
            Keys = StoreSource.Inline(Of("CN=server", next).With(bridge).Pem),
            Trust = StoreSource.Inline(Root.Pem + next.Pem),
        };
        var client = SettingsOf(Of("CN=alice", Root).With(), Root.Pem) with { ChecksHostName = false };

        using var pair = await OfAsync(client, server);

        Assert.True(pair.Client.IsCompletedSuccessfully && pair.Server.IsCompletedSuccessfully);
    }

    /// <summary>OpenSSL doesn't send such certificates, so there is no handshake.</summary>
    [Theory, Trait("Rule", "SEC-TLS-1")]
    [InlineData("SHA-1", true), InlineData("MD5", false), InlineData("a root that signs itself with MD5", true)]
    [InlineData("1024 bits", true), InlineData("768 bits", false), InlineData("a root of 768 bits", false)]
    public void A_weak_algorithm_is_judged_as_in_Java(string kind, bool isAccepted)
    {
        var (chain, trusted) = CaseOf(kind);
        var (keys, trust) = (StoreSource.Inline(chain[0].With().Pem), StoreSource.Inline(trusted[0].Pem));

        Assert.Equal(isAccepted, TrustStore.Of(trust.Read(), trust).Refuse(KeyStore.Of(keys.Read(), keys)) is null);
    }

    [Theory, Trait("Rule", "SEC-TLS-2")]
    [InlineData("CN=x", "*.a.test", "b.a.test", true), InlineData("CN=x", "*.a.test", "c.b.a.test", false)]
    [InlineData("CN=x", "*.a.test", "a.test", false), InlineData("CN=x", "kafka-*.a.test", "KAFKA-1.A.test", true)]
    [InlineData("CN=x", "k*a.a.test", "kafka1.a.test", false)]
    [InlineData("CN=x", "*", "b", false), InlineData("CN=x", "b*", "b1", false)]
    [InlineData("CN=x", "b.test", "b.test.", true), InlineData("CN=x", "bücher.test", "xn--bcher-kva.test", true)]
    [InlineData("CN=b.test", "", "b.test", true), InlineData("CN=*.a.test", "", "b.a.test", true)]
    [InlineData("CN=b.test", "c.test", "b.test", false), InlineData("CN=b.test", "127.0.0.1", "b.test", true)]
    [InlineData("CN=b.test, CN=c.test", "", "b.test", true), InlineData("CN=b.test, CN=c.test", "", "c.test", false)]
    [InlineData("CN=127.0.0.1", "", "127.0.0.1", false), InlineData("CN=x", "*.0.0.1", "127.0.0.1", false)]
    [InlineData("CN=x", "::1", "[0:0:0:0:0:0:0:1]", true), InlineData("CN=x", "127.0.0.1", "::ffff:127.0.0.1", true)]
    public void A_host_is_judged_as_in_Java(string subject, string named, string host, bool isAccepted) =>
        Assert.Equal(isAccepted,
            Certificates.IsFor(Of(subject, Root, named == "" ? [] : [Hosts(named)]).Certificate, host));

    /// <summary>Some authorities write a <c>*</c> into a PrintableString, which can't have one.</summary>
    [Fact, Trait("Rule", "SEC-TLS-2")]
    public void A_malformed_common_name_does_not_spoil_the_alternative_names()
    {
        X500DistinguishedName subject = new([0x30, 12, 0x31, 10, 0x30, 8, 6, 3, 0x55, 4, 3, 0x13, 1, (byte)'*']);
        var request = new CertificateRequest(subject, (ECDsa)Root.Key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(Hosts("b.test"));
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));

        Assert.True(Certificates.IsFor(certificate, "b.test"));
    }

    /// <summary>Java 17 takes it, but neither RFC 6125 nor Java 25 does.</summary>
    [Fact, Trait("Rule", "SEC-TLS-2")]
    public void A_wildcard_counts_only_in_the_first_label() =>
        Assert.False(Certificates.IsFor(Of("CN=x", Root, [Hosts("b.*.test")]).Certificate, "b.a.test"));

    private static (Minted[] Chain, Minted[] Trusted) CaseOf(string kind)
    {
        var (twin, branch) = (Authority("root"), Authority("branch", Root));
        // A name constraint that permits the hosts below a.test.
        X509Extension permits = new("2.5.29.30", [0x30, 12, 0xA0, 10, 0x30, 8, 0x82, 6, .. "a.test"u8], true);
        return kind switch
        {
            "no extensions" => Peer(),
            "only serverAuth" => Peer(Usage(TrustStore.ForServers)),
            "only clientAuth" => Peer(Usage(TrustStore.ForClients)),
            "any extended usage" => Peer(Usage("2.5.29.37.0")),
            "only for signing code" => Peer(Usage("1.3.6.1.5.5.7.3.3")),
            "a key that may not sign" => Peer(Usage(NonRepudiation)),
            "Netscape's type for servers" => Peer(new X509Extension("2.16.840.1.113730.1.1", [3, 2, 6, 0x40], false)),
            "an unknown critical extension" => Peer(new X509Extension("1.2.3.4", [5, 0], true)),
            "an authority as the peer" => Peer(IsAuthority),
            "an issuer with only serverAuth" => Via(Authority("i", Root, Usage(TrustStore.ForServers))),
            "an issuer that may not sign" => Via(Authority("i", Root, Usage(DigitalSignature))),
            "an issuer without constraints" => Via(Of("CN=i", Root, [Usage(KeyCertSign)])),
            "too long a path" when Of("CN=i", Root, [new X509BasicConstraintsExtension(true, true, 0, true)]) is var i
                => Via(Authority("j", i), i),
            "an expired issuer" => Via(Of("CN=i", Root, [IsAuthority], isExpired: true)),
            "an issuer that is expired and renewed" =>
                Via(Of("CN=branch", Root, [IsAuthority], branch.Key, isExpired: true), branch),
            "a permitted name" or "a name that isn't permitted" when Authority("i", Root, permits) is var i =>
                ([Of("CN=peer", i, [Hosts(kind == "a permitted name" ? "b.a.test" : "b.test")]), i], [Root]),
            "issuers out of order" when Authority("j", branch) is var j => ([Of("CN=peer", j), branch, j], [Root]),
            "a missing issuer" => ([Of("CN=peer", branch)], [Root]),
            "the first of two roots with one name" => ([Of("CN=peer", Root)], [Root, twin]),
            "the second of two roots with one name" => ([Of("CN=peer", twin)], [Root, twin]),
            "neither of two roots with one name" => ([Of("CN=peer", Authority("root"))], [Root, twin]),
            "an issuer under the second of two roots with one name" => (Via(branch).Item1, [twin, Root]),
            "an issuer with the name of a trusted one" => (Via(branch).Item1, [Authority("branch", Root), Root]),
            "an expired root" => Under(Of("CN=r", null, [IsAuthority], isExpired: true)),
            "a root that is no authority" => Under(Of("CN=r", null, [new X509BasicConstraintsExtension()])),
            "a root without constraints" => Under(Of("CN=r", null, [Usage(KeyCertSign)])),
            "a root that another has signed" => Via(branch, Of("CN=root", Authority("old"), [IsAuthority], Root.Key)),
            "a trusted peer that has expired" => Pinned(Of("CN=peer", null, isExpired: true)),
            "a trusted peer with only serverAuth" => Pinned(Of("CN=peer", null, [Usage(TrustStore.ForServers)])),
            "a stranger with the name of a trusted peer" => ([Of("CN=peer", null)], [Of("CN=peer", null)]),
            "a trusted peer that is renewed with its key" when Of("CN=peer", null) is var old =>
                ([Of("CN=peer", null, key: old.Key)], [old]),
            "SHA-1" or "MD5" when Of("CN=r", null, [IsAuthority], Rsa.Value) is var r =>
                ([Of("CN=peer", r, weakHash: kind.Replace("-", ""))], [r]),
            "a root that signs itself with MD5" => Under(Of("CN=r", null, [IsAuthority], Rsa.Value, "MD5")),
            "1024 bits" => ([Of("CN=peer", Root, key: RSA.Create(1024))], [Root]),
            "768 bits" => ([Of("CN=peer", Root, key: RSA.Create(768))], [Root]),
            "a root of 768 bits" => Under(Of("CN=r", null, [IsAuthority], RSA.Create(768))),
            _ => throw new ArgumentException(kind),
        };

        static (Minted[], Minted[]) Peer(params X509Extension[] its) => ([Of("CN=peer", Root, its)], [Root]);

        static (Minted[], Minted[]) Via(params Minted[] issuers) => ([Of("CN=peer", issuers[0]), .. issuers], [Root]);

        static (Minted[], Minted[]) Under(Minted root) => ([Of("CN=peer", root)], [root]);

        static (Minted[], Minted[]) Pinned(Minted peer) => ([peer], [peer]);
    }
}
