using Reference.Checking;
using Reference.Replication.Access;
using Reference.Worlds.Access;

namespace Reference.Worlds.Catalog;

/// <summary>The worlds in which ACLs change and spread.</summary>
internal static class AclWorlds
{
    public static WorldEntry OneWriter => Entry("acl-spreading", AclSetup.OneWriter);

    public static WorldEntry TwoWriters => Entry("acl-writers", AclSetup.TwoWriters(faults: 1));

    public static WorldEntry Requests => Entry("acl-requests", AclSetup.Requests);

    public static WorldEntry[] Walked => [OneWriter, TwoWriters, Requests];

    public static ExploredWorld[] Explored =>
    [
        Explore("acls", AclSetup.TwoWriters(faults: 1)),
        Explore("acls-faults", AclSetup.OneWriter with { Faults = 3 }),
    ];

    private static WorldEntry Entry(string name, AclSetup setup)
    {
        var entry = WorldEntry.Of(name, Areas.Security, setup.ToString, 2 + setup.Scripts.Length,
            v => AclWorld.Start(setup with { CheckedIds = v.Invariants, Narrates = v.Narrates }, v.Rules),
            setup.HasClient ? [typeof(Authorizer)] : [typeof(AclCache), typeof(AclEditor)]);
        return entry with { Proof = Proof.AllStates };
    }

    private static ExploredWorld Explore(string name, AclSetup setup) =>
        ExploredWorld.Of(name, $"{setup}", () => AclWorld.Start(setup, Rules.Correct));
}
