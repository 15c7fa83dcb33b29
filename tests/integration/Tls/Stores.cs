using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Hosting;
using Reference.Integration.Kafka;
using static Reference.Integration.Tls.TlsPair;

namespace Reference.Integration.Tls;

public sealed class Stores : IDisposable
{
    private const string Secret = "hunter2", KeySecret = "hunter3";

    private static readonly IssuedCertificate Own = Ours.Issue("CN=server", "localhost");

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData("PEM"), InlineData("encrypted PEM"), InlineData("PKCS12"), InlineData("JKS")]
    [Trait("Setting", "ssl.keystore.password"), Trait("Setting", "ssl.key.password")]
    [Trait("Setting", "ssl.truststore.password")]
    public async Task The_content_of_a_store_decides_its_format(string format)
    {
        File.WriteAllBytes(_folder.At("keys.jks"), KeysAs(format));
        File.WriteAllBytes(_folder.At("trust.jks"), TrustAs(format));
        var settings = Read($"ssl.keystore.location={_folder.At("keys.jks")}", $"ssl.keystore.password={Secret}",
            $"ssl.truststore.location={_folder.At("trust.jks")}", $"ssl.truststore.password={Secret}",
            $"ssl.key.password={KeySecret}", "ssl.keystore.type=JKS", "ssl.client.auth=required");

        using var pair = await OfAsync(settings, settings);

        Assert.Equal("CN=server", (await pair.Server).CertificateSubject);
        Assert.DoesNotContain("hunter", settings.ToString());
    }

    [Theory, InlineData(""), InlineData(" "), InlineData(@"\n")]
    [Trait("Setting", "ssl.keystore.key"), Trait("Setting", "ssl.keystore.certificate.chain")]
    [Trait("Setting", "ssl.truststore.certificates")]
    public async Task PEM_in_a_setting_needs_no_line_breaks(string joint)
    {
        var trusted = CertificateAuthority.Create("other").Pem + Ours.Pem;
        var settings = Read($"ssl.keystore.key={Own.KeyPem.Replace("\n", joint)}",
            $"ssl.keystore.certificate.chain={Own.CertificatePem.Replace("\n", joint)}",
            $"ssl.truststore.certificates={trusted.Replace("\n", joint)}");

        using var pair = await OfAsync(settings, settings);

        Assert.Equal("CN=server", (await pair.Client).CertificateSubject);
        Assert.DoesNotContain("PRIVATE", settings.ToString());
    }

    [Theory]
    [InlineData("JKS", "wrong", KeySecret, "its password is wrong")]
    [InlineData("JKS", Secret, "wrong", "the password of its key is wrong")]
    [InlineData("PKCS12", "wrong", "", "its password is wrong")]
    [InlineData("encrypted PEM", "", "", "the key's password isn't set")]
    [InlineData("encrypted PEM", "", "wrong", "the password of its key is wrong")]
    [InlineData("another key", "", "", "doesn't belong to its first certificate")]
    [InlineData("no key", "", "", "it has no private key")]
    [InlineData("text", "", "", "its format is none of")]
    [InlineData("missing", "", "", "Could not find")]
    public void A_wrong_key_store_is_refused_with_its_name(string format, string password, string ofKey, string cause)
    {
        var file = _folder.At("keys");
        if (format != "missing") File.WriteAllBytes(file, KeysAs(format));

        var error = Assert.Throws<UserError>(() =>
            Read($"ssl.keystore.location={file}", $"ssl.keystore.password={password}", $"ssl.key.password={ofKey}"));

        Assert.StartsWith($"f:1: ssl.keystore.location: the key store {file} can't be used: ", error.Message);
        Assert.Contains(cause, error.Message);
        Assert.DoesNotContain("hunter", error.Message);
    }

    [Theory, InlineData("PEM"), InlineData("PKCS12"), InlineData("JKS")]
    public void A_store_that_is_cut_off_anywhere_is_refused(string format)
    {
        var bytes = KeysAs(format);
        var source = StoreSource.File("f") with { Password = Secret, KeyPassword = KeySecret };
        for (var length = 0; length < bytes.Length - 1; length += 37)
            Assert.Throws<InvalidDataException>(() => KeyStore.Of(bytes[..length], source));
    }

    [Theory, Trait("Setting", "ssl.keystore.type"), Trait("Setting", "ssl.truststore.type")]
    [InlineData("ssl.keystore.type=BCFKS", "one of JKS, PKCS12, PEM")]
    [InlineData("ssl.truststore.type=PKCS11", "one of JKS, PKCS12, PEM")]
    [InlineData("ssl.client.auth=need", "one of none, requested, required")]
    [InlineData("ssl.enabled.protocols=TLSv1.1", "TLSv1.2 or TLSv1.3")]
    [InlineData("ssl.cipher.suites=ECDHE-RSA-AES128-SHA", "standard names")]
    [InlineData("ssl.endpoint.identification.algorithm=none", "empty to check no host names")]
    [InlineData("ssl.truststore.location=a\nssl.truststore.certificates=b", "only one of")]
    public void A_wrong_setting_is_refused_with_advice(string lines, string advice) =>
        Assert.Contains(advice, Assert.Throws<UserError>(() => Read(lines)).Message);

    [Fact, Trait("Rule", "SEC-TLS-3")]
    public async Task A_new_file_applies_to_the_next_handshake_and_a_bad_one_leaves_the_last_in_use()
    {
        var (file, log) = (_folder.At("keys"), new WarningLog());
        SecretFile.Write(file, Own.Pem);
        var settings = SettingsOf(null) with { Keys = StoreSource.File(file), MustTrustItself = true };
        var server = new TlsContext(settings, SystemClock.Instance, log);
        SecretFile.Write(file, Ours.Issue("CN=second", "localhost").Pem);
        Assert.Equal("CN=second", await Shown());
        Assert.True(log.IsEmpty);

        var past = DateTimeOffset.UtcNow.AddHours(-1);
        (string? Text, string Cause)[] bad =
        [
            (Own.Pem[..300], "no certificate"), (null, "Could not find"),
            (Ours.Issue("CN=old", ["localhost"], past.AddHours(-1), past).Pem, "expired"),
            (CertificateAuthority.Create("theirs").Issue("CN=eve", "localhost").Pem, "isn't in the trust store"),
        ];
        foreach (var (text, cause) in bad)
        {
            if (text is null) File.Delete(file);
            else SecretFile.Write(file, text);
            Assert.Equal(("CN=second", "CN=second"), (await Shown(), await Shown()));
            Assert.Matches($"^the key store {file} .*{cause}.*previous one stays", await log.NextAsync());
            Assert.True(log.IsEmpty);
        }

        async Task<string?> Shown()
        {
            using var pair = await OfAsync(ContextOf(SettingsOf(Own)), server);
            return (await pair.Client).CertificateSubject;
        }
    }

    [Fact, Trait("Rule", "SEC-TLS-3")]
    public void A_certificate_that_comes_before_its_authority_is_taken_with_it()
    {
        var (keys, trust, next) = (_folder.At("keys"), _folder.At("trust"), CertificateAuthority.Create("next"));
        SecretFile.Write(keys, Own.Pem);
        SecretFile.Write(trust, Ours.Pem);
        var stores = ContextOf(
            new() { Keys = StoreSource.File(keys), Trust = StoreSource.File(trust), MustTrustItself = true }).Stores;

        SecretFile.Write(keys, next.Issue("CN=server").Pem);
        Assert.Equal("CN=ours", stores.Current.Keys!.Certificate.Issuer);
        SecretFile.Write(trust, next.Pem);
        Assert.Equal("CN=next", stores.Current.Keys!.Certificate.Issuer);
    }

    [Theory]
    [InlineData("CN=a, O=\"Acme, Inc.\", S=Berlin, C=DE", @"CN=a,O=Acme\, Inc.,ST=Berlin,C=DE")]
    [InlineData("E=a@b.c, CN=Jürgen, DC=x", "1.2.840.113549.1.9.1=#16056140622e63,CN=Jürgen,DC=x")]
    [InlineData("CN=\" a+b=c;#<> \"", @"CN=\ a\+b\=c\;\#\<\>\ ")]
    public void A_subject_is_spelt_as_Java_spells_it(string dotnet, string java) =>
        Assert.Equal(java, JavaName.Of(new(dotnet)));

    [Fact]
    public void Values_of_one_part_of_a_subject_are_joined_by_a_plus()
    {
        var name = new AsnWriter(AsnEncodingRules.DER);
        using (name.PushSequence())
        using (name.PushSetOf())
        {
            foreach (var type in new[] { "2.5.4.3", "2.5.4.11" })
            {
                using var pair = name.PushSequence();
                name.WriteObjectIdentifier(type);
                name.WriteCharacterString(UniversalTagNumber.UTF8String, "a\0");
            }
        }
        Assert.Equal(@"CN=a\00+OU=a\00", JavaName.Of(new(name.Encode())));
    }

    [Theory]
    [InlineData("DEFAULT", "CN=Al,OU=Ops")]
    [InlineData("RULE:^CN=(.*?),OU=Dev$/$1/, RULE:^CN=(.*?),OU=(.*)$/$1@$2/L,DEFAULT", "al@ops")]
    [InlineData(@"RULE:CN=([^,]*),.*/a\/$12$4/U", "A/AL2$4")]
    [InlineData("RULE:CN=Al/x/", null)]
    public void The_first_rule_that_matches_the_whole_subject_gives_the_name(string rules, string? name) =>
        Assert.Equal(name, PrincipalRules.Parse(rules)!.NameOf("CN=Al,OU=Ops"));

    [Theory, InlineData("RULE:a/b"), InlineData("RULE:(/b/"), InlineData("default"), InlineData("DEFAULT,RULE:a/b/X")]
    public void Malformed_rules_are_refused(string rules) => Assert.Null(PrincipalRules.Parse(rules));

    private static TlsSettings Read(params string[] lines) => TlsSettings.Read(TestSettings.Parse("f", lines), "");

    private static byte[] KeysAs(string format)
    {
        using var own = X509Certificate2.CreateFromPem(Own.CertificatePem, Own.KeyPem);
        var key = PrivateKeyFactory.CreateKey(own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKey());
        var (certificate, bytes) = (DotNetUtilities.FromX509Certificate(own), new MemoryStream());
        switch (format)
        {
            case "JKS":
                var jks = new JksStore();
                jks.SetKeyEntry("own", key, KeySecret.ToCharArray(), [certificate]);
                jks.Save(bytes, Secret.ToCharArray());
                return bytes.ToArray();
            case "PKCS12":
                var pkcs12 = new Pkcs12StoreBuilder().Build();
                pkcs12.SetKeyEntry("own", new(key), [new(certificate)]);
                pkcs12.Save(bytes, Secret.ToCharArray(), new());
                return bytes.ToArray();
        }
        return Encoding.UTF8.GetBytes(format switch
        {
            "PEM" => Own.Pem,
            "encrypted PEM" => Own.CertificatePem + own.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(
                KeySecret, new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000)),
            "another key" => Ours.Issue("CN=other").KeyPem + Own.CertificatePem,
            "no key" => Own.CertificatePem,
            _ => $"password={Secret}",
        });
    }

    private static byte[] TrustAs(string format)
    {
        using var authority = X509Certificate2.CreateFromPem(Ours.Pem);
        if (format == "PKCS12") return authority.Export(X509ContentType.Pkcs12, Secret);
        if (format != "JKS") return Encoding.UTF8.GetBytes(Ours.Pem);
        var (jks, bytes) = (new JksStore(), new MemoryStream());
        jks.SetCertificateEntry("ours", DotNetUtilities.FromX509Certificate(authority));
        jks.Save(bytes, Secret.ToCharArray());
        return bytes.ToArray();
    }
}
