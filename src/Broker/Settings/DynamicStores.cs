using Reference.Hosting.Tls;

namespace Reference.Broker.Settings;

/// <summary>The dynamic settings that give one listener of one broker another key store or trust store.</summary>
/// <remarks>Passwords and private keys aren't among them, so that no secret gets into a znode.</remarks>
internal static class DynamicStores
{
    public const string KeyFile = "ssl.keystore.location", TrustFile = "ssl.truststore.location";

    public const string WhyNotOthers = $"Of TLS, only listener.name.NAME.{KeyFile}, {TrustFile} and their types can "
        + "change while a broker runs. A new store needs the old passwords. A store's file may also be replaced.";

    private static readonly SettingForm Path = new("the path of a file", value => value.Length > 0 ? value : null);

    private static readonly SettingForm Type = SettingForm.OneOf("JKS", "PKCS12", "PEM");

    /// <summary>Returns the values that a key allows, or null if it is none of these settings.</summary>
    public static SettingForm? FormOf(string key) => key.Split('.') switch
    {
        ["listener", "name", _, .., "ssl", "keystore" or "truststore", "location"] => Path,
        ["listener", "name", _, .., "ssl", "keystore" or "truststore", "type"] => Type,
        _ => null,
    };

    /// <summary>Returns the stores of a listener: those of the dynamic settings, or else those of the file.</summary>
    public static (StoreSource? Keys, StoreSource? Trust) Of(
        string listener, TlsSettings file, ImmutableSortedDictionary<string, string> dynamic)
    {
        return (Moved(file.Keys, KeyFile), Moved(file.Trust, TrustFile));

        StoreSource? Moved(StoreSource? store, string key) =>
            dynamic.TryGetValue(ListenerTls.PrefixOf(listener) + key, out var path)
                ? StoreSource.File(path.Trim()) with { Password = store?.Password, KeyPassword = store?.KeyPassword }
                : store;
    }
}
