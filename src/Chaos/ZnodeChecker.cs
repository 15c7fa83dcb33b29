using Reference.Checking.Observed;

namespace Reference.Chaos;

/// <summary>Remembers the acknowledged changes to znodes, and checks the znodes that clients read. This class is
/// thread-safe.</summary>
/// <remarks>Each znode that this class checks has one writer, and each write names the version that it replaces. So
/// versions only grow, and each version has only one content.</remarks>
public sealed class ZnodeChecker(Findings findings)
{
    private long _acknowledged;

    /// <summary>The linearizability checker for the one znode that all clients write.</summary>
    public RegisterChecker Shared { get; } = new(findings);

    internal Shared<SeenZnodes> Seen { get; } = new(SeenZnodes.None, findings);

    /// <summary>The number of writes, creations and deletions that were acknowledged.</summary>
    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    /// <summary>The paths of the znodes that were written and must be read back.</summary>
    public IReadOnlyList<string> Written => [.. Seen.Value.Written.Keys];

    /// <summary>Remembers an acknowledged write to a znode, and checks that the znode's version has
    /// increased.</summary>
    public void Write(long session, string path, int version, string data)
    {
        Seen.Judge((seen, out v) => seen.Write(session, path, version, data, out v));
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Checks that a session's view of a znode never goes back in time. For example, a session that has read
    /// or written version 5 must not read version 4 afterwards.</summary>
    public void Read(long session, string path, int version) =>
        Seen.Judge((seen, out v) => seen.Read(session, path, version, out v));

    /// <summary>Returns the latest acknowledged version of a znode.</summary>
    public int VersionOf(string path) => Seen.Value.Written.GetValueOrDefault(path).Version;

    /// <summary>Checks that a client is up to date after it has completed a write. The client must then see every
    /// change that ZooKeeper had acknowledged to any client before the write began. For example, suppose that version 5
    /// of <c>/x</c> is already acknowledged. A client that now writes <c>/y</c> and then reads <c>/x</c> must get
    /// version 5 or later.</summary>
    /// <param name="path">The path of the znode.</param>
    /// <param name="version">The version that the client has read.</param>
    /// <param name="acknowledged">The znode's latest acknowledged version when the client's write began.</param>
    public void ReadAfterWrite(string path, int version, int acknowledged) =>
        findings.Add(SeenZnodes.ReadAfterWrite(path, version, acknowledged));

    /// <summary>Reports a missing watch event: a client has read a newer version of a watched znode, but was never
    /// notified of the change.</summary>
    public void MissedEvent(string path, int watched, int read) =>
        findings.Add(SeenZnodes.MissedEvent(path, watched, read));

    /// <summary>Remembers that the ensemble has acknowledged the creation of a znode. The test clients never reuse a
    /// znode's name, so a second acknowledgement for the same path is reported as a problem.</summary>
    public void Create(string path)
    {
        Seen.Judge((seen, out v) => seen.Create(path, owner: 0, out v));
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Remembers that the ensemble has acknowledged the deletion of a znode.</summary>
    public void Delete(string path)
    {
        Seen.Change(seen => seen.Delete(path));
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Stops expecting that a znode exists. Call this method if a request to delete the znode got no response,
    /// or if the session that owned the znode has ended.</summary>
    public void Forget(string path) => Seen.Change(seen => seen.Forget(path));

    /// <summary>Compares a znode's version and data with the last acknowledged write to that znode. The test reads the
    /// znode from a server after the cluster has recovered.</summary>
    /// <param name="where">The name of the server, for messages.</param>
    /// <param name="path">The path of the znode.</param>
    /// <param name="found">The version and the data, or null if the znode doesn't exist.</param>
    /// <returns>Whether the znode is correct.</returns>
    public bool ReadBack(string where, string path, (int Version, string Data)? found)
    {
        var violation = Seen.Value.ReadBack(path, found is var (version, data) ? new SeenData(version, data) : null);
        findings.Add(violation, where);
        return violation is null;
    }

    /// <summary>Checks that a znode's list of children reflects every acknowledged creation and deletion. The test
    /// reads the list from a server after the cluster has recovered.</summary>
    public void ReadBackChildren(string where, string parent, IEnumerable<string> names)
    {
        foreach (var violation in Seen.Value.ReadBackChildren(parent, names)) findings.Add(violation, where);
    }
}
