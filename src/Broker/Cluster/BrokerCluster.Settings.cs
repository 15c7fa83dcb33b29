using Reference.Clients.ZooKeeper;

namespace Reference.Broker.Cluster;

/// <summary>Lets a client see its own change of settings on any broker.</summary>
public sealed partial class BrokerCluster
{
    private const int CatchUpMs = 5000;

    private volatile Task _readOfSettings = Task.CompletedTask;

    /// <summary>Runs the reads that a notification about changed settings has started.</summary>
    internal void RunReadOfSettings(Task reading) => Background.Run(_readOfSettings = reading);

    /// <summary>Waits until the broker has read every change of settings from before this call. A broker that can't
    /// reach the ensemble goes on with what it knows.</summary>
    internal async Task CatchUpWithSettingsAsync()
    {
        if (_session.Client is not { State: ClientState.Connected } client) return;
        using var timer = new CancellationTokenSource();
        await Task.WhenAny([CatchUpAsync(), _clock.Delay(CatchUpMs, timer.Token)]).ConfigureAwait(false);
        await timer.CancelAsync().ConfigureAwait(false);

        // Notifications arrive before the response to a later sync.
        async Task CatchUpAsync()
        {
            await _sync.CatchUpAsync(client).ConfigureAwait(false);
            await _readOfSettings.ConfigureAwait(false);
        }
    }
}
