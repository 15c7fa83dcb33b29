using Reference.Coordination;

namespace Reference.Worlds.Zoo;

/// <summary>Bug H20: a server checks the hash in a response, but not that the nonce in it is its own.</summary>
internal class AnyNonceWillDo(GateSettings settings, DigestMd5 digest) : SessionGate(settings, digest)
{
    protected override bool IsFresh(GateState s, DigestMd5.Response response) => true;
}

/// <summary>Bug H21: a client gets the name that it asks for, whichever password it has proved.</summary>
internal class WishedNameGranted(GateSettings settings, DigestMd5 digest) : SessionGate(settings, digest)
{
    protected override string? NameOf(DigestMd5.Response response) => response.ActsAs ?? response.User;
}

/// <summary>Bug H22: any identity beyond the address counts as a login, although anybody can invent one of the scheme
/// <c>digest</c>.</summary>
internal class AnySchemeAdmits(GateSettings settings, DigestMd5 digest) : SessionGate(settings, digest)
{
    protected override bool Admits(ImmutableArray<Identity> identities) => identities.Any(one => one.Scheme != "ip");
}

/// <summary>Bug H23: the gate leaves the request <c>auth</c> to the service, whose inputs are recorded.</summary>
internal class CredentialsPassedOn(GateSettings settings, DigestMd5 digest) : SessionGate(settings, digest)
{
    protected override GateStep OnCredentials(GateState s, AuthRequest request) => new(s, request);
}
