namespace Reference.Chaos;

/// <summary>Checks that the operations of competing clients on one znode are linearizable. Each operation must seem to
/// happen at one moment between its request and its response. This class is thread-safe.</summary>
/// <remarks>Each write has a unique value, and the znode's version numbers reveal the order of the writes. So the check
/// needn't search for an order. A write without a response may take effect at any later time, or never.</remarks>
public sealed class RegisterChecker(Findings findings)
{
    /// <summary>The value of the znode before the first write.</summary>
    public const int FirstValue = 0;

    /// <summary>A client passes this value as the expected version to write the znode unconditionally.</summary>
    public const int AnyVersion = -1;

    private readonly object _gate = new();
    private readonly List<Write> _writes = [new(AnyVersion, NewestAtStart: -1) { Version = 0 }];   // indexed by value
    private readonly Dictionary<int, int> _valueOfVersion = new() { [0] = FirstValue };
    private int _newest;

    /// <summary>The highest version of the znode that any client has seen in a response.</summary>
    public int Newest => Volatile.Read(ref _newest);

    /// <summary>Notes that a client is about to write the znode. Returns the unique value to write.</summary>
    /// <param name="expected">The version that the write must replace, or <see cref="AnyVersion"/>.</param>
    public int BeginWrite(int expected)
    {
        lock (_gate)
        {
            _writes.Add(new(expected, _newest));
            return _writes.Count - 1;
        }
    }

    /// <summary>Checks the version and the value that a server has reported for the test clients' shared znode. They
    /// must be consistent with all earlier operations on this znode.</summary>
    public void Observe(int version, int value)
    {
        lock (_gate)
        {
            if (Contradiction(version, value) is { } why) Report($"version {version} has the value {value}, but {why}");
            else (_writes[value].Version, _valueOfVersion[version]) = (version, value);
            _newest = Math.Max(_newest, version);
        }
    }

    /// <summary>Notes that the ensemble has refused a write because the znode didn't have the expected
    /// version.</summary>
    public void Refuse(int value)
    {
        lock (_gate)
        {
            _writes[value].IsRefused = true;
            if (_writes[value].Version is { } version) Observe(version, value);
        }
    }

    /// <summary>Checks that a client's read of the shared znode is neither stale nor in conflict with the known writes.
    /// The client must have sent a <c>sync</c> request before the read.</summary>
    /// <param name="version">The version that the client has read.</param>
    /// <param name="value">The value that the client has read.</param>
    /// <param name="minimum">A version that the znode was known to have reached before the <c>sync</c>.</param>
    public void Read(int version, int value, int minimum)
    {
        if (version < minimum)
            Report($"a client read version {version}, but earlier responses imply version {minimum}");
        Observe(version, value);
    }

    private string? Contradiction(int version, int value)
    {
        if (_writes.ElementAtOrDefault(value) is not { } write) return "no client has written this value";
        if (version >= _writes.Count) return $"the clients have sent only {_writes.Count - 1} writes";
        if (write.IsRefused) return "the write of this value was refused";
        if (write.Version is { } other && other != version) return $"version {other} has this value, too";
        if (_valueOfVersion.GetValueOrDefault(version, value) != value) return "a client saw another value in it";
        if (version <= write.NewestAtStart) return $"version {write.NewestAtStart} existed before the write began";
        if (write.Expected != AnyVersion && version != write.Expected + 1)
            return $"the write was only allowed to replace version {write.Expected}";
        return null;
    }

    private void Report(string what) => findings.Add(ProblemKind.NotLinearizable, $"the shared znode: {what}");

    private sealed record Write(int Expected, int NewestAtStart)
    {
        /// <summary>The znode's version right after this write. Null until a client learns the version, either from the
        /// reply to the write or by reading the written value.</summary>
        public int? Version { get; set; }

        public bool IsRefused { get; set; }
    }
}
