using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Integration.Hosting;

namespace Reference.Integration.ZooKeeper.Security;

/// <summary>A folder with an authority, certificates and JAAS files, and the lines that name them.</summary>
internal sealed class Credentials : IDisposable
{
    public const string Password = "s3cret-of-ann", Host = "127.0.0.1";
    public const string Provider = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

    /// <summary>The users of <see cref="Users"/> all have <see cref="Password"/>, but for this one.</summary>
    public static readonly (string Name, string Password) Foreign = ("jürgen", "größe\"n,€");

    public Credentials() => Trust = Write("ca.pem", Authority.Pem);

    public TemporaryFolder Folder { get; } = new();

    public CertificateAuthority Authority { get; } = CertificateAuthority.Create("tests");

    public string Trust { get; }

    public string Data => Folder.At("data");

    /// <summary>The line that gives a server its SASL users.</summary>
    public string Users => $"java.security.auth.login.config={Jaas()}";

    /// <summary>The lines that open a secure port.</summary>
    public string[] SecurePort =>
        ["secureClientPort=0", $"secureClientPortAddress={Host}", .. Stores("ssl.", Keys("CN=server", Host))];

    public static ZooKeeperClientSettings As(ZooKeeperClientSettings settings, string user,
        string password = Password) => settings with { Login = new(user, password) };

    public static async Task<ZooKeeperClient> ConnectAsync(object address,
        Func<ZooKeeperClientSettings, ZooKeeperClientSettings>? change = null)
    {
        var client = Start(address, change);
        try
        {
            await client.WaitConnectedAsync(60_000);
            return client;
        }
        catch (ZooKeeperException)
        {
            await client.DisposeAsync();
            throw;
        }
    }

    public static ZooKeeperClient Start(object address, Func<ZooKeeperClientSettings, ZooKeeperClientSettings>? change)
    {
        var settings = new ZooKeeperClientSettings { Connect = $"{address}", SessionTimeoutMs = 20_000 };
        var client = new ZooKeeperClient(
            change?.Invoke(settings) ?? settings, TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        client.Start();
        return client;
    }

    public static async Task<ZooKeeperError> ErrorOfAsync(Task request) =>
        await Record.ExceptionAsync(() => request) is { } e
            ? Assert.IsAssignableFrom<ZooKeeperException>(e).Error
            : ZooKeeperError.Ok;

    /// <summary>Writes a JAAS file for both servers and clients, and returns its path.</summary>
    public string Jaas(string password = Password) => Write($"{Guid.NewGuid():N}.jaas", $$"""
        Server {
            org.apache.zookeeper.server.auth.DigestLoginModule required
            user_ann="{{Password}}" user_bob="{{Password}}" user_super="{{Password}}"
            "user_{{Foreign.Name}}"="{{Foreign.Password.Replace("\"", "\\\"", StringComparison.Ordinal)}}";
        };
        Other { org.apache.zookeeper.server.auth.DigestLoginModule required user_eve="{{Password}}"; };
        Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="ann" password="{{password}}"; };
        Bob {
            org.apache.kafka.common.security.plain.PlainLoginModule required username="bob" password="{{password}}";
        };
        """);

    /// <summary>Issues a certificate, and returns the path of its key store.</summary>
    public string Keys(string subject, params string[] hosts) =>
        Write($"{Guid.NewGuid():N}.pem", Authority.Issue(subject, hosts).Pem);

    /// <summary>Returns the path of a PKCS12 file with a key, its certificate and the authority's.</summary>
    public string Pkcs12(string subject)
    {
        var issued = Authority.Issue(subject);
        X509Certificate2Collection all = [X509Certificate2.CreateFromPem(issued.CertificatePem, issued.KeyPem)];
        all.ImportFromPem(Authority.Pem);
        File.WriteAllBytes(Folder.At("store.p12"), all.Export(X509ContentType.Pkcs12, Password)!);
        return Folder.At("store.p12");
    }

    public string[] Stores(string prefix, string keys) =>
        [$"{prefix}keyStore.location={keys}", $"{prefix}trustStore.location={Trust}"];

    public TlsContext Tls(string? keys, Func<TlsSettings, TlsSettings>? change = null)
    {
        var settings = new TlsSettings
        {
            Keys = keys is null ? null : StoreSource.File(keys),
            Trust = StoreSource.File(Trust),
        };
        return new(change?.Invoke(settings) ?? settings, SystemClock.Instance, NullLogger.Instance);
    }

    public string Write(string name, string text)
    {
        SecretFile.Write(Folder.At(name), text);
        return Folder.At(name);
    }

    public void Dispose() => Folder.Dispose();
}
