using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Gates;

namespace Reference.Worlds.Catalog;

/// <summary>The world in which clients log in to an ensemble server.</summary>
internal static class GateWorlds
{
    private const int Reconnects = 2, Nodes = 3;
    private const string Limits = "logins to the ensemble: 2 users, one of whom eavesdrops and connects 3 times";

    public static WorldEntry Logins => Entry() with { Proof = Proof.AllStates };

    public static ExploredWorld Explored =>
        ExploredWorld.Of("ensemble-logins", Limits, () => new GateWorld(Rules.Correct, Reconnects, []));

    private static WorldEntry Entry() => WorldEntry.Of("ensemble-logins", Areas.Security, () => Limits, Nodes,
        v => new GateWorld(v.Rules, Reconnects, v.Invariants), typeof(SessionGate));
}
