using System.Security.Cryptography;
using Reference.Hosting;
using Reference.Replication.Logins;

namespace Reference.Clients.Kafka;

internal static class ScramPasswords
{
    /// <summary>Like Kafka, this doesn't normalise the password.</summary>
    public static byte[] Salted(ScramMechanism mechanism, string password, byte[] salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(SaslText.Encode(password), salt, iterations, mechanism.Algorithm, mechanism.KeyBytes);

    /// <summary>Returns a credential with a new salt.</summary>
    public static ScramCredential Credential(
        ScramMechanism mechanism, string password, int iterations = ScramMechanism.MinIterations)
    {
        var salt = SecureRandom.Bytes(ScramCredential.SaltBytes);
        return ScramCredential.Of(mechanism, Salted(mechanism, password, salt, iterations), salt, iterations);
    }

    /// <summary>Returns one side's half of a nonce.</summary>
    public static string Nonce() => Convert.ToHexStringLower(SecureRandom.Bytes(18));
}

/// <summary>The client's side of SCRAM.</summary>
internal sealed class ScramLogin(ScramMechanism mechanism, string user, string password) : SaslLogin(mechanism.Name)
{
    /// <summary>A false broker could otherwise keep the client computing for hours.</summary>
    private const int MaxIterations = 1_000_000;

    /// <summary>Salting takes milliseconds by design, and a credential's salt is the same at each login.</summary>
    private Salting? _last;

    private protected override async Task<string?> ProveAsync(Exchange exchange, CancellationToken cancellation)
    {
        var greeting = ScramGreeting.Of(user, ScramPasswords.Nonce());
        var token = await exchange(greeting.Text).ConfigureAwait(false);
        if (ScramChallenge.Parse(token) is not { } asked) return "the broker's challenge is malformed";
        if (asked.Iterations is < ScramMechanism.MinIterations or > MaxIterations)
            return $"the broker asks for {asked.Iterations} iterations";
        if (!asked.Nonce.StartsWith(greeting.Nonce, StringComparison.Ordinal))
            return "the broker's challenge has another exchange's nonce";

        var salted = Salted(asked);
        var answer = ScramAnswer.Of(mechanism, salted, greeting, token, asked.Nonce);
        var confirmation = await exchange(answer.Text).ConfigureAwait(false);
        var expected = ScramCredential.Of(mechanism, salted, asked.Salt, asked.Iterations)
            .Confirmation(answer.Transcript(greeting, token));
        return SaslText.AreSameSecret(confirmation.Split(',')[0], expected)
            ? null
            : "the broker can't prove that it knows the credential";
    }

    private byte[] Salted(ScramChallenge asked)
    {
        if (_last is { } last && last.Iterations == asked.Iterations && last.Salt.SequenceEqual(asked.Salt))
            return last.Result;
        var result = ScramPasswords.Salted(mechanism, password, asked.Salt, asked.Iterations);
        _last = new(asked.Salt, asked.Iterations, result);
        return result;
    }

    private sealed record Salting(byte[] Salt, int Iterations, byte[] Result);
}
