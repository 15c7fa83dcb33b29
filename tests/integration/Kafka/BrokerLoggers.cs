using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Clients.Kafka;
using Reference.Hosting.Monitoring;
using Reference.Integration.Configuration;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests what <c>kafka-configs --entity-type broker-loggers</c> sends.</summary>
public sealed class BrokerLoggers : ConfiguredCluster
{
    private const sbyte BrokerType = 4, LoggerType = 8, Delete = 1, Append = 2;

    public BrokerLoggers() => Loggers = new LogLevels(NullLoggerFactory.Instance);

    [Fact]
    public async Task A_logger_has_its_own_level_or_that_of_the_root()
    {
        var broker = await Start(1);
        Assert.Equal(("INFO", "INFO", "INFO"), await Levels(broker));

        Assert.Equal(ErrorCode.None, await Change(broker, "1", Set("root", "WARN"), Set("controller", "DEBUG")));
        Assert.Equal(("WARN", "DEBUG", "WARN"), await Levels(broker));

        Assert.Equal(ErrorCode.None, await Change(broker, "1", [new() { Name = "controller", Operation = Delete }]));
        Assert.Equal(("WARN", "WARN", "WARN"), await Levels(broker));
    }

    [Fact]
    public async Task A_refused_change_sets_no_level()
    {
        var broker = await Start(1);
        var good = Set("groups", "ERROR");

        Assert.Equal(ErrorCode.InvalidConfig, await Change(broker, "1", good, Set("nobody", "INFO")));
        Assert.Equal(ErrorCode.InvalidConfig, await Change(broker, "1", good, Set("root", "LOUD")));
        Assert.Equal(ErrorCode.InvalidRequest, await Change(broker, "1", good, good));
        Assert.Equal(ErrorCode.InvalidRequest, await Change(broker, "2", good));
        foreach (var operation in (sbyte[])[Delete, Append])
            Assert.Equal(ErrorCode.InvalidRequest,
                await Change(broker, "1", good, new() { Name = "root", Operation = operation }));

        Assert.Equal(("INFO", "INFO", "INFO"), await Levels(broker));
    }

    [Fact]
    public void A_level_decides_what_is_written_but_never_hides_its_own_change()
    {
        var written = new Lines();
        using var levels = new LogLevels(written);
        var log = levels.CreateLogger("a");

        log.LogDebug("too fine");
        levels.Set("a", LogLevel.Debug, "User:x");
        log.LogDebug("fine");
        levels.Set(LogLevels.Root, LogLevel.Critical, "User:x");
        levels.CreateLogger("b").LogError("too mild");

        Assert.Equal(["User:x has set the logger a to Debug", "fine", "User:x has set the logger root to Critical"],
            written.All);
    }

    private static ChangedConfig Set(string logger, string level) => new() { Name = logger, Value = level };

    private static async Task<ErrorCode> Change(KafkaConnection broker, string id, params ChangedConfig[] changes) =>
        (await broker.Send(Apis.IncrementalAlterConfigs,
            new() { Resources = [new() { Type = LoggerType, Name = id, Configs = changes }] })).Results.Single().Error;

    private static async Task<(string?, string?, string?)> Levels(KafkaConnection broker)
    {
        var results = (await broker.Send(Apis.DescribeConfigs, new()
        {
            Resources = [new() { Type = LoggerType, Name = "1" }, new() { Type = BrokerType, Name = "1" }],
        })).Results;
        Assert.NotEmpty(results.Single(r => r.Type == BrokerType).Configs);
        var levels = results.Single(r => r.Type == LoggerType).Configs.ToDictionary(c => c.Name, c => c.Value);
        return (levels["root"], levels["controller"], levels["groups"]);
    }

    private sealed class Lines : ILoggerFactory, ILogger
    {
        public List<string> All { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => All.Add(formatter(state, exception));

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => All.Clear();
    }
}
