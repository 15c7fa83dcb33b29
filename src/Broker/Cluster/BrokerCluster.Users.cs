using Reference.Broker.Logins;

namespace Reference.Broker.Cluster;

public sealed partial class BrokerCluster : IStoredUsers
{
    string? IStoredUsers.SettingOf(string user, string key) =>
        Entities.Current.GetValueOrDefault(CredentialRequests.EntityOf(user))?.GetValueOrDefault(key);
}
