using Reference.Checking;
using Reference.Replication.Logins;
using Reference.Worlds.Logins;

namespace Reference.Worlds.Catalog;

/// <summary>The worlds in which clients log in at a broker, one for each kind of mechanism.</summary>
internal static class LoginWorlds
{
    private static readonly ImmutableArray<(string Name, LoginSetup Setup)> Setups =
    [
        ("login-plain", new(Mechanisms.Plain)), ("login-scram", new(ScramMechanism.Sha256.Name)),
        ("login-bearer", new(Mechanisms.Bearer)),
    ];

    public static WorldEntry Plain => Entry(Setups[0]);

    public static WorldEntry Scram => Entry(Setups[1]);

    public static WorldEntry Bearer => Entry(Setups[2]);

    public static IEnumerable<ExploredWorld> Explored => Setups.Select(world =>
        ExploredWorld.Of(world.Name, $"{world.Setup}", () => new LoginWorld(world.Setup, Rules.Correct)));

    private static WorldEntry Entry((string Name, LoginSetup Setup) world)
    {
        var entry = WorldEntry.Of(world.Name, Areas.Security, world.Setup.ToString, 3,
            v => new LoginWorld(world.Setup with { CheckedIds = v.Invariants, Narrates = v.Narrates }, v.Rules),
            typeof(Login));
        return entry with { Proof = Proof.AllStates };
    }
}
