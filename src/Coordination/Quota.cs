using System.Globalization;
using System.Text;

namespace Reference.Coordination;

/// <summary>A number of znodes and a number of data bytes. In a quota's limit, −1 means unlimited.</summary>
internal readonly record struct Amount(long Count, long Bytes);

/// <summary>The quota of a subtree: its limits and its current usage. The subtree's root counts too.</summary>
/// <remarks>Clients set the quota of <c>/a</c> by writing the znode <c>/zookeeper/quota/a/zookeeper_limits</c>, and
/// read the usage in <c>zookeeper_stats</c> beside it.</remarks>
/// <param name="Soft">The limit above which the leader logs a warning.</param>
/// <param name="Hard">The limit above which the leader refuses writes, if it enforces quotas.</param>
/// <param name="Used">The number of znodes in the subtree, and the total size of their data.</param>
internal sealed record Quota(Amount Soft, Amount Hard, Amount Used)
{
    public const string Folder = "/zookeeper/quota", Limits = "/zookeeper_limits", Stats = "/zookeeper_stats";

    public static readonly ImmutableSortedDictionary<string, Quota> None =
        ImmutableSortedDictionary.Create<string, Quota>(StringComparer.Ordinal);

    /// <summary>The data that clients read in <c>zookeeper_stats</c>.</summary>
    public Blob UsageText => Blob.Wrap(Encoding.ASCII.GetBytes(
        string.Create(CultureInfo.InvariantCulture, $"count={Used.Count},bytes={Used.Bytes}")));

    /// <summary>Returns the subtree that a quota znode belongs to, for example <c>/a</c> for <c>/zookeeper/quota/a</c>
    /// followed by <c>ending</c>. Returns null for any other path. The root znode can't have a quota.</summary>
    public static string? SubtreeOf(string path, string ending) =>
        path.StartsWith(Folder + "/", StringComparison.Ordinal) && path.EndsWith(ending, StringComparison.Ordinal)
        && path.Length > Folder.Length + ending.Length
            ? path[Folder.Length..^ending.Length]
            : null;

    /// <summary>Reads limits such as <c>count=5,bytes=-1=;byteHardLimit=-1;countHardLimit=9</c>. A limit that is
    /// missing or isn't a number doesn't apply.</summary>
    public static Quota Of(Blob limits, Amount used)
    {
        var pairs = Encoding.UTF8.GetString(limits.Span).Split(',', ';');
        return new(new(Value("count="), Value("bytes=")), new(Value("countHardLimit="), Value("byteHardLimit=")), used);

        long Value(string key) =>
            pairs.LastOrDefault(pair => pair.StartsWith(key, StringComparison.Ordinal)) is { } pair
            && long.TryParse(pair.Split('=')[1], NumberStyles.None, CultureInfo.InvariantCulture, out var value)
                ? value
                : -1;
    }

    public Quota After(Amount change) => this with { Used = new(Used.Count + change.Count, Used.Bytes + change.Bytes) };

    /// <summary>Returns whether a write would leave the znode count or the byte count above its hard limit. A count
    /// that the write doesn't change isn't checked.</summary>
    public bool Forbids(Amount change) =>
        (change.Count != 0 && Hard.Count >= 0 && Used.Count + change.Count > Hard.Count)
        || (change.Bytes != 0 && Hard.Bytes >= 0 && Used.Bytes + change.Bytes > Hard.Bytes);

    public bool IsAbove(Amount limit) =>
        (limit.Count >= 0 && Used.Count > limit.Count) || (limit.Bytes >= 0 && Used.Bytes > limit.Bytes);
}
