using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

public class ConfigChangesTests
{
    private static readonly TopicOverrides Current =
        new(TopicOverrides.None.Values.Add("retention.ms", "5").Add("cleanup.policy", "compact"));

    private static ConfigOutcome Apply(params ConfigChange[] changes) =>
        ConfigChanges.Apply(Current, changes, name => name == "cleanup.policy" ? "delete" : "");

    private static ConfigChange Change(string name, ConfigOperation operation, string? value = null) =>
        new(name, operation, value);

    [Fact, Trait("Rule", "CTRL-CONFIG-1")]
    public void AlterConfigs_replaces_all_settings()
    {
        var outcome = ConfigChanges.Replace([Change("segment.bytes", ConfigOperation.Set, "100")]);
        Assert.Equal((ErrorCode.None, "segment.bytes"), (outcome.Error, Assert.Single(outcome.Settings.Values).Key));
        Assert.Equal(ErrorCode.InvalidRequest,
            ConfigChanges.Replace([Change("segment.bytes", ConfigOperation.Set)]).Error);
    }

    [Fact, Trait("Rule", "CTRL-CONFIG-2")]
    public void IncrementalAlterConfigs_keeps_all_other_settings()
    {
        var values = Apply(
            Change("retention.ms", ConfigOperation.Delete),
            Change("unknown", ConfigOperation.Delete),
            Change("flush.messages", ConfigOperation.Set, "1")).Settings.Values;
        Assert.Equal([("cleanup.policy", "compact"), ("flush.messages", "1")], values.Select(v => (v.Key, v.Value)));
    }

    [Fact, Trait("Rule", "CTRL-CONFIG-2")]
    public void Append_extends_only_list_settings_and_subtract_can_empty_them()
    {
        var extended = Apply(Change("cleanup.policy", ConfigOperation.Append, "delete,compact"));
        Assert.Equal("compact,delete", extended.Settings.Values["cleanup.policy"]);
        var appended = ConfigChanges.Apply(
            TopicOverrides.None, [Change("cleanup.policy", ConfigOperation.Append, "compact")], _ => "delete");
        Assert.Equal("delete,compact", appended.Settings.Values["cleanup.policy"]);
        Assert.Equal("",
            Apply(Change("cleanup.policy", ConfigOperation.Subtract, "compact")).Settings.Values["cleanup.policy"]);
        Assert.Equal(ErrorCode.InvalidConfig, Apply(Change("retention.ms", ConfigOperation.Append, "7")).Error);
    }

    [Theory, Trait("Rule", "CTRL-TOPIC-6")]
    [InlineData("unclean.leader.election.enable", " True", "true")]
    [InlineData("retention.ms", "+060000\t", "60000")]
    [InlineData("retention.bytes", "-2", "-1")]
    [InlineData("min.cleanable.dirty.ratio", "1e-5", "0.00001")]
    [InlineData("min.cleanable.dirty.ratio", "0.25d", "0.25")]
    [InlineData("cleanup.policy", " compact , delete", "compact,delete")]
    [InlineData("leader.replication.throttled.replicas", "0:1, 1:2", "0:1,1:2")]
    public void A_config_value_is_parsed_as_in_Kafka_and_stored_in_canonical_form(
        string name, string value, string plain) =>
        Assert.Equal(plain, Apply(Change(name, ConfigOperation.Set, value)).Settings.Values[name]);

    [Fact, Trait("Rule", "CTRL-TOPIC-6")]
    public void The_min_compaction_lag_ms_cannot_exceed_the_max_compaction_lag_ms() =>
        Assert.Equal(ErrorCode.InvalidConfig, Apply(
            Change("min.compaction.lag.ms", ConfigOperation.Set, "2"),
            Change("max.compaction.lag.ms", ConfigOperation.Set, "1")).Error);

    [Theory, Trait("Rule", "CTRL-CONFIG-2")]
    [InlineData("retention.m", (sbyte)0, "5", ErrorCode.InvalidConfig)]
    [InlineData("retention.ms", (sbyte)0, "soon", ErrorCode.InvalidConfig)]
    [InlineData("min.cleanable.dirty.ratio", (sbyte)0, "NaN", ErrorCode.InvalidConfig)]
    [InlineData("message.format.version", (sbyte)0, "latest", ErrorCode.InvalidConfig)]
    [InlineData("message.format.version", (sbyte)0, "0.10.2-IV0", ErrorCode.InvalidConfig)]
    [InlineData("leader.replication.throttled.replicas", (sbyte)0, "all", ErrorCode.InvalidConfig)]
    [InlineData("remote.storage.enable", (sbyte)0, "true", ErrorCode.InvalidConfig)]
    [InlineData("retention.ms", (sbyte)0, null, ErrorCode.InvalidRequest)]
    [InlineData("retention.ms", (sbyte)4, "5", ErrorCode.InvalidRequest)]
    public void One_invalid_config_change_fails_the_whole_request(
        string name, sbyte operation, string? value, ErrorCode error) =>
        Assert.Equal(error, Apply(
            Change("flush.messages", ConfigOperation.Set, "1"),
            new(name, (ConfigOperation)operation, value)).Error);

    [Fact, Trait("Rule", "CTRL-CONFIG-2")]
    public void A_request_that_names_a_setting_twice_is_refused() =>
        Assert.Equal(ErrorCode.InvalidRequest, Apply(
            Change("retention.ms", ConfigOperation.Set, "1"),
            Change("retention.ms", ConfigOperation.Delete)).Error);
}
