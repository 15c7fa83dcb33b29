namespace Reference.Checking.Observed;

/// <summary>A write to a <see cref="SeenRegister"/>.</summary>
/// <param name="Expected">The version that it must replace, or −1 for any.</param>
/// <param name="Floor">The newest version that a client had seen when it was sent.</param>
/// <param name="Version">The version that it made, or −1 until a client sees that.</param>
internal readonly partial record struct SeenWrite(int Expected, int Floor, int Version, bool IsRefused)
    : IFingerprinted;

/// <summary>What competing clients have been told about one znode, whose operations must be linearizable.</summary>
/// <remarks>Each write has a value of its own, and versions reveal the order of the writes, so there is no order to
/// search for. A write without a response may take effect at any later time, or never.</remarks>
/// <param name="Writes">The writes by their value. The znode begins with value 0 in version 0.</param>
/// <param name="Values">The value of each version that a client has seen.</param>
/// <param name="Newest">The highest version that a client has seen.</param>
internal sealed partial record SeenRegister(
    ImmutableSortedDictionary<int, SeenWrite> Writes, ImmutableSortedDictionary<int, int> Values, int Newest)
    : IFingerprinted
{
    public static readonly SeenRegister Start = new(
        ImmutableSortedDictionary<int, SeenWrite>.Empty.Add(0, new(-1, -1, 0, false)),
        ImmutableSortedDictionary<int, int>.Empty.Add(0, 0), 0);

    /// <summary>A client is about to write <paramref name="value"/>.</summary>
    public SeenRegister Send(int expected, out int value) =>
        this with { Writes = Writes.Add(value = Writes.Count, new(expected, Newest, -1, false)) };

    /// <summary>A response to a write or a read has shown that a version has this value.</summary>
    public SeenRegister Observe(int version, int value, out Violation? violation)
    {
        violation = Contradiction(version, value) is { } why
            ? Broken($"version {version} has the value {value}, but {why}") : null;
        var next = this with { Newest = Math.Max(Newest, version) };
        return violation is not null ? next : next with
        {
            Writes = Writes.SetItem(value, Writes[value] with { Version = version }),
            Values = Values.SetItem(version, value),
        };
    }

    /// <summary>A write was refused, because the znode didn't have the expected version.</summary>
    public SeenRegister Refuse(int value, out Violation? violation)
    {
        violation = null;
        var next = this with { Writes = Writes.SetItem(value, Writes[value] with { IsRefused = true }) };
        return Writes[value].Version is >= 0 and var version ? next.Observe(version, value, out violation) : next;
    }

    /// <summary>Judges the version that a client has read after a <c>sync</c>. The znode was known to have reached
    /// <paramref name="floor"/> before that.</summary>
    public static Violation? ReadAfterSync(int version, int floor) => version >= floor ? null
        : Broken($"a client read version {version}, but earlier responses imply version {floor}");

    private string? Contradiction(int version, int value)
    {
        if (!Writes.TryGetValue(value, out var write)) return "no client has written this value";
        if (version >= Writes.Count) return $"the clients have sent only {Writes.Count - 1} writes";
        if (write.IsRefused) return "the write of this value was refused";
        if (write.Version >= 0 && write.Version != version) return $"version {write.Version} has this value, too";
        if (Values.GetValueOrDefault(version, value) != value) return "a client saw another value in it";
        if (version <= write.Floor) return $"version {write.Floor} existed before the write began";
        if (write.Expected >= 0 && version != write.Expected + 1)
            return $"the write was only allowed to replace version {write.Expected}";
        return null;
    }

    private static Violation Broken(string facts) =>
        Property.WritesAndSyncsAreLinearizable.Broken(Harm.NotLinearizable, $"the shared znode: {facts}");
}
