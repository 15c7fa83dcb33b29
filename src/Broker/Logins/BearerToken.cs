using System.Buffers.Text;
using System.Text;
using System.Text.Json;

namespace Reference.Broker.Logins;

/// <summary>A signed JWT (RFC 7515, 7519), of which nothing has been checked but its form.</summary>
internal sealed class BearerToken
{
    private const int MaxLength = 128 * 1024;

    private BearerToken(string head, string claims, string signature)
    {
        var header = ObjectOf(head);
        (Algorithm, KeyId) = (header.Text("alg") ?? "", header.Text("kid"));
        Thumbprints = (header.Text("x5t"), header.Text("x5t#S256"));
        if (header.Text("cty")?.ToLowerInvariant() is "jwt" or "application/jwt") throw new FormatException();
        HasCriticalExtensions = header.TryGetProperty("crit", out _);
        Claims = ObjectOf(claims);
        (Signed, Signature) = (Encoding.ASCII.GetBytes($"{head}.{claims}"), Base64Url.DecodeFromChars(signature));
    }

    public string Algorithm { get; }

    public string? KeyId { get; }

    public (string? Sha1, string? Sha256) Thumbprints { get; }

    public bool HasCriticalExtensions { get; }

    public JsonElement Claims { get; }

    public byte[] Signed { get; }

    public byte[] Signature { get; }

    /// <summary>Returns null for any other text, such as an encrypted token or one within another.</summary>
    public static BearerToken? Parse(string text)
    {
        try
        {
            return text.Length <= MaxLength && text.Split('.') is [var head, var claims, var signature]
                ? new(head, claims, signature)
                : null;
        }
        catch (Exception e) when (e is FormatException or JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>A name may occur only once, or the issuer and the broker could read different values.</summary>
    private static JsonElement ObjectOf(string part) =>
        JsonElement.Parse(Base64Url.DecodeFromChars(part), new() { AllowDuplicateProperties = false })
            is { ValueKind: JsonValueKind.Object } members ? members : throw new FormatException();
}

/// <summary>Reads the members of tokens and keys. Each function returns null for one that is missing, and throws
/// <see cref="InvalidOperationException"/> for one of another type.</summary>
internal static class JsonMembers
{
    public static JsonElement? Member(this JsonElement of, string name) =>
        of.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    public static string? Text(this JsonElement of, string name) => of.Member(name)?.GetString();

    /// <summary>Reads a list of texts, or a single one.</summary>
    public static string[]? Texts(this JsonElement of, string name) => of.Member(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Array } list =>
            [.. list.EnumerateArray().Select(item => item.GetString() ?? throw new InvalidOperationException())],
        var one => [one.Value.GetString()!],
    };
}
