using System.Text;

namespace Reference.Coordination;

/// <summary>The messages of the SASL mechanism DIGEST-MD5 (RFC 2831), as ZooKeeper uses it: for logging in, and not for
/// protecting later traffic.</summary>
/// <remarks>The server sends a nonce. The client answers with a hash of the server's nonce, its own nonce and the
/// password. The server confirms with a second hash of the same three values. Except for user names and passwords, the
/// strings in this class hold one byte in each character.</remarks>
/// <param name="md5">Computes an MD5 hash. The caller supplies it, because .NET's MD5 needs a native library.</param>
internal sealed class DigestMd5(Func<byte[], byte[]> md5)
{
    /// <summary>The RFC's limit for the length of a message, in bytes.</summary>
    public const int MaxBytes = 4096;

    private const string Realm = "zk-sasl-md5", Uri = "zookeeper/" + Realm, FirstUse = "00000001", OnlyLogin = "auth";

    /// <summary>A client's answer to a challenge.</summary>
    /// <param name="User">The user name with which the client logs in.</param>
    /// <param name="ActsAs">The authorization id (authzid) that the client asks for, or null.</param>
    /// <param name="Fields">All fields, as they were sent.</param>
    public sealed record Response(string User, string? ActsAs, ImmutableSortedDictionary<string, string> Fields)
    {
        public string Nonce => Fields["nonce"];

        /// <inheritdoc/>
        public override string ToString() => "a DIGEST-MD5 response";
    }

    public static string NonceOf(Blob random) => Convert.ToBase64String(random.Span.ToArray());

    public static Blob Challenge(string nonce) =>
        BlobOf($"realm=\"{Realm}\",nonce=\"{nonce}\",charset=utf-8,algorithm=md5-sess");

    /// <summary>Parses a client's response to a challenge. Returns null if the response is malformed, is meant for
    /// another service, or asks for integrity protection or encryption.</summary>
    public static Response? ReadResponse(Blob token)
    {
        if (Parse(token) is not { } f) return null;
        if (!((string[])["username", "nonce", "cnonce", "response", "digest-uri"]).All(f.ContainsKey)) return null;
        if (f.GetValueOrDefault("realm") != Realm || f.GetValueOrDefault("nc") != FirstUse) return null;
        if (f.GetValueOrDefault("qop", OnlyLogin) != OnlyLogin) return null;
        if (!f["digest-uri"].Equals(Uri, StringComparison.OrdinalIgnoreCase)) return null;
        return new(TextOf(f["username"]), f.TryGetValue("authzid", out var other) ? TextOf(other) : null, f);
    }

    /// <summary>Returns the server's confirmation (<c>rspauth</c>) if the client's response was computed from this
    /// password, and otherwise null.</summary>
    /// <remarks>The RFC and Java encode the name and the password as ISO-8859-1 where possible, but Python's library
    /// always uses UTF-8. This method accepts both encodings.</remarks>
    public Blob? Confirm(Response response, string password)
    {
        foreach (var spell in (Func<string, string>[])[Latin1IfPossible, Utf8])
        {
            var secret = Secret(spell(response.User), spell(password), response.Fields);
            if (BlobOf(Proof(secret, "AUTHENTICATE", response.Fields))
                .FixedTimeEquals(BlobOf(response.Fields["response"])))
                return BlobOf($"rspauth={Proof(secret, "", response.Fields)}");
        }
        return null;
    }

    /// <summary>The client's side of a login. Returns the response to a challenge, and the confirmation to expect from
    /// a server that knows the password. Returns null if the token isn't a valid challenge.</summary>
    public (Blob Response, Blob Confirmation)? Answer(Blob challenge, string user, string password, Blob random,
        string? actsAs = null)
    {
        if (Parse(challenge) is not { } offered || !offered.TryGetValue("nonce", out var nonce)) return null;
        var fields = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal)
            .Add("username", Utf8(user)).Add("realm", Realm).Add("digest-uri", Uri)
            .Add("nonce", nonce).Add("cnonce", NonceOf(random));
        if (actsAs is not null) fields = fields.Add("authzid", Utf8(actsAs));
        var secret = Secret(Latin1IfPossible(user), Latin1IfPossible(password), fields);
        var quoted = fields.Select(f => $"{f.Key}=\"{f.Value.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"");
        return (
            BlobOf($"charset=utf-8,{string.Join(',', quoted)},nc={FirstUse},qop={OnlyLogin},"
                + $"response={Proof(secret, "AUTHENTICATE", fields)}"),
            BlobOf($"rspauth={Proof(secret, "", fields)}"));
    }

    private string Secret(string user, string password, ImmutableSortedDictionary<string, string> f) =>
        Hex($"{Encoding.Latin1.GetString(Hash($"{user}:{Realm}:{password}"))}:{f["nonce"]}:{f["cnonce"]}"
            + (f.TryGetValue("authzid", out var other) ? $":{other}" : ""));

    private string Proof(string secret, string method, ImmutableSortedDictionary<string, string> f) =>
        Hex($"{secret}:{f["nonce"]}:{FirstUse}:{f["cnonce"]}:{OnlyLogin}:{Hex($"{method}:{f["digest-uri"]}")}");

    /// <summary>Reads a list of <c>key=value</c> and <c>key="value"</c>. Returns null if it is malformed or repeats a
    /// key.</summary>
    private static ImmutableSortedDictionary<string, string>? Parse(Blob token)
    {
        if (token.Length > MaxBytes) return null;
        var fields = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);
        var rest = Encoding.Latin1.GetString(token.Span).AsSpan();
        while (!(rest = rest.TrimStart(", \t\r\n")).IsEmpty)
        {
            var equals = rest.IndexOf('=');
            if (equals <= 0) return null;
            var key = rest[..equals].Trim().ToString().ToLowerInvariant();
            rest = rest[(equals + 1)..].TrimStart();
            if (TakeValue(ref rest) is not { } value || fields.ContainsKey(key)) return null;
            fields = fields.Add(key, value);
        }
        return fields;
    }

    private static string? TakeValue(ref ReadOnlySpan<char> rest)
    {
        if (rest is not ['"', ..])
        {
            var bare = rest.IndexOf(',') is >= 0 and var comma ? rest[..comma] : rest;
            rest = rest[bare.Length..];
            return bare.Trim().ToString();
        }
        var value = new StringBuilder();
        for (var i = 1; i < rest.Length; i++)
        {
            if (rest[i] == '"')
            {
                rest = rest[(i + 1)..];
                return value.ToString();
            }
            if (rest[i] != '\\' || ++i < rest.Length) value.Append(rest[i]);
        }
        return null;
    }

    private static string Utf8(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    private static string Latin1IfPossible(string text) => text.All(c => c <= byte.MaxValue) ? text : Utf8(text);

    private static string TextOf(string bytes) =>
        Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes)) is var text && Utf8(text) == bytes ? text : bytes;

    private static Blob BlobOf(string bytes) => Blob.Wrap(Encoding.Latin1.GetBytes(bytes));

    private byte[] Hash(string bytes) => md5(Encoding.Latin1.GetBytes(bytes));

    private string Hex(string bytes) => Convert.ToHexStringLower(Hash(bytes));
}
