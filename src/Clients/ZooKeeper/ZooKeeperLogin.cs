namespace Reference.Clients.ZooKeeper;

/// <summary>The name and password with which a client logs in to an ensemble by SASL with DIGEST-MD5.</summary>
public sealed class ZooKeeperLogin(string user, string password)
{
    public string User => user;

    internal string Password => password;

    /// <inheritdoc/>
    public override string ToString() => user;
}
