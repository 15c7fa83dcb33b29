using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies the settings of a topic, and how clients change them (CTRL-TOPIC-6, CTRL-CONFIG).</summary>
internal static class TopicSettingRules
{
    public const string MinInSync = "min.insync.replicas";
    public const string Unclean = "unclean.leader.election.enable";
    public const string CleanupPolicy = "cleanup.policy";
    public const string DirtyRatio = "min.cleanable.dirty.ratio";

    private const string FormatVersion = "message.format.version";

    /// <summary>The settings whose values are whole numbers, with the smallest and largest allowed value.</summary>
    public static readonly IReadOnlyDictionary<string, (long Min, long Max)> Numbers =
        new Dictionary<string, (long, long)>
        {
            ["retention.bytes"] = (-1, long.MaxValue),
            ["retention.ms"] = (-1, long.MaxValue),
            ["delete.retention.ms"] = (0, long.MaxValue),
            ["file.delete.delay.ms"] = (0, long.MaxValue),
            ["flush.messages"] = (0, long.MaxValue),
            ["flush.ms"] = (0, long.MaxValue),
            ["message.timestamp.difference.max.ms"] = (0, long.MaxValue),
            ["min.compaction.lag.ms"] = (0, long.MaxValue),
            ["segment.jitter.ms"] = (0, long.MaxValue),
            ["max.compaction.lag.ms"] = (1, long.MaxValue),
            ["segment.ms"] = (1, long.MaxValue),
            ["index.interval.bytes"] = (0, int.MaxValue),
            ["max.message.bytes"] = (0, int.MaxValue),
            ["segment.index.bytes"] = (0, int.MaxValue),
            [MinInSync] = (1, int.MaxValue),
            ["segment.bytes"] = (14, int.MaxValue),
        };

    /// <summary>For each topic setting with a fixed set of choices, the allowed values. Error messages must list the
    /// values in the order given here.</summary>
    public static readonly IReadOnlyDictionary<string, string[]> Choices = new Dictionary<string, string[]>
    {
        ["compression.type"] = ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"],
        ["message.timestamp.type"] = ["CreateTime", "LogAppendTime"],
        ["message.downconversion.enable"] = ["true", "false"],
        ["preallocate"] = ["true", "false"],
        [Unclean] = ["true", "false"],
    };

    /// <summary>The settings whose values are lists with commas between the items.</summary>
    public static readonly ImmutableArray<string> Lists =
        [CleanupPolicy, "follower.replication.throttled.replicas", "leader.replication.throttled.replicas"];

    public static readonly ImmutableArray<string> Names =
        [.. Numbers.Keys, .. Choices.Keys, .. Lists, DirtyRatio, FormatVersion];

    public static bool Allows(string name, string? value)
    {
        if (value is null) return false;
        if (Choices.TryGetValue(name, out var choices)) return choices.Contains(value);
        if (Numbers.TryGetValue(name, out var range))
            return Int128.TryParse(value, out var number) && range.Min <= number && number <= range.Max;
        if (name == DirtyRatio) return decimal.TryParse(value, out var ratio) && ratio is >= 0 and <= 1;
        if (name == CleanupPolicy) return !Items(value).Except(["compact", "delete"]).Any();
        return Names.Contains(name);
    }

    /// <summary>Applies changes to a dictionary of settings. Stops at the first invalid change, and returns an error
    /// code for it.</summary>
    /// <param name="allows">Checks a setting of a broker. For a topic's settings, this function is null.</param>
    public static ErrorCode Change(IDictionary<string, string> values, IReadOnlyList<ConfigChange> changes,
        string defaultList, Func<string, string?, bool>? allows)
    {
        if (changes.DistinctBy(change => change.Name).Count() < changes.Count) return ErrorCode.InvalidRequest;
        foreach (var change in changes)
        {
            var name = change.Name;
            if (allows is null && !Names.Contains(name)) return ErrorCode.InvalidConfig;
            var value = ValueAfter(change, values.Remove(name, out var old) ? old : defaultList);
            if (change.Operation == ConfigOperation.Delete) continue;
            if (value is null || !(allows ?? Allows)(name, value)) return ErrorCode.InvalidRequest;
            values[name] = value;
        }
        return ErrorCode.None;
    }

    private static string? ValueAfter(ConfigChange change, string old)
    {
        if (change.Value is null || change.Operation == ConfigOperation.Set) return change.Value;
        if (!Lists.Contains(change.Name) || !Enum.IsDefined(change.Operation)) return null;
        var removed = change.Operation == ConfigOperation.Subtract ? Items(change.Value) : [];
        return string.Join(',', Items($"{old},{change.Value}").Except(["", .. removed]));
    }

    private static string[] Items(string list) => list.Split(',', StringSplitOptions.TrimEntries);
}
