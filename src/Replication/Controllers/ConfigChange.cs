namespace Reference.Replication.Controllers;

/// <summary>The ways to change a setting. The values are the numbers that Kafka's protocol uses.</summary>
public enum ConfigOperation : sbyte
{
    /// <summary>Gives the setting a new value.</summary>
    Set = 0,

    /// <summary>Deletes the topic's own value of the setting, so that the default value applies.</summary>
    Delete = 1,

    /// <summary>Adds values to a setting whose value is a list.</summary>
    Append = 2,

    /// <summary>Removes values from a setting whose value is a list.</summary>
    Subtract = 3,
}

public readonly record struct ConfigChange(string Name, ConfigOperation Operation, string? Value);

/// <summary>A topic's settings after a change, or the reason why the change was refused.</summary>
/// <param name="Error">The error code, or <see cref="ErrorCode.None"/>.</param>
/// <param name="Message">An explanation for people, or null without an error.</param>
/// <param name="Settings">The topic's own settings after the change.</param>
public sealed record ConfigOutcome(ErrorCode Error, string? Message, TopicOverrides Settings);

/// <summary>Carries out the requests AlterConfigs and IncrementalAlterConfigs, which change the settings of a
/// topic.</summary>
public static class ConfigChanges
{
    private static readonly ImmutableArray<string> ListSettings =
    [
        "cleanup.policy", "log.cleanup.policy",
        "follower.replication.throttled.replicas", "leader.replication.throttled.replicas",
    ];

    /// <summary>Replaces all settings of a topic with new settings. If one of the new settings is invalid, the topic
    /// keeps its old settings.</summary>
    [Rule("CTRL-CONFIG-1")]
    public static ConfigOutcome Replace(
        IReadOnlyList<ConfigChange> given, Func<string, string?, string?>? validate = null) =>
        Apply(TopicOverrides.None, given, validate: validate);

    /// <summary>Changes some settings of a topic, and keeps all others. If one of the changes is invalid, no setting
    /// changes.</summary>
    /// <param name="current">The topic's own settings before the change.</param>
    /// <param name="changes">The changes. Each setting may occur only once.</param>
    /// <param name="defaultOf">Returns the default of a setting. Append and Subtract start from the default if the
    /// topic has no value of its own.</param>
    /// <param name="validate">Returns what is wrong with a setting, or null if it is allowed. Without this function,
    /// the rules for topics apply.</param>
    [Rule("CTRL-CONFIG-2")]
    public static ConfigOutcome Apply(TopicOverrides current, IReadOnlyList<ConfigChange> changes,
        Func<string, string>? defaultOf = null, Func<string, string?, string?>? validate = null)
    {
        if (changes.GroupBy(change => change.Name).FirstOrDefault(same => same.Count() > 1) is { } twice)
            return Refused($"Error due to duplicate config keys: {TopicConfigs.Cut(twice.Key)}.");
        var values = current.Values;
        foreach (var (name, operation, value) in changes)
        {
            if (operation == ConfigOperation.Delete)
            {
                values = values.Remove(name);
                continue;
            }
            if (validate is null && !TopicConfigs.Names.Contains(name))
                return Invalid($"Unknown topic config name: {TopicConfigs.Cut(name)}.");
            if (value is null) return Refused($"Null value not supported for : {TopicConfigs.Cut(name)}.");
            if (operation is ConfigOperation.Append or ConfigOperation.Subtract && !ListSettings.Contains(name))
                return Invalid($"Config value {(operation == ConfigOperation.Append ? "append" : "subtract")} "
                    + $"is not allowed for config key: {TopicConfigs.Cut(name)}.");
            var next = operation switch
            {
                ConfigOperation.Set => value,
                ConfigOperation.Append => string.Join(',', Parts(Before(name)).Union(Parts(value))),
                ConfigOperation.Subtract => string.Join(',', Parts(Before(name)).Except(Parts(value))),
                _ => null,
            };
            if (next is null) return Refused($"Unknown operation {(sbyte)operation} for {TopicConfigs.Cut(name)}.");
            if ((validate ?? TopicConfigs.Refuse)(name, next) is { } wrong)
                return validate is null ? Invalid(wrong) : Refused(wrong);      // as in Kafka
            values = values.SetItem(name, validate is null ? TopicConfigs.Plain(name, next) : next);
        }
        if (validate is null && TopicConfigs.RefuseTogether(values.GetValueOrDefault) is { } conflict)
            return Invalid(conflict);
        return new(ErrorCode.None, null, new(values));

        string Before(string name) => values.GetValueOrDefault(name) ?? defaultOf?.Invoke(name) ?? "";
    }

    private static IEnumerable<string> Parts(string list) =>
        list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static ConfigOutcome Invalid(string why) => new(ErrorCode.InvalidConfig, why, TopicOverrides.None);

    private static ConfigOutcome Refused(string why) => new(ErrorCode.InvalidRequest, why, TopicOverrides.None);
}
