namespace Reference.Hosting.Tls;

/// <summary>How the connections of a Kafka listener are protected. The numbers are those of Kafka's protocol.</summary>
internal enum SecurityProtocol : short
{
    Plaintext = 0,
    Ssl = 1,
    SaslPlaintext = 2,
    SaslSsl = 3,
}

internal static class SecurityProtocols
{
    public static readonly ImmutableArray<string> Names = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

    /// <summary>Returns the protocol with a name in any case, or null if there is none.</summary>
    public static SecurityProtocol? Parse(string name) =>
        Names.IndexOf(name.ToUpperInvariant()) is >= 0 and var number ? (SecurityProtocol)number : null;

    public static string Name(this SecurityProtocol protocol) => Names[(int)protocol];

    public static bool UsesTls(this SecurityProtocol protocol) =>
        protocol is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl;

    public static bool UsesSasl(this SecurityProtocol protocol) =>
        protocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl;
}
