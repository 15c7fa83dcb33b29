namespace Reference.Checking.Observed;

internal readonly partial record struct SeenData(int Version, string Data) : IFingerprinted;

/// <summary>What sessions have been told about znodes that have one writer each, and whose names are never
/// reused.</summary>
/// <param name="Written">The last acknowledged write to each znode.</param>
/// <param name="Exists">Whether the last acknowledged change created a znode, or deleted it.</param>
/// <param name="Owners">The session of each ephemeral znode.</param>
/// <param name="Versions">The highest version of a znode that a session has seen.</param>
/// <param name="Watches">The version at which a session began to watch a znode.</param>
internal sealed partial record SeenZnodes(
    ImmutableSortedDictionary<string, SeenData> Written,
    ImmutableSortedDictionary<string, bool> Exists,
    ImmutableSortedDictionary<string, long> Owners,
    ImmutableSortedDictionary<(string Path, long Session), int> Versions,
    ImmutableSortedDictionary<(string Path, long Session), int> Watches) : IFingerprinted
{
    public static readonly SeenZnodes None = new(ByPath<SeenData>(), ByPath<bool>(), ByPath<long>(),
        ImmutableSortedDictionary.Create<(string, long), int>(Ordinal<long>.Pairs),
        ImmutableSortedDictionary.Create<(string, long), int>(Ordinal<long>.Pairs));

    /// <summary>A write was acknowledged.</summary>
    public SeenZnodes Write(long session, string path, int version, string data, out Violation? violation)
    {
        var next = Read(session, path, version, out violation);
        if (Written.TryGetValue(path, out var before) && version <= before.Version)
            violation = Undone(Harm.WentBack,
                $"{path}: a write was acknowledged as version {version}, after version {before.Version}");
        return next with { Written = Written.SetItem(path, new(version, data)) };
    }

    /// <summary>A response has shown a version to a session.</summary>
    public SeenZnodes Read(long session, string path, int version, out Violation? violation)
    {
        var before = Versions.GetValueOrDefault((path, session));
        violation = version < before ? Property.ReadsNeverGoBack.Broken(Harm.WentBack,
                $"{path}: session 0x{session:x} read version {version}, after version {before}")
            : Watches.TryGetValue((path, session), out var watched) && watched < version
                ? MissedEvent(path, watched, version) : null;
        return this with { Versions = Versions.SetItem((path, session), Math.Max(before, version)) };
    }

    /// <summary>A session has set a watch with the read that showed this version.</summary>
    public SeenZnodes Watch(long session, string path, int version) =>
        this with { Watches = Watches.SetItem((path, session), version) };

    /// <summary>A session has got the event of its watch.</summary>
    public SeenZnodes Notify(long session, string path) => this with { Watches = Watches.Remove((path, session)) };

    /// <summary>A creation was acknowledged. The owner is 0 unless the znode is ephemeral.</summary>
    public SeenZnodes Create(string path, long owner, out Violation? violation)
    {
        violation = Exists.ContainsKey(path)
            ? Property.NamesNeverRepeat.Broken(Harm.WentBack, $"{path}: its creation was acknowledged twice") : null;
        var next = this with { Exists = Exists.SetItem(path, true) };
        return owner == 0 ? next : next with { Owners = Owners.SetItem(path, owner) };
    }

    /// <summary>A deletion was acknowledged.</summary>
    public SeenZnodes Delete(string path) => this with { Exists = Exists.SetItem(path, false) };

    /// <summary>Nobody knows any more whether a znode exists, for example because its deletion got no
    /// response.</summary>
    public SeenZnodes Forget(string path) =>
        Exists.GetValueOrDefault(path) ? this with { Exists = Exists.Remove(path) } : this;

    /// <summary>A session was told that it has ended, so its ephemeral znodes must be gone.</summary>
    public SeenZnodes EndSession(long session) =>
        Owners.Where(owner => owner.Value == session).Aggregate(this, (seen, owner) => seen.Delete(owner.Key));

    /// <summary>Judges a znode, or null for none, that was read after a <c>sync</c>. Call it on the history from before
    /// the <c>sync</c>.</summary>
    public Violation? ReadBack(string path, SeenData? found)
    {
        if (!Written.TryGetValue(path, out var written)) return null;
        if (found is not var (version, data))
            return Undone(Harm.Lost, $"{path} is gone; version {written.Version} was acknowledged");
        if (version < written.Version)
            return Undone(Harm.WentBack, $"{path} has version {version}; version {written.Version} was acknowledged");
        return version > written.Version || data == written.Data ? null : Undone(Harm.Altered,
            $"{path} contains \"{data}\"; \"{written.Data}\" was acknowledged as version {version}");
    }

    /// <summary>Like <see cref="ReadBack"/>, for the names of a znode's children.</summary>
    public IEnumerable<Violation> ReadBackChildren(string parent, IEnumerable<string> names)
    {
        var prefix = parent.TrimEnd('/') + "/";
        var there = names.Select(name => prefix + name).ToHashSet(StringComparer.Ordinal);
        return Exists.Where(znode => znode.Key.StartsWith(prefix, StringComparison.Ordinal))
            .Where(znode => znode.Value != there.Contains(znode.Key))
            .Select(znode => znode.Value ? Undone(Harm.Lost, $"{znode.Key} is gone; its creation was acknowledged")
                : Owners.ContainsKey(znode.Key) ? Property.EphemeralsEndWithTheirSession.Broken(Harm.WentBack,
                    $"{znode.Key} is there, although it was deleted or its session has ended")
                : Undone(Harm.WentBack, $"{znode.Key} is there; its deletion was acknowledged"));
    }

    /// <summary>Judges a read that follows the same session's write, which works like a <c>sync</c>. Version
    /// <paramref name="floor"/> was acknowledged before that write.</summary>
    public static Violation? ReadAfterWrite(string path, int version, int floor) => version >= floor ? null
        : Undone(Harm.WentBack, $"{path}: version {floor} was acknowledged; later, another client wrote a znode, and "
            + $"then still read version {version}");

    public static Violation MissedEvent(string path, int watched, int read) =>
        Property.WatchersHearOfChanges.Broken(Harm.Skipped,
            $"{path}: a client watched version {watched} and later read version {read}, but got no watch event");

    private static Violation Undone(Harm harm, string facts) =>
        Property.WritesAndSyncsAreLinearizable.Broken(harm, facts);

    private static ImmutableSortedDictionary<string, T> ByPath<T>() =>
        ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);
}
