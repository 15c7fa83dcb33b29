using Microsoft.Extensions.Logging;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Cluster;

/// <summary>A stopping broker's side of a controlled shutdown.</summary>
internal sealed class LeadershipHandover(BrokerSettings settings, BrokerCluster cluster, IClock clock, ILogger log)
{
    private const int ShutdownAnswerMs = 5000;

    /// <summary>Asks the controller to make other brokers the leaders of this broker's partitions. If all attempts
    /// fail, the broker stops anyway.</summary>
    public async Task RunAsync()
    {
        for (var attempt = 1; attempt <= settings.ControlledShutdownMaxRetries; attempt++)
        {
            try
            {
                var response = await AskForShutdown().ConfigureAwait(false);
                if (response is { Error: ErrorCode.None, Remaining.Length: 0 }) return;
                log.LogInformation("controlled shutdown: {Error}; this broker still leads {Count} partitions",
                    response.Error, response.Remaining.Length);
            }
            catch (IOException e)
            {
                log.LogInformation("controlled shutdown: the request to the controller failed: {Reason}", e.Message);
            }
            await clock.Delay(settings.ControlledShutdownRetryBackoffMs, default).ConfigureAwait(false);
        }
    }

    private async Task<ControlledShutdownResponse> AskForShutdown()
    {
        using var connection = await cluster.Connect(new(cluster.View.Controller), default).ConfigureAwait(false);
        var answer = connection.Send(Apis.ControlledShutdown,
            new ControlledShutdownRequest { BrokerId = settings.BrokerId, BrokerEpoch = cluster.SelfEpoch.Value });
        using var timer = new CancellationTokenSource();
        if (await Task.WhenAny([answer, clock.Delay(ShutdownAnswerMs, timer.Token)]).ConfigureAwait(false) != answer)
            throw new IOException($"the controller doesn't respond within {ShutdownAnswerMs} ms");
        await timer.CancelAsync().ConfigureAwait(false);
        return await answer.ConfigureAwait(false);
    }
}
