namespace Reference.Broker.Settings;

/// <summary>An initial SCRAM user of a new cluster, which inter-broker authentication may need.</summary>
/// <param name="Credential">The salted credential, as the user's znode has it.</param>
internal sealed record FirstUser(string Name, string Mechanism, string Credential)
{
    public override string ToString() => $"{Name} with {Mechanism}";
}
