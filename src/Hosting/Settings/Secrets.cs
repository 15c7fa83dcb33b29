namespace Reference.Hosting;

/// <summary>Says which settings must stay out of messages, logs and responses. It goes by words and not by a list of
/// keys, so that it covers misspelt keys and those of plugins too.</summary>
internal static class Secrets
{
    private static readonly string[] Words =
    [
        "passw", "passphrase", "secret", "jaas", "credential", "superdigest", "loginmodule", "private key",
        "keystore.key", "master.key", "keystore.certificate", "truststore.certificates", "user.info", "license",
    ];

    /// <summary>Returns whether the value of a key is a secret.</summary>
    public static bool IsSecret(string key) =>
        HasWord(key) && key is not ("password.encoder.keyfactory.algorithm" or "password.encoder.cipher.algorithm"
            or "password.encoder.key.length" or "password.encoder.iterations");

    /// <summary>Returns whether a value may contain a secret: a stray backslash can make it swallow the next line, and
    /// an address can have the form <c>user:password@host</c>.</summary>
    public static bool MayContain(string value) => HasWord(value) || value.Contains('@');

    /// <summary>Returns whether a value contains something like <c>password=</c>.</summary>
    public static bool IsAssignedIn(string value) => value.LastIndexOf('=') is > 0 and var at && HasWord(value[..at]);

    private static bool HasWord(string text) =>
        Words.Any(word => text.Contains(word, StringComparison.OrdinalIgnoreCase));
}
