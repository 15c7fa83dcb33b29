using System.Security.Cryptography;
using System.Text;

namespace Reference.Replication.Logins;

/// <summary>
/// The text encodings that the SASL mechanisms share. The parsing methods return null for malformed text.
/// </summary>
internal static class SaslText
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static byte[] Encode(string text) => Encoding.UTF8.GetBytes(text);

    public static string? Decode(ReadOnlySpan<byte> token)
    {
        try
        {
            return Utf8.GetString(token);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    public static byte[]? FromBase64(string text)
    {
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var count) ? bytes[..count] : null;
    }

    /// <summary>Compares hashes in constant time, so that the time tells neither a secret's length nor how much of it
    /// was right.</summary>
    [Rule("SEC-SASL-3")]
    public static bool AreSameSecret(string given, string known) => CryptographicOperations.FixedTimeEquals(
        CryptographicOperations.HashData(HashAlgorithmName.SHA256, Encode(given)),
        CryptographicOperations.HashData(HashAlgorithmName.SHA256, Encode(known)));

    /// <summary>
    /// Splits the GS2 header <c>n,a=authzid,</c> off a client's first token. A leading <c>y</c> means that the client
    /// supports channel binding, which we don't offer.
    /// </summary>
    public static (string AuthorizationId, string Body)? SplitHeader(string token) => token.Split(',', 3) switch
    {
        ["n" or "y", "", var body] => ("", body),
        ["n" or "y", ['a', '=', .. var name], var body] when Unescape(name) is { } id => (id, body),
        _ => null,
    };

    public static string Escape(string name) =>
        name.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);

    public static string? Unescape(string escaped)
    {
        var name = escaped.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);
        return name.Length > 0 && !name.Contains('\0') && Escape(name) == escaped ? name : null;
    }
}
