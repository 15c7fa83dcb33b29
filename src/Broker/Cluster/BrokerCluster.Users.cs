using System.Security.Cryptography;
using System.Text;
using Reference.Broker.Logins;
using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>This part has the cluster's credentials: those of its users, and a secret that only its brokers
/// know.</summary>
public sealed partial class BrokerCluster : IStoredUsers
{
    /// <summary>Its start makes it as secret as <c>/config/brokers</c>, all of whose children Kafka takes for
    /// brokers.</summary>
    private const string SecretPath = "/config/brokers.secret";

    private const int SecretBytes = 32;

    private string? _seed, _proof;

    string IStoredUsers.Seed => _seed!;

    /// <summary>The client id with which this broker passes on the creation of a topic.</summary>
    internal string CreatorId => _proof is null ? $"broker-{Self}" : $"broker-{Self}-{_proof}";

    /// <summary>Returns whether a client id is some broker's <see cref="CreatorId"/>.</summary>
    internal bool IsCreator(string? clientId) => _proof is not null && clientId is not null
        && CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(clientId.Split('-')[^1]), Encoding.UTF8.GetBytes(_proof));

    /// <summary>Reads the secret, which the first broker draws. One half seeds SCRAM's invented salts, and the other
    /// travels between brokers.</summary>
    /// <exception cref="UserError">The znode is damaged.</exception>
    internal async Task ReadSecretAsync()
    {
        var secret = await ReadLatest(async client =>
        {
            try
            {
                var drawn = Encoding.UTF8.GetBytes(Convert.ToHexString(SecureRandom.Bytes(SecretBytes)));
                if (await client.ExistsAsync(SecretPath).ConfigureAwait(false) is null)
                    await client.CreateAsync(SecretPath, Blob.Wrap(drawn)).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NodeExists)
            {
                // another broker was faster
            }
            return Encoding.UTF8.GetString((await client.GetDataAsync(SecretPath).ConfigureAwait(false)).Data.Span);
        }).ConfigureAwait(false);
        if (secret.Length != 2 * SecretBytes || !secret.All(char.IsAsciiHexDigit))
            throw new UserError($"the znode {SecretPath} is damaged. Delete it, and restart the brokers one by one");
        (_seed, _proof) = (secret[..SecretBytes], secret[SecretBytes..]);
    }

    string? IStoredUsers.SettingOf(string user, string key) =>
        Entities.Current.GetValueOrDefault(CredentialRequests.EntityOf(user))?.GetValueOrDefault(key);
}
