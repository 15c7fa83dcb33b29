using Reference.Worlds.Catalog;
using static Reference.Worlds.Zoo.ZooBug;

namespace Reference.Worlds.Zoo;

/// <summary>The known bugs of logins to the ensemble.</summary>
public static partial class ZooBugs
{
    private static ZooBug[] Gates() =>
    [
        new("H20", "SEC-ZK-1", "An overheard response logs in on another connection.", [typeof(AnyNonceWillDo)],
            GateWorlds.Logins, ByExplorer, "SEC-ZK-INV-1"),
        new("H21", "SEC-ZK-2", "A user of the ensemble can ask to act as another.", [typeof(WishedNameGranted)],
            GateWorlds.Logins, ByExplorer, "SEC-ZK-INV-1"),
        new("H22", "SEC-ZK-5", "An invented digest identity counts as a login.", [typeof(AnySchemeAdmits)],
            GateWorlds.Logins, ByExplorer, "SEC-ZK-INV-2"),
        new("H23", "SEC-ZK-6", "A client's password reaches the service, and so its trace.",
            [typeof(CredentialsPassedOn)], GateWorlds.Logins, ByExplorer, "SEC-ZK-INV-3"),
    ];
}
