using System.Buffers.Text;
using System.Numerics;
using System.Security.Cryptography;
using System.Text.Json;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Reference.Broker.Logins;

/// <summary>One public key of an identity provider (RFC 7517), with the algorithms that fit it (RFC 7518,
/// 8037).</summary>
internal sealed class SigningKey
{
    private const int MinRsaBits = 2048;

    /// <summary>With a symmetric algorithm, a public key would serve as the secret.</summary>
    public static readonly string[] Algorithms =
        ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"];

    private readonly JsonElement _key;
    private readonly Verifier _verifies;

    private SigningKey(JsonElement key, Verifier verifies) => (_key, _verifies) = (key, verifies);

    private delegate bool Verifier(string algorithm, byte[] text, byte[] signature);

    public string? Id => _key.Text("kid");

    /// <summary>Returns null for a key that is malformed, too short, of an unknown type or not for signatures. A set
    /// may have such keys beside good ones.</summary>
    public static SigningKey? Of(JsonElement key)
    {
        try
        {
            if (key.Text("use") is not (null or "sig") || key.Texts("key_ops")?.Contains("verify") == false)
                return null;
            _ = (key.Text("kid"), key.Text("alg"), key.Text("x5t"), key.Text("x5t#S256"));
            return VerifierOf(key) is { } verifier ? new(key.Clone(), verifier) : null;
        }
        catch (Exception e) when (e is FormatException or InvalidOperationException or CryptographicException
            or ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    public bool HasSigned(BearerToken token) =>
        (token.KeyId is null || token.KeyId == Id) && Agrees("alg", token.Algorithm)
        && Agrees("x5t", token.Thumbprints.Sha1) && Agrees("x5t#S256", token.Thumbprints.Sha256)
        && _verifies(token.Algorithm, token.Signed, token.Signature);

    private bool Agrees(string name, string? value) => value is null || (_key.Text(name) ?? value) == value;

    private static Verifier? VerifierOf(JsonElement key) => (key.Text("kty"), key.Text("crv")) switch
    {
        ("RSA", _) => OfRsa(Number(key, "n"), Number(key, "e")),
        ("EC", "P-256") => OfCurve(key, ECCurve.NamedCurves.nistP256, 32, "ES256"),
        ("EC", "P-384") => OfCurve(key, ECCurve.NamedCurves.nistP384, 48, "ES384"),
        ("EC", "P-521") => OfCurve(key, ECCurve.NamedCurves.nistP521, 66, "ES512"),
        ("OKP", "Ed25519") when Bytes(key, "x") is { Length: 32 } x => (algorithm, text, signature) =>
            algorithm == "EdDSA" && signature.Length == 64 && Ed25519.Verify(signature, 0, x, 0, text, 0, text.Length),
        ("OKP", "Ed448") when Bytes(key, "x") is { Length: 57 } x => (algorithm, text, signature) =>
            algorithm == "EdDSA" && signature.Length == 114
            && Ed448.Verify(signature, 0, x, 0, [], text, 0, text.Length),
        _ => null,
    };

    private static Verifier? OfRsa(byte[] modulus, byte[] exponent)
    {
        if (new BigInteger(modulus, isUnsigned: true, isBigEndian: true).GetBitLength() < MinRsaBits) return null;
        var key = RSA.Create(new RSAParameters { Modulus = modulus, Exponent = exponent });
        return (algorithm, text, signature) => algorithm[0] is 'R' or 'P' && key.VerifyData(text, signature,
            HashOf(algorithm), algorithm[0] == 'R' ? RSASignaturePadding.Pkcs1 : RSASignaturePadding.Pss);
    }

    private static Verifier OfCurve(JsonElement key, ECCurve curve, int bytes, string own)
    {
        var point = ECDsa.Create(new ECParameters { Curve = curve, Q = new() { X = Padded("x"), Y = Padded("y") } });
        return (algorithm, text, signature) => algorithm == own && point.VerifyData(text, signature, HashOf(own));

        byte[] Padded(string name)
        {
            var digits = Number(key, name);
            return [.. new byte[Math.Max(bytes - digits.Length, 0)], .. digits];
        }
    }

    private static HashAlgorithmName HashOf(string algorithm) => new($"SHA{algorithm[2..]}");

    private static byte[] Bytes(JsonElement key, string name) =>
        Base64Url.DecodeFromChars(key.Text(name)?.Replace('+', '-').Replace('/', '_'));

    /// <summary>Some providers write a zero in front of a number, and others leave one out.</summary>
    private static byte[] Number(JsonElement key, string name) =>
        Bytes(key, name).AsSpan().TrimStart((byte)0) is [_, ..] digits ? [.. digits] : throw new FormatException();
}
