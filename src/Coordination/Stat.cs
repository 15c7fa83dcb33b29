namespace Reference.Coordination;

/// <summary>The metadata of a znode, which clients can read together with its data.</summary>
/// <param name="Czxid">The zxid of the transaction that created the znode.</param>
/// <param name="Mzxid">The zxid of the last transaction that changed the znode's data.</param>
/// <param name="CtimeMs">When the znode was created, in milliseconds since 1970, on the clock of the leader at that
/// time.</param>
/// <param name="MtimeMs">When the znode last got new data, in milliseconds since 1970.</param>
/// <param name="Version">The number of times that the data has changed.</param>
/// <param name="Cversion">The number of children that were created, plus the number of children that were
/// deleted.</param>
/// <param name="Aversion">The number of times that the ACL has changed.</param>
/// <param name="EphemeralOwner">The id of the session whose end deletes the znode, or 0 if there is none.</param>
/// <param name="DataLength">The size of the data in bytes.</param>
/// <param name="NumChildren">The number of children that exist now.</param>
/// <param name="Pzxid">The zxid of the last transaction that created or deleted a child. Before the first child, this
/// is the czxid.</param>
public readonly partial record struct Stat(
    long Czxid, long Mzxid, long CtimeMs, long MtimeMs, int Version, int Cversion, int Aversion, long EphemeralOwner,
    int DataLength, int NumChildren, long Pzxid) : IFingerprinted;
