using Reference.Checking;
using Reference.Coordination;

namespace Reference.Worlds.Gates;

/// <summary>Evaluates <see cref="GateProperties"/>, and explains a violation.</summary>
internal sealed partial record GateWorld
{
    private GateWorld Check(int who, int kind, Request? passed)
    {
        var (client, name, node) = (_clients[who], NameOf(who), NodeOf(who));
        var world = Check(GateProperties.NamesAreProved, (client.Known, Users[who]), () =>
            new("A client gets another user's name.",
                new($"{name} knows only her own password.", "", node),
                new($"Yet the service knows her as {client.Known[^1]}.", "Every ACL for that name admits her.",
                    ServerNode)));
        if (kind == Write)
            world = world.Check(GateProperties.UsersAreServed, (passed, client.HasProved, client.HasErred), () =>
                new("A user is turned away.", new($"{name} has proved her password.", "", node),
                    new("Yet her write doesn't reach the service.", "", ServerNode)));
        if (passed is null) return world;
        return world
            .Check(GateProperties.StrangersAreNotServed, (passed, client.HasProved), () =>
                new("A client is served without a login.",
                    new($"{name} has proved no password on this connection.", "The server requires SASL.", node),
                    new("Yet her write reaches the service.", "", ServerNode)))
            .Check(GateProperties.CredentialsStopAtTheGate, passed, () =>
                new("A password reaches the service.", new($"{name} sends a password.", "", node),
                    new("The gate hands it on.", "The service's inputs are written to traces.", ServerNode)));
    }

    private GateWorld Check<T>(Invariant<T> invariant, T facts, Func<Verdict> verdict) =>
        Breach is not null || !(_checkedIds.IsEmpty || _checkedIds.Contains(invariant.Rule)) || invariant.Holds(facts)
            ? this
            : this with { Breach = new(invariant.Rule, invariant.Claim, verdict()) };
}
