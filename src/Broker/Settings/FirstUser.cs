namespace Reference.Broker.Settings;

/// <summary>A SCRAM user with whom a cluster begins, because brokers may need one to log in to each other.</summary>
/// <param name="Credential">The salted credential, as the user's znode has it.</param>
internal sealed record FirstUser(string Name, string Mechanism, string Credential)
{
    public override string ToString() => $"{Name} with {Mechanism}";
}
