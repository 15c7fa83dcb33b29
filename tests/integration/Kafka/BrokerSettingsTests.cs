using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Integration.Kafka;

public class BrokerSettingsTests
{
    [Fact]
    public void An_operator_can_set_the_tolerated_leader_imbalance() =>
        Assert.Equal(25, With("leader.imbalance.per.broker.percentage=25").LeaderImbalancePerBrokerPercentage);

    [Theory]
    [InlineData("leader.imbalance.per.broker.percentage", 101)]
    [InlineData("leader.imbalance.check.interval.seconds", int.MaxValue)]
    [InlineData("log.roll.hours", long.MaxValue / 3_600_000 + 1)]
    [InlineData("log.retention.hours", long.MaxValue / 3_600_000 + 1)]
    [InlineData("log.retention.minutes", long.MaxValue / 60_000 + 1)]
    [InlineData("offsets.retention.minutes", long.MaxValue)]
    public void The_error_for_a_value_that_is_too_large_names_the_setting(string key, long value) =>
        Assert.Contains(key, Assert.Throws<UserError>(() => With($"{key}={value}")).Message, StringComparison.Ordinal);

    private static BrokerSettings With(string line) => BrokerSettings.From(Properties.Parse(
        "server.properties", ["broker.id=1", "zookeeper.connect=localhost:2181", "log.dirs=data", line]));
}
