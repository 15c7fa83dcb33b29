using Microsoft.Extensions.Logging;
using Reference.Broker.Settings;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Broker.Cluster;

/// <summary>Connects a starting broker to the ensemble.</summary>
internal sealed class EnsembleStart(BrokerSettings settings, INetwork network, IClock clock, ILogger log)
{
    private const int RetryMs = 50;

    // The list of a znode's children has no limit, and a client that refused it would ask again for ever.
    private const int MaxResponseBytes = 256 * 1024 * 1024;

    private readonly ZooKeeperClientSettings _client = new()
    {
        Connect = settings.ZooKeeperConnect,
        SessionTimeoutMs = settings.ZooKeeperSessionTimeoutMs,
        MaxFrameBytes = MaxResponseBytes,
    };

    /// <summary>Returns a session that hasn't been opened yet.</summary>
    public EnsembleSession NewSession() => new(_client, network, clock, log);

    /// <summary>Opens the session, checks the ensemble, and then creates the znodes that every broker needs. Returns
    /// the broker's id, which is a new one if the settings have none.</summary>
    /// <exception cref="UserError">The ensemble doesn't respond, or is the wrong one.</exception>
    public async Task<int> OpenAsync(EnsembleSession session, ClusterCheck check, CancellationToken closing)
    {
        var deadline = clock.NowMs + settings.ZooKeeperConnectionTimeoutMs;
        session.Start();
        while (true)
        {
            try
            {
                var (client, leftMs) = (session.Client, (int)Math.Max(1, deadline - clock.NowMs));
                await client.WaitConnectedAsync(leftMs).ConfigureAwait(false);
                await check.BeforeStartAsync(client).ConfigureAwait(false);
                await EnsembleFolders.CreateChrootAsync(settings.ZooKeeperConnect, _client, network, clock, log, leftMs)
                    .ConfigureAwait(false);
                await EnsembleFolders.CreateAsync(client).ConfigureAwait(false);
                return settings.BrokerId >= 0
                    ? settings.BrokerId
                    : await BrokerIdentity.GenerateIdAsync(client, settings).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (EnsembleTroubles.IsConnectionLost(e))
            {
                if (clock.NowMs >= deadline)
                    throw new UserError($"the ensemble at zookeeper.connect={settings.ZooKeeperConnect} doesn't "
                        + $"respond within {settings.ZooKeeperConnectionTimeoutMs} ms. Start the ensemble, or correct "
                        + "the address");
                // ZooKeeper may still be starting, or the first session may have expired on a busy machine. The session
                // object then opens a new session itself.
                await clock.Delay(RetryMs, closing).ConfigureAwait(false);
            }
        }
    }
}
