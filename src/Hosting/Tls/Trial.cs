using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Reference.Hosting.Tls;

/// <summary>Tries stores and cipher suites in a real handshake, in memory. Only that shows what the system's library
/// will refuse, such as a certificate that is signed with SHA-1.</summary>
/// <remarks>Each function returns why the handshake fails, or null if it succeeds.</remarks>
internal static class Trial
{
    private static readonly Lazy<KeyStore> Curve = new(() => StandIn(ECDsa.Create(ECCurve.NamedCurves.nistP256)));
    private static readonly Lazy<KeyStore> Rsa = new(() => StandIn(RSA.Create(2048)));

    /// <summary>Tries a server against a client that trusts it, and has no certificate.</summary>
    public static TlsException? AsServer(TlsSettings settings, KeyStore? keys, TrustStore trust)
    {
        if (settings.ClientAuth == ClientAuth.Required) settings = settings with { ClientAuth = ClientAuth.Requested };
        return Between(settings, client: (null, TrustStore.OfAnybody), server: (keys, trust));
    }

    /// <summary>Tries a client against a server that asks for its certificate, and trusts it.</summary>
    public static TlsException? AsClient(TlsSettings settings, KeyStore? keys)
    {
        settings = settings with { ClientAuth = ClientAuth.Requested };
        var failure = Against(Curve.Value);
        if (failure is { IsVerdict: false } && !settings.CipherSuites.IsEmpty) failure = Against(Rsa.Value);

        // A server can trust a self-signed certificate only by having it, and then asks nothing more of it.
        return failure is { IsVerdict: true } && keys?.Certificate.Subject == keys?.Certificate.Issuer ? null : failure;

        TlsException? Against(KeyStore server) =>
            Between(settings, (keys, TrustStore.OfAnybody), (server, TrustStore.OfAnybody));
    }

    /// <summary>The server gets a thread of its own, because the caller may block the whole thread pool.</summary>
    public static TlsException? Between(
        TlsSettings settings, (KeyStore? Keys, TrustStore Trust) client, (KeyStore? Keys, TrustStore Trust) server)
    {
        settings = settings with { ChecksHostName = false };
        HandshakeSide dialling = new(settings, client.Keys, client.Trust);
        HandshakeSide accepting = new(settings, server.Keys, server.Trust);
        using BlockingCollection<byte> there = [], back = [];
        ConcurrentQueue<Exception> failures = [];
        var thread = new Thread(() => Shake(there, back, tls => tls.AuthenticateAsServer(accepting.AsServer())));
        thread.Start();
        Shake(back, there, tls => tls.AuthenticateAsClient(dialling.AsClient("localhost")));
        thread.Join();
        if ((dialling.Refusal ?? accepting.Refusal) is { } refusal) return new(refusal) { IsVerdict = true };
        return failures.TryPeek(out var first) ? new(Explain(first, settings)) : null;

        void Shake(BlockingCollection<byte> incoming, BlockingCollection<byte> outgoing, Action<SslStream> authenticate)
        {
            try
            {
                using var tls = new SslStream(new Wire(incoming, outgoing));
                authenticate(tls);
            }
            catch (Exception e)
            {
                failures.Enqueue(e);
            }
            outgoing.CompleteAdding();
        }
    }

    private static string Explain(Exception e, TlsSettings settings) =>
        $"a trial handshake fails ({e.GetBaseException().Message.Split("::")[^1]}). "
        + (settings.CipherSuites.IsEmpty ? "" : "The cipher suites must fit the key, and be known to the system. ")
        + "Certificates need a hash such as SHA-256, and RSA keys 2048 bits";

    private static KeyStore StandIn(AsymmetricAlgorithm key)
    {
        using var owned = key;
        var request = key is RSA rsa
            ? new CertificateRequest("CN=trial", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new CertificateRequest("CN=trial", (ECDsa)key, HashAlgorithmName.SHA256);
        using var own = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddYears(1));
        var pem = $"{key.ExportPkcs8PrivateKeyPem()}\n{own.ExportCertificatePem()}";
        return KeyStore.Of(Encoding.ASCII.GetBytes(pem), StoreSource.Inline(pem));
    }

    /// <summary>A stream between two threads, whose reads block.</summary>
    private sealed class Wire(BlockingCollection<byte> incoming, BlockingCollection<byte> outgoing) : MemoryStream
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            var read = 0;
            while (read < count && incoming.TryTake(out var next, read == 0 ? Timeout.Infinite : 0))
                buffer[offset + read++] = next;
            return read;
        }

        public override void Write(byte[] buffer, int offset, int count)
        {
            foreach (var next in buffer.AsSpan(offset, count)) outgoing.Add(next);
        }
    }
}
