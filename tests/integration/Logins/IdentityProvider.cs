using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Reference.Hosting;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Logins;

/// <summary>Signs tokens, and serves them and its keys over HTTP on loopback. It shares no code with the
/// broker.</summary>
internal sealed class IdentityProvider : IDisposable
{
    public const string Issuer = "test-issuer", Audience = "kafka", ClientSecret = "client-s3cret";

    private static readonly Lazy<RSA> Rsa = new(() => RSA.Create(2048));

    private readonly HttpListener _http = new();
    private readonly string _url = $"http://127.0.0.1:{Ports.Free()}/";
    private readonly IClock _clock;

    public IdentityProvider(IClock clock)
    {
        _clock = clock;
        _http.Prefixes.Add(_url);
        _http.Start();
        _ = ServeAsync();
    }

    /// <summary>The key for ES256. A test can replace it.</summary>
    public (string Id, ECDsa Key) Curve { get; set; } = ("ec", ECDsa.Create(ECCurve.NamedCurves.nistP256));

    public bool IsDown { get; set; }

    /// <summary>Whether requests stay without a response.</summary>
    public bool IsSilent { get; set; }

    /// <summary>The paths of all requests so far.</summary>
    public ConcurrentQueue<string> Asked { get; } = [];

    public string Jwks
    {
        get
        {
            var (rsa, ec) = (Rsa.Value.ExportParameters(false), Curve.Key.ExportParameters(false).Q);
            return $$"""
                {"keys":[
                {"kty":"RSA","kid":"rsa","n":"{{Text(rsa.Modulus!)}}","e":"{{Text(rsa.Exponent!)}}"},
                {"kty":"EC","kid":"{{Curve.Id}}","crv":"P-256","x":"{{Text(ec.X!)}}","y":"{{Text(ec.Y!)}}"}]}
                """;
        }
    }

    public string UrlOf(string path) => _url + path;

    /// <summary>Returns a token that is valid for an hour, unless the claims are changed.</summary>
    public string Token(string subject, Action<JsonObject>? change = null, string algorithm = "RS256")
    {
        var now = _clock.WallMs / 1000;
        JsonObject claims =
            new() { ["sub"] = subject, ["iss"] = Issuer, ["aud"] = Audience, ["iat"] = now, ["exp"] = now + 3600 };
        change?.Invoke(claims);
        var header = $$"""{"alg":"{{algorithm}}","kid":"{{(algorithm == "ES256" ? Curve.Id : "rsa")}}"}""";
        return Sign(header, claims.ToJsonString(), algorithm);
    }

    public string Sign(string header, string claims, string algorithm)
    {
        var signed = $"{Text(Encoding.UTF8.GetBytes(header))}.{Text(Encoding.UTF8.GetBytes(claims))}";
        var bytes = Encoding.UTF8.GetBytes(signed);
        lock (Rsa)
            return signed + "." + Text(algorithm switch
            {
                "RS256" => Rsa.Value.SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1),
                "PS256" => Rsa.Value.SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pss),
                "ES256" => Curve.Key.SignData(bytes, HashAlgorithmName.SHA256),
                "HS256" => HMACSHA256.HashData(Rsa.Value.ExportSubjectPublicKeyInfo(), bytes),
                _ => [],
            });
    }

    public void Dispose() => _http.Close();

    private static string Text(byte[] bytes) => Base64Url.EncodeToString(bytes);

    private async Task ServeAsync()
    {
        while (await Task.WhenAny(_http.GetContextAsync()) is { IsCompletedSuccessfully: true } accepted)
        {
            var context = await accepted;
            Asked.Enqueue(context.Request.Url!.AbsolutePath);
            if (IsSilent) continue;
            var (status, body) = IsDown ? (503, "") : Answer(context.Request);
            (context.Response.StatusCode, context.Response.ContentType) = (status, "application/json");
            if (status == 302) context.Response.RedirectLocation = UrlOf("jwks");
            context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: false);
        }
    }

    private (int Status, string Body) Answer(HttpListenerRequest request)
    {
        if (request.Url!.AbsolutePath == "/jwks") return (200, Jwks);
        if (request.Url.AbsolutePath == "/moved") return (302, "");
        using var form = new StreamReader(request.InputStream);
        var client = Convert.FromBase64String(request.Headers["Authorization"]?["Basic ".Length..] ?? "");
        return Encoding.UTF8.GetString(client).Split(':') is [var id, ClientSecret]
            && form.ReadToEnd().StartsWith("grant_type=client_credentials", StringComparison.Ordinal)
                ? (200, $$"""{"access_token":"{{Token(id)}}","token_type":"bearer","expires_in":3600}""")
                : (401, "");
    }
}
