using System.Globalization;
using System.Security.Cryptography;

namespace Reference.Replication.Logins;

/// <summary>SCRAM with one hash function.</summary>
/// <param name="Name">The mechanism's name, which is also the credential's key in the user's znode.</param>
/// <param name="Code">Its number in the requests for credentials.</param>
/// <param name="Algorithm">The hash function.</param>
/// <param name="KeyBytes">The length of a hash, and so of each key.</param>
internal sealed record ScramMechanism(string Name, sbyte Code, HashAlgorithmName Algorithm, int KeyBytes)
{
    public const int MinIterations = 4096, MaxIterations = 16_384;

    public static readonly ScramMechanism Sha256 = new("SCRAM-SHA-256", 1, HashAlgorithmName.SHA256, 32);
    public static readonly ScramMechanism Sha512 = new("SCRAM-SHA-512", 2, HashAlgorithmName.SHA512, 64);
    public static readonly ImmutableArray<ScramMechanism> All = [Sha256, Sha512];

    public static ScramMechanism? Find(string name) => All.FirstOrDefault(mechanism => mechanism.Name == name);

    public static ScramMechanism? Find(sbyte code) => All.FirstOrDefault(mechanism => mechanism.Code == code);

    public byte[] Hash(byte[] bytes) => CryptographicOperations.HashData(Algorithm, bytes);

    public byte[] Sign(byte[] key, string text) =>
        CryptographicOperations.HmacData(Algorithm, key, SaslText.Encode(text));

    public byte[] ClientKey(byte[] saltedPassword) => Sign(saltedPassword, "Client Key");

    /// <summary>
    /// XORs the bytes with SCRAM's ClientSignature. This turns the ClientKey into the ClientProof, and back.
    /// </summary>
    public byte[] Mask(byte[] bytes, byte[] storedKey, string transcript) =>
        [.. bytes.Zip(Sign(storedKey, transcript), (a, b) => (byte)(a ^ b))];
}

/// <summary>A user's stored SCRAM credential. It can verify a client's proof, but can't produce one.</summary>
internal sealed class ScramCredential(
    ScramMechanism mechanism, byte[] salt, int iterations, byte[] storedKey, byte[] serverKey)
{
    /// <summary>The length of the salts that we choose.</summary>
    public const int SaltBytes = 32;

    public byte[] Salt => salt;

    public int Iterations => iterations;

    /// <summary>The credential as stored in the user's znode, in Kafka's format.</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"salt={Convert.ToBase64String(salt)},"
        + $"stored_key={Convert.ToBase64String(storedKey)},server_key={Convert.ToBase64String(serverKey)},"
        + $"iterations={iterations}");

    public static ScramCredential Of(ScramMechanism mechanism, byte[] saltedPassword, byte[] salt, int iterations) =>
        new(mechanism, salt, iterations, mechanism.Hash(mechanism.ClientKey(saltedPassword)),
            mechanism.Sign(saltedPassword, "Server Key"));

    /// <summary>Invents a credential for an unknown user. Its salt is the same at each attempt and on each broker,
    /// like a real one.</summary>
    public static ScramCredential Decoy(ScramMechanism mechanism, string seed, string user)
    {
        var bytes = mechanism.Sign(SaslText.Encode(seed), user);
        return new(mechanism, bytes[..SaltBytes], ScramMechanism.MinIterations, bytes, bytes);
    }

    /// <summary>Reads <see cref="Text"/>. Returns null if it is malformed, or has too few iterations.</summary>
    public static ScramCredential? Parse(ScramMechanism mechanism, string text)
    {
        var parts = text.Split(',');
        return SaslText.FromBase64(Part("salt=")) is [_, ..] salt
            && SaslText.FromBase64(Part("stored_key=")) is { } stored && stored.Length == mechanism.KeyBytes
            && SaslText.FromBase64(Part("server_key=")) is { } server && server.Length == mechanism.KeyBytes
            && int.TryParse(Part("iterations="), NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
            && iterations >= ScramMechanism.MinIterations
                ? new(mechanism, salt, iterations, stored, server)
                : null;

        string Part(string start) =>
            parts.FirstOrDefault(part => part.StartsWith(start, StringComparison.Ordinal))?[start.Length..] ?? "";
    }

    public bool IsProvenBy(byte[] proof, string transcript) => proof.Length == mechanism.KeyBytes
        && CryptographicOperations.FixedTimeEquals(
            mechanism.Hash(mechanism.Mask(proof, storedKey, transcript)), storedKey);

    /// <summary>
    /// Returns SCRAM's server-final message, which proves to the client that the broker has the credential.
    /// </summary>
    public string Confirmation(string transcript) =>
        $"v={Convert.ToBase64String(mechanism.Sign(serverKey, transcript))}";
}
