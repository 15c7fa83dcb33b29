using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Wire.Jute;

namespace Reference.Clients.ZooKeeper;

/// <summary>This part of the client logs in with SASL, on each new connection and before any request.</summary>
public sealed partial class ZooKeeperClient
{
    private const int NonceBytes = 30, MaxRefusalLines = 100;

    [SuppressMessage("Security", "CA5351", Justification = "ZooKeeper has no other SASL mechanism for passwords.")]
    private static readonly DigestMd5 Digest = new(bytes => MD5.HashData(bytes));

    private readonly HashSet<string> _refusals = [];      // logged since the last connection

    /// <summary>The latest reason why a server and this client didn't accept each other, or null.</summary>
    internal string? Refusal { get; private set; }

    /// <summary>Returns whether the client and the server have both proved the password. Otherwise the client has
    /// ended.</summary>
    [Rule("SEC-ZK-1")]
    private async Task<bool> LogInAsync(ServerLink link, ZooKeeperLogin login)
    {
        var challenge = await ExchangeAsync(link, 1, Blob.Wrap([])).ConfigureAwait(false);
        if (Digest.Answer(challenge, login.User, login.Password, Blob.Wrap(SecureRandom.Bytes(NonceBytes)))
            is not var (response, expected))
            return EndRefused($"{link.Server} offers no SASL login with DIGEST-MD5: give that server a JAAS file");

        var confirmation = await ExchangeAsync(link, 2, response).ConfigureAwait(false);
        return confirmation.FixedTimeEquals(expected) || EndRefused(confirmation.IsNone
            ? $"{link.Server} refuses the user {login.User} or its password"
            : $"{link.Server} doesn't know the password of the user {login.User}, and may be an impostor");
    }

    /// <summary>Sends a token and returns the server's, which is missing after an error.</summary>
    private async Task<Blob> ExchangeAsync(ServerLink link, int xid, Blob token)
    {
        lock (_gate)
        {
            link.Send(xid, Opcode.Sasl, new SaslToken { Bytes = token });
            link.Frames.Flush();
        }
        if (!await link.Reader.ReadAsync().ConfigureAwait(false) || !link.Reader.TryRead(out var frame))
            throw new IOException("the server closed the connection during the login");
        var reader = new JuteReader(frame.Span);
        return reader.Read<ReplyHeader>().Error == 0 ? reader.Read<SaslToken>().Bytes : Blob.None;
    }

    private bool EndRefused(string why)
    {
        NoteRefusal(why);
        Become(ClientState.AuthFailed);
        return false;
    }

    /// <summary>The client tries again several times a second, so it doesn't repeat a reason.</summary>
    private void NoteRefusal(string why)
    {
        if (_refusals.Count < MaxRefusalLines && _refusals.Add(why)) _log.LogWarning("{Why}", why);
        Refusal = why;
    }

    private struct SaslToken : IRecord
    {
        public Blob Bytes;

        public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct => jute.Buffer(ref Bytes);
    }
}
