namespace Reference.Chaos;

/// <summary>Remembers the acknowledged changes to znodes, and checks the znodes that clients read. This class is
/// thread-safe.</summary>
/// <remarks>Each znode that this class checks has one writer, and each write names the version that it replaces. So
/// versions only grow, and each version has only one content.</remarks>
public sealed class ZnodeChecker(Findings findings)
{
    private readonly object _gate = new();
    private readonly SortedDictionary<string, (int Version, string Data)> _written = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _created = new(StringComparer.Ordinal), _deleted = new(StringComparer.Ordinal);
    private readonly Dictionary<(long Session, string Path), int> _read = [];
    private long _acknowledged;

    /// <summary>The linearizability checker for the one znode that all clients write.</summary>
    public RegisterChecker Shared { get; } = new(findings);

    /// <summary>The number of writes, creations and deletions that were acknowledged.</summary>
    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    /// <summary>The paths of the znodes that were written and must be read back.</summary>
    public IReadOnlyList<string> Written
    {
        get
        {
            lock (_gate) return [.. _written.Keys];
        }
    }

    /// <summary>Remembers an acknowledged write to a znode, and checks that the znode's version has
    /// increased.</summary>
    public void Write(long session, string path, int version, string data)
    {
        lock (_gate)
        {
            if (_written.TryGetValue(path, out var before) && version <= before.Version)
                findings.Add(ProblemKind.WentBack,
                    $"{path}: a write was acknowledged as version {version}, after version {before.Version}");
            _written[path] = (version, data);
            RecordSeen(session, path, version);
        }
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Checks that a session's view of a znode never goes back in time. For example, a session that has read
    /// or written version 5 must not read version 4 afterwards.</summary>
    public void Read(long session, string path, int version)
    {
        lock (_gate)
        {
            if (_read.TryGetValue((session, path), out var before) && version < before)
                findings.Add(ProblemKind.WentBack,
                    $"{path}: session 0x{session:x} read version {version}, after version {before}");
            RecordSeen(session, path, version);
        }
    }

    /// <summary>Returns the latest acknowledged version of a znode.</summary>
    public int VersionOf(string path)
    {
        lock (_gate) return _written.GetValueOrDefault(path).Version;
    }

    /// <summary>Checks that a client is up to date after it has completed a write. The client must then see every
    /// change that ZooKeeper had acknowledged to any client before the write began. For example, suppose that version 5
    /// of <c>/x</c> is already acknowledged. A client that now writes <c>/y</c> and then reads <c>/x</c> must get
    /// version 5 or later.</summary>
    /// <param name="path">The path of the znode.</param>
    /// <param name="version">The version that the client has read.</param>
    /// <param name="acknowledged">The znode's latest acknowledged version when the client's write began.</param>
    public void ReadAfterWrite(string path, int version, int acknowledged)
    {
        if (version < acknowledged)
            findings.Add(ProblemKind.WentBack,
                $"{path}: version {acknowledged} was acknowledged; later, another client "
                + $"wrote a znode, and then still read version {version}");
    }

    /// <summary>Reports a missing watch event: a client has read a newer version of a watched znode, but was never
    /// notified of the change.</summary>
    public void MissedEvent(string path, int watched, int read) => findings.Add(ProblemKind.Skipped,
        $"{path}: a client watched version {watched} and later read version {read}, but got no watch event");

    /// <summary>Remembers that the ensemble has acknowledged the creation of a znode. The test clients never reuse a
    /// znode's name, so a second acknowledgement for the same path is reported as a problem.</summary>
    public void Create(string path)
    {
        lock (_gate)
            if (!_created.Add(path) || _deleted.Contains(path))
                findings.Add(ProblemKind.WentBack, $"{path}: its creation was acknowledged twice");
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Remembers that the ensemble has acknowledged the deletion of a znode.</summary>
    public void Delete(string path)
    {
        lock (_gate)
        {
            _created.Remove(path);
            _deleted.Add(path);
        }
        Interlocked.Increment(ref _acknowledged);
    }

    /// <summary>Stops expecting that a znode exists. Call this method if a request to delete the znode got no response,
    /// or if the session that owned the znode has ended.</summary>
    public void Forget(string path)
    {
        lock (_gate) _created.Remove(path);
    }

    /// <summary>Compares a znode's version and data with the last acknowledged write to that znode. The test reads the
    /// znode from a server after the cluster has recovered.</summary>
    /// <param name="where">The name of the server, for messages.</param>
    /// <param name="path">The path of the znode.</param>
    /// <param name="found">The version and the data, or null if the znode doesn't exist.</param>
    /// <returns>Whether the znode is correct.</returns>
    public bool ReadBack(string where, string path, (int Version, string Data)? found)
    {
        lock (_gate)
        {
            var written = _written[path];
            if (found is not var (version, data))
                return Wrong(ProblemKind.Lost, $"{path} is gone; version {written.Version} was acknowledged");
            if (version < written.Version)
                return Wrong(ProblemKind.WentBack,
                    $"{path} has version {version}; version {written.Version} was acknowledged");
            if (version == written.Version && data != written.Data)
                return Wrong(ProblemKind.Altered,
                    $"{path} contains \"{data}\"; \"{written.Data}\" was acknowledged as version {version}");
            return true;
        }

        bool Wrong(ProblemKind kind, string what)
        {
            findings.Add(kind, $"{where}: {what}");
            return false;
        }
    }

    /// <summary>Checks that a znode's list of children reflects every acknowledged creation and deletion. The test
    /// reads the list from a server after the cluster has recovered.</summary>
    public void ReadBackChildren(string where, string parent, IEnumerable<string> names)
    {
        var there = names.Select(name => $"{parent}/{name}").ToHashSet(StringComparer.Ordinal);
        lock (_gate)
        {
            foreach (var path in _created.Where(p => IsBelow(parent, p) && !there.Contains(p)))
                findings.Add(ProblemKind.Lost, $"{where}: {path} is gone; its creation was acknowledged");
            foreach (var path in _deleted.Where(there.Contains))
                findings.Add(ProblemKind.WentBack, $"{where}: {path} is there; its deletion was acknowledged");
        }
    }

    private static bool IsBelow(string parent, string path) =>
        path.Length > parent.Length && path[parent.Length] == '/' && path.StartsWith(parent, StringComparison.Ordinal);

    private void RecordSeen(long session, string path, int version) =>
        _read[(session, path)] = Math.Max(version, _read.GetValueOrDefault((session, path)));
}
