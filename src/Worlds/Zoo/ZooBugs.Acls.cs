using Reference.Worlds.Catalog;
using static Reference.Worlds.Zoo.ZooBug;

namespace Reference.Worlds.Zoo;

/// <summary>The known bugs of access control.</summary>
public static partial class ZooBugs
{
    private static ZooBug[] Acls() =>
    [
        new("H10", "SEC-ACL-7", "Any client may fetch as a follower.", [typeof(AnybodyFollows)], AclWorlds.Requests,
            ByExplorer, "SEC-ACL-INV-5"),
        new("H11", "SEC-ACL-8", "A transactional batch needs no right if its request has no transactional id.",
            [typeof(BatchFlagUnchecked)], AclWorlds.Requests, ByExplorer, "SEC-ACL-INV-5"),
        new("H12", "SEC-ACL-10", "A broker serves before it has read the ACLs.", [typeof(ServesWhileLoading)],
            AclWorlds.OneWriter, ByExplorer, "SEC-ACL-INV-1"),
        new("H13", "SEC-ACL-11", "A broker loads old ACLs from a server that lags behind.", [typeof(LoadsWithoutSync)],
            AclWorlds.OneWriter, ByExplorer, "SEC-ACL-INV-2"),
        new("H14", "SEC-ACL-12", "A broker misses a change of ACLs whose note has expired.",
            [typeof(ExpiredNotesSkipped)], AclWorlds.OneWriter, ByExplorer, "SEC-ACL-LIVE-1"),
        new("H15", "SEC-ACL-13", "A broker enforces a permission without the denial that came before it.",
            [typeof(MixesMoments)], AclWorlds.OneWriter, ByExplorer, "SEC-ACL-INV-1"),
        new("H16", "SEC-ACL-14", "Removing one ACL removes the others of its resource.", [typeof(RemovalTakesAll)],
            AclWorlds.OneWriter, ByExplorer, "SEC-ACL-INV-3"),
        new("H17", "SEC-ACL-15", "A crash between a change of ACLs and its note hides the change.",
            [typeof(NoteWrittenApart)], AclWorlds.OneWriter, ByExplorer, "SEC-ACL-LIVE-1"),
        new("H18", "SEC-ACL-16", "An old write succeeds on a znode that was deleted and created again.",
            [typeof(NoFence)], AclWorlds.TwoWriters, ByExplorer, "SEC-ACL-INV-3"),
        new("H19", "SEC-ACL-17", "A repeated write restores a right that was revoked in between.",
            [typeof(DoubtfulWriteRepeated)], AclWorlds.TwoWriters, ByExplorer, "SEC-ACL-INV-4"),
    ];
}
