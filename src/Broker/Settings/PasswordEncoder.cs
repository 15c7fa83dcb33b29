using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Reference.Hosting;

namespace Reference.Broker.Settings;

/// <summary>Encrypts the secrets among a broker's dynamic settings before they get into its znode. The format is
/// Kafka's with its default algorithms, so each reads what the other has stored.</summary>
/// <param name="secret">The value of <c>password.encoder.secret</c>.</param>
internal sealed class PasswordEncoder(string secret)
{
    public const string Key = "password.encoder.secret";

    private const string Cipher = "AES/CBC/PKCS5Padding", KeyFactory = "PBKDF2WithHmacSHA512";
    private const int Iterations = 4096, MaxIterations = 1_000_000, KeyBits = 128, SaltBytes = 256, BlockBytes = 16;

    public string Encode(string text)
    {
        var (salt, start) = (SecureRandom.Bytes(SaltBytes), SecureRandom.Bytes(BlockBytes));
        using var aes = AesOf(salt, Iterations, KeyBits);
        var encrypted = Convert.ToBase64String(aes.EncryptCbc(Encoding.UTF8.GetBytes(text), start));
        return $"keyFactoryAlgorithm:{KeyFactory},cipherAlgorithm:{Cipher},keyLength:{KeyBits},iterations:{Iterations},"
            + $"salt:{Convert.ToBase64String(salt)},initializationVector:{Convert.ToBase64String(start)},"
            + $"encryptedPassword:{encrypted},passwordLength:{text.Length}";
    }

    /// <summary>Returns null if the value is damaged, or has another secret or other algorithms.</summary>
    public string? Decode(string stored)
    {
        var parts = stored.Split(',').Select(part => part.Split(':', 2)).ToLookup(pair => pair[0], pair => pair[^1]);
        try
        {
            if (Part("cipherAlgorithm") != Cipher || Part("keyFactoryAlgorithm") != KeyFactory
                || Number("iterations") > MaxIterations || Number("keyLength") is not (128 or 192 or 256)) return null;
            using var aes = AesOf(Bytes("salt"), Number("iterations"), Number("keyLength"));
            var plain = aes.DecryptCbc(Bytes("encryptedPassword"), Bytes("initializationVector"));
            var text = Encoding.UTF8.GetString(plain);
            return text.Length == Number("passwordLength") ? text : null;
        }
        catch (Exception e) when (e is FormatException or OverflowException or ArgumentException
            or CryptographicException)
        {
            return null;
        }

        string Part(string name) => parts[name].FirstOrDefault("");

        int Number(string name) => int.Parse(Part(name), CultureInfo.InvariantCulture);

        byte[] Bytes(string name) => Convert.FromBase64String(Part(name));
    }

    private Aes AesOf(byte[] salt, int iterations, int keyBits)
    {
        var key = Rfc2898DeriveBytes.Pbkdf2(secret, salt, iterations, HashAlgorithmName.SHA512, keyBits / 8);
        var aes = Aes.Create();
        aes.Key = key;
        return aes;
    }
}
