using Microsoft.Extensions.Logging;
using Reference.Broker;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Commands;

/// <summary>Runs a <see cref="KafkaNode"/> on the real machine, until a signal stops it.</summary>
/// <param name="topics">The topics to create once the broker serves, unless they exist.</param>
internal sealed class BrokerProcess(ILoggerFactory loggers, StopSignal stop, IReadOnlyList<CreatableTopic> topics)
{
    private const int TopicRetryMs = 500, TopicTries = 1200;

    public async Task RunAsync(BrokerSettings settings)
    {
        using var diagnostics = settings.Node is { IsBroker: false } ? null : new BrokerDiagnostics(settings);
        await using var node = new KafkaNode(settings, TcpNetwork.Instance, FileDisk.At, new SystemClock(), loggers,
            own => new(own, SocketThreads.Use(), new FileDisk(own.LogDir), new SystemClock(), loggers,
                diagnostics!.Observers)
            {
                EnsembleNetwork = TcpNetwork.WithOwnThreads,
            });
        // Lock the folders first: if a node is started twice, that error is clearer than "admin port in use".
        node.Open();
        var log = loggers.CreateLogger("config");
        if (node.Controller is { } controller) Exposure.WarnOfListeners(settings, controller.Endpoints, log);
        using var admin =
            await ServerCommands.OpenAdminPort(settings.AdminAddress, settings.AdminTls, () => node.Monitored, loggers);
        await stop.Wait(node.StartAsync());
        var parts = new BackgroundTasks();
        if (node.Broker is { } broker && !stop.Token.IsCancellationRequested)
        {
            Exposure.WarnOfListeners(settings, broker.Endpoints, log);
            foreach (var topic in topics) parts.Run(CreateAsync(broker, topic));
        }
        if (!stop.Token.IsCancellationRequested)
            parts.Run(ReadinessLines.OfKafkaAsync(settings, node.Broker, loggers, stop.Token));
        parts.Run(node.Failed);
        await stop.Wait(parts.Failed);
        await node.StopAsync();
    }

    /// <summary>Tries again while brokers that the topic needs may still be starting.</summary>
    private async Task CreateAsync(KafkaBroker broker, CreatableTopic topic)
    {
        var (log, why) = (loggers.CreateLogger("container"), "");
        for (var tries = 0; tries < TopicTries; tries++)
        {
            CreatableTopicResult result;
            try
            {
                result = await broker.Topics!.CreateAsync(topic);
            }
            catch (IOException)
            {
                result = new() { Error = ErrorCode.NotController };
            }
            if (result.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists) return;
            var isPassing = result.Error is ErrorCode.NotController or ErrorCode.RequestTimedOut;
            if (!isPassing && why != result.ErrorMessage)
                log.LogWarning("the topic {Topic} of KAFKA_CREATE_TOPICS is refused: {Reason}",
                    Properties.Shown(topic.Name), why = result.ErrorMessage);
            if (!(isPassing || result.Error == ErrorCode.InvalidReplicationFactor)
                || !await SystemClock.Instance.TryDelay(TopicRetryMs, stop.Token))
                return;
        }
    }
}
