namespace Reference.Coordination;

/// <summary>This part of the tree counts the subtrees that have a quota. The counts follow from the znodes, so neither
/// transactions nor snapshots contain them.</summary>
public sealed partial class Tree
{
    /// <summary>The quota of each subtree that has one, by the path of its root.</summary>
    [NotInFingerprint("follows from the znodes")]
    internal ImmutableSortedDictionary<string, Quota> Quotas { get; }

    /// <summary>Returns the quotas of a znode and of its ancestors.</summary>
    internal IEnumerable<KeyValuePair<string, Quota>> QuotasOver(string path)
    {
        for (; path != "/"; path = Paths.Parent(path))
            if (Quotas.TryGetValue(path, out var quota)) yield return new(path, quota);
    }

    /// <summary>Returns this tree with quotas that include the change which was just made to a znode.</summary>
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

    /// <summary>Returns this tree with all its quotas counted anew.</summary>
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
