using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>This part of the simulation tests configuration. It sends random requests that change the configuration of
/// a topic or broker. It also checks the default values in <c>ControllerSettings</c>.</summary>
public sealed partial class TopicRequestWorld
{
    private static readonly Requirement Defaults = new("CTRL", "the controller's settings have the specified defaults");
    private static readonly Requirement Values = new("CTRL-TOPIC-6",
        "a topic setting is accepted exactly if its name is known and its value is allowed");
    private static readonly Requirement Changes = new("CTRL-CONFIG",
        "a request changes exactly the settings that it should, or is refused as a whole");

    private TopicOverrides _overrides = TopicOverrides.None;

    private void CheckDefaults()
    {
        var actual = new ControllerSettings(new(1));
        var specified = actual with
        {
            DefaultPartitions = 1,
            DefaultReplicationFactor = 1,
            MinInsyncReplicas = 1,
            UncleanLeaderElection = false,
            DeleteTopics = true,
            AutoLeaderRebalance = true,
            LeaderImbalanceCheckMs = 300_000,
            LeaderImbalancePercent = 10,
            MaxPartitions = 10_000,
            MaxReplicasPerBroker = int.MaxValue,
            RetryMs = 50,
            PartitionsPerWrite = 500,
            PartitionsPerRequest = 1000,
        };
        Report(Defaults.Same(specified, actual));
    }

    private void CheckSetting()
    {
        var name = AnySetting();
        foreach (var value in ValuesFor(name))
        {
            var refusal = TopicConfigs.Refuse(name, value);
            var isAccepted = refusal is null;
            Report(Values.Check(isAccepted == TopicSettingRules.Allows(name, value),
                () => $"{name}={value} is {(isAccepted ? "accepted" : "refused")}"));
            if (!isAccepted && value is not null && TopicSettingRules.Choices.TryGetValue(name, out var choices))
                foreach (var choice in choices) CheckMentions(refusal, choice);
        }
    }

    private void ChangeSettings()
    {
        var (replacesAll, isOfBroker) = (Dice.OneIn(5), Dice.OneIn(5));
        var changes = Random.Several(Dice.Below(3), AnyChange);
        var defaultList = replacesAll || Dice.OneIn(2) ? null : "delete";
        Note(() => $"{(replacesAll ? "replace" : "change")} the settings: {string.Join(", ", changes)}");

        var values = (replacesAll ? _overrides.Values.Clear() : _overrides.Values).ToBuilder();
        var error = TopicSettingRules.Change(values, changes, defaultList ?? "", isOfBroker ? BrokerAllows : null);
        Func<string, string?, string?>? refuse = isOfBroker ? (n, v) => BrokerAllows(n, v) ? null : "forbidden" : null;
        var outcome = replacesAll ? ConfigChanges.Replace(changes, refuse)
            : ConfigChanges.Apply(_overrides, changes, defaultList is null ? null : _ => defaultList, refuse);
        Report(Changes.Same(error, outcome.Error));
        if (error != ErrorCode.None) return;

        Report(Changes.SameItems(values, outcome.Settings.Values));
        Reach(Altered, !changes.IsEmpty);
        _overrides = outcome.Settings;
    }

    /// <summary>Returns whether the simulation accepts the given value for a broker setting. The criterion is
    /// arbitrary, and only ensures that some values are refused.</summary>
    private static bool BrokerAllows(string name, string? value) => value is null || name.Length > value.Length;

    private string AnySetting() => Dice.OneIn(10) ? "misspelt.setting" : Dice.AnyIn(TopicSettingRules.Names);

    private ConfigChange AnyChange()
    {
        var name = Dice.OneIn(2) ? Dice.AnyIn(TopicSettingRules.Lists) : AnySetting();
        var operation = (ConfigOperation)Dice.Below(Enum.GetValues<ConfigOperation>().Length + 1);
        return new(name, Dice.AnyOf(operation, operation, ConfigOperation.Set), Dice.AnyIn(ValuesFor(name)));
    }

    /// <summary>Returns valid and invalid test values for a topic setting, including values just inside and just
    /// outside the allowed range.</summary>
    private static string?[] ValuesFor(string name)
    {
        if (TopicSettingRules.Numbers.TryGetValue(name, out var range))
            return [null, "", "1.5", $"{range.Min}", $"{range.Max}",
                $"{(Int128)range.Min - 1}", $"{(Int128)range.Max + 1}"];
        if (TopicSettingRules.Choices.TryGetValue(name, out var choices)) return [null, "", "other", .. choices];
        if (name == TopicSettingRules.DirtyRatio) return [null, "other", "-0.1", "0", "0.5", "1", "1.01"];
        if (name == TopicSettingRules.GzipLevel) return [null, "-2", "-1", "0", "1", "9", "10"];
        if (name == TopicSettingRules.FormatVersion) return [null, "", "other", "3.9", "0.10.2"];
        return [null, "", "delete", "compact", "compact, delete", "delete,", "delete,other", "*", "0:1, 1:2"];
    }
}
