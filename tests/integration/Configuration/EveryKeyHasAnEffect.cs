using System.Reflection;
using Reference.Broker.Settings;
using Reference.Ensemble.Settings;
using Reference.Hosting;

namespace Reference.Integration.Configuration;

/// <summary>Tests that no key is called obeyed without a proof. A proof is a test with the trait <c>Setting</c>, which
/// shows what the key changes. A key that only gives its value to another key needs the other's proof.</summary>
public sealed class EveryKeyHasAnEffect
{
    private static readonly string[] Samples =
        ["77", "7", "0.25", "true", "compact", "gzip", "LogAppendTime", "*", "false"];

    private static IEnumerable<KnownTopicSetting> OfTopics =>
        KnownTopicSetting.All.Where(setting => setting.Row.Treatment == Treatment.Obeyed);

    [Fact]
    public void Every_supported_setting_has_a_test_of_its_effect()
    {
        var ofBrokers = ObeyedKeys.All.Where(key => key.StandsInFor is null).Select(key => key.Name)
            .Except(OfTopics.Select(setting => setting.BrokerName));
        var others = ZooKeeperKeys.Table.Rows.Concat(OfTopics.Select(setting => setting.Row))
            .Where(row => row.Treatment == Treatment.Obeyed).Select(row => row.Name);

        var missing = ofBrokers.Concat(others).Except(Proven()).ToList();

        Assert.True(missing.Count == 0, $"no test has [Trait(\"Setting\", …)] for {string.Join(", ", missing)}");
    }

    [Fact]
    public void A_topic_override_beats_the_dynamic_broker_setting_which_beats_the_file() =>
        Assert.All(OfTopics, setting =>
        {
            var plain = With();
            var value = Samples
                .First(v => setting.IsAllowed(v) && v != setting.Of(TopicSettings.Of(plain)));
            Assert.Equal(value, setting.Of(TopicSettings.Of(plain, Layer(setting.Name, value))));
            if (setting.BrokerName == "") return;
            Assert.Equal(value, setting.Of(TopicSettings.Of(With($"{setting.BrokerName}={value}"))));
            var changed = DynamicSettings.Merge(plain, Layer(setting.BrokerName, value));
            Assert.Equal(DynamicSettings.IsDynamic(setting.BrokerName), setting.Of(TopicSettings.Of(changed)) == value);
        });

    [Fact]
    public void A_fallback_key_such_as_log_roll_hours_applies_only_if_its_main_key_is_missing()
    {
        var expected = new Dictionary<string, string>
        {
            ["node.id"] = "2",
            ["log.dir"] = Path.GetFullPath("2"),
            ["log.roll.hours"] = "7200000",
            ["log.roll.jitter.hours"] = "7200000",
            ["log.retention.hours"] = "7200000",
            ["log.retention.minutes"] = "120000",
            ["log.flush.scheduler.interval.ms"] = "2",
        };
        Assert.All(ObeyedKeys.All.Where(key => key.StandsInFor is not null), key =>
        {
            var main = BrokerKeys.Obeyed(key.StandsInFor!)!;
            Assert.Equal(expected[key.Name], main.Of!(With($"{key.Name}=2")));
            if (key.Name != "node.id")
                Assert.Equal(main.Of(With($"{main.Name}=3")), main.Of(With($"{main.Name}=3", $"{key.Name}=2")));
        });
    }

    private static IEnumerable<string> Proven() =>
        from type in typeof(EveryKeyHasAnEffect).Assembly.GetTypes()
        from method in type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
        from attribute in method.CustomAttributes.Concat(type.CustomAttributes)
        where attribute.AttributeType == typeof(TraitAttribute) && attribute.ConstructorArguments[0].Value is "Setting"
        select (string)attribute.ConstructorArguments[1].Value!;

    private static ImmutableSortedDictionary<string, string> Layer(string name, string value) =>
        ImmutableSortedDictionary<string, string>.Empty.Add(name, value);

    private static BrokerSettings With(params string[] lines) => BrokerSettings.From(Properties.Parse("",
        ["zookeeper.connect=localhost:2181", "listeners=PLAINTEXT://127.0.0.1:1", "log.dir=data", .. lines]));
}
