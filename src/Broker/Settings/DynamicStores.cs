using Reference.Hosting;
using Reference.Hosting.Tls;
using Layer = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Reference.Broker.Settings;

/// <summary>The dynamic settings that give one listener of one broker another key store or trust store.</summary>
/// <remarks>Passwords and stores in PEM get into the znode only encrypted.</remarks>
internal static class DynamicStores
{
    public const string WhyNotOthers = "Of TLS, only the key store and the trust store of one listener can change "
        + "while a broker runs, as with listener.name.NAME.ssl.keystore.location. A new store needs the old passwords, "
        + $"unless the broker's file has a {PasswordEncoder.Key}. A store's file may also be replaced.";

    private static readonly SettingForm Path = new("the path of a file", value => value.Length > 0 ? value : null);

    private static readonly SettingForm Type = SettingForm.OneOf("JKS", "PKCS12", "PEM");

    private static readonly SettingForm Secret = new("text", value => value);

    /// <summary>Returns the values that a key allows, or null if it is none of these settings.</summary>
    public static SettingForm? FormOf(string key) => key.Split('.') switch
    {
        ["listener", "name", _, .., "ssl", "keystore" or "truststore", "location"] => Path,
        ["listener", "name", _, .., "ssl", "keystore" or "truststore", "type"] => Type,
        ["listener", "name", _, .., "ssl", "keystore" or "truststore" or "key", "password"]
            or ["listener", "name", _, .., "ssl", "keystore", "key"]
            or ["listener", "name", _, .., "ssl", "keystore", "certificate", "chain"]
            or ["listener", "name", _, .., "ssl", "truststore", "certificates"] => Secret,
        _ => null,
    };

    public static bool IsSecret(string key) => FormOf(key) == Secret;

    /// <summary>Returns the stores of a listener: those of the dynamic settings, or else those of the file.</summary>
    /// <exception cref="UserError">A secret can't be decrypted, or a store is given twice.</exception>
    public static (StoreSource? Keys, StoreSource? Trust) Of(
        string listener, TlsSettings file, Layer dynamic, PasswordEncoder? encoder)
    {
        var prefix = ListenerTls.PrefixOf(listener) + "ssl.";
        return (Changed(file.Keys, "keystore.", "key", "certificate.chain"),
            Changed(file.Trust, "truststore.", "certificates"));

        StoreSource? Changed(StoreSource? old, string store, params string[] inline)
        {
            string[] texts = [.. inline.Select(name => Find(store + name)).OfType<string>()];
            var source = (Find(store + "location"), texts) switch
            {
                (null, []) => old,
                (null, _) => StoreSource.Inline(string.Join('\n', texts), $"in {prefix}{store}{inline[0]}"),
                (var path, []) => StoreSource.File(path.Trim()),
                _ => throw new UserError($"only one of {prefix}{store}location and {store}{inline[0]} may be set"),
            };

            // Even without a store they are decrypted, which refuses those that would get into the znode as they are.
            var password = Find(store + "password") ?? old?.Password;
            var ofKey = Find("key.password") ?? old?.KeyPassword;
            return source is null ? null : source with { Password = password, KeyPassword = ofKey };
        }

        string? Find(string name) => dynamic.TryGetValue(prefix + name, out var value) && IsSecret(prefix + name)
            ? encoder?.Decode(value)?.Trim() ?? throw new UserError(encoder is null
                ? $"{prefix}{name} needs {PasswordEncoder.Key} in the broker's file, with which it is encrypted"
                : $"{prefix}{name} can't be decrypted with this {PasswordEncoder.Key}: set it again")
            : value;
    }
}
