namespace Reference.Coordination;

/// <summary>Tracks the usage of each subtree that has a quota. The usage is computed from the znodes, so neither
/// transactions nor snapshots contain it.</summary>
public sealed partial class Tree
{
    /// <summary>All quotas, keyed by the path of the subtree that they limit.</summary>
    [NotInFingerprint("follows from the znodes")]
    internal ImmutableSortedDictionary<string, Quota> Quotas { get; }

    /// <summary>Returns the quotas of a znode and of its ancestors.</summary>
    internal IEnumerable<KeyValuePair<string, Quota>> QuotasOver(string path)
    {
        for (; path != "/"; path = Paths.Parent(path))
            if (Quotas.TryGetValue(path, out var quota)) yield return new(path, quota);
    }

    /// <summary>Updates the quotas after a write at <c>path</c> that has added or removed znodes or bytes.</summary>
    [Rule("COORD-QUOTA-1")]
    private Tree Counted(string path, int znodes, int bytes)
    {
        var limited = Quota.SubtreeOf(path, Quota.Limits);
        if (limited is null && Quotas.IsEmpty) return this;

        var quotas = Quotas;
        foreach (var (root, quota) in QuotasOver(path)) quotas = quotas.SetItem(root, quota.After(new(znodes, bytes)));
        if (limited is null) return With(quotas);
        if (Find(path) is not { } limits) return With(quotas.Remove(limited));
        var used = quotas.GetValueOrDefault(limited)?.Used ?? Measure(limited);
        return With(quotas.SetItem(limited, Quota.Of(limits.Data, used)));
    }

    /// <summary>Returns this tree with the usage of all quotas recomputed from scratch.</summary>
    private Tree Recounted()
    {
        var quotas = Quota.None;
        foreach (var (path, node) in Find(Quota.Folder) is null ? [] : Subtree(Quota.Folder))
            if (Quota.SubtreeOf(path, Quota.Limits) is { } root)
                quotas = quotas.Add(root, Quota.Of(node.Data, Measure(root)));
        return With(quotas);
    }

    private Amount Measure(string root) => Find(root) is null
        ? default
        : Subtree(root).Aggregate(default(Amount), (sum, n) => new(sum.Count + 1, sum.Bytes + n.Value.Data.Length));

    private Tree With(ImmutableSortedDictionary<string, Quota> quotas) => ReferenceEquals(quotas, Quotas)
        ? this
        : new(_root, Ephemerals, Containers, WithTtl, quotas, Hash, ApproximateSize);
}
