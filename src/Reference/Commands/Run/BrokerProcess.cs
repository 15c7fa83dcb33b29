using Microsoft.Extensions.Logging;
using Reference.Broker;
using Reference.Broker.Nodes;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Commands;

/// <summary>Runs what a <c>server.properties</c> describes: a broker, a controller, or both.</summary>
/// <param name="topics">The topics to create once the broker serves, unless they exist.</param>
internal sealed class BrokerProcess(ILoggerFactory loggers, StopSignal stop, IReadOnlyList<CreatableTopic> topics)
{
    private const int TopicRetryMs = 500, TopicTries = 1200;

    /// <summary>The parts beside the broker, whose failure ends the process.</summary>
    private readonly List<Task> _watched = [];

    public async Task RunAsync(BrokerSettings settings)
    {
        if (settings.Node is null)
        {
            await RunBrokerAsync(settings, () => { });
            return;
        }
        (var cluster, settings) = new NodeStorage(settings).Open();
        var (node, log) = (settings.Node!, loggers.CreateLogger("quorum"));
        log.LogInformation("this file is written for KRaft, but ZAB keeps the metadata here: the controllers are the "
            + "servers of an ensemble");
        var dialer = new ControllerDialer(
            settings, ControllerPort.AsBroker, cluster, TcpNetwork.Instance, SystemClock.Instance, log);
        // A controller that has had a quorum stays, whoever has taken another's address since.
        var joined = Path.Combine(ControllerNode.FolderOf(node), "joined");
        using var starting = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
        if (!node.IsController || !File.Exists(joined)) _watched.Add(dialer.RefuseKRaftAsync(starting.Token));

        await using var controller = node.IsController ? new ControllerNode(settings, cluster, loggers) : null;
        if (controller is not null)
        {
            _watched.Add(controller.Failed);
            Exposure.WarnOfListeners(settings, controller.Endpoints, loggers.CreateLogger("config"));
        }
        if (node.IsBroker)
        {
            await RunBrokerAsync(settings, OnJoined);
            return;
        }
        using var admin = await ServerCommands.OpenAdminPort(
            settings.AdminAddress, settings.AdminTls, () => controller!.Monitored, loggers);
        using var ended = new CancellationTokenSource();
        await WaitAsync(ControllerNode.JoinAsync(settings, dialer, log, ended.Token));
        OnJoined();
        await ended.CancelAsync();
        await WaitAsync(controller!.Failed);

        void OnJoined()
        {
            if (stop.Token.IsCancellationRequested) return;
            starting.Cancel();
            if (node.IsController) File.WriteAllText(joined, "");
            if (!node.IsBroker) log.LogInformation("cluster {Cluster} has a quorum", cluster);
        }
    }

    private async Task RunBrokerAsync(BrokerSettings settings, Action started)
    {
        using var diagnostics = new BrokerDiagnostics(settings);
        await using var broker = new KafkaBroker(settings, SocketThreads.Use(), new FileDisk(settings.LogDir),
            new SystemClock(), loggers, diagnostics.Observers)
        {
            EnsembleNetwork = TcpNetwork.WithOwnThreads,
        };
        // Lock the folder first: if a broker is started twice, that error is clearer than "admin port in use".
        broker.LockLogDir();
        using var admin = await ServerCommands.OpenAdminPort(
            settings.AdminAddress, settings.AdminTls, () => broker.Monitored, loggers);
        await WaitAsync(broker.StartAsync());
        started();
        Exposure.WarnOfListeners(settings, broker.Endpoints, loggers.CreateLogger("config"));
        if (!stop.Token.IsCancellationRequested)
        {
            _watched.AddRange(topics.Select(topic => CreateAsync(broker, topic)));
            await WaitAsync(broker.Failed);
        }
        await broker.StopAsync();
    }

    /// <summary>Waits until the task has ended or the process must stop, and throws if another part fails.</summary>
    private async Task WaitAsync(Task work)
    {
        while (!work.IsCompleted && !stop.Token.IsCancellationRequested)
        {
            _watched.RemoveAll(part => part.IsCompletedSuccessfully);
            await stop.Wait(Task.WhenAny([work, .. _watched]).Unwrap());
        }
        if (work.IsCompleted) await work;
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
