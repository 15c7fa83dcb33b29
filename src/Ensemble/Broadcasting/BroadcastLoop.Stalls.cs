using Microsoft.Extensions.Logging;
using Reference.Hosting.Monitoring;
using Reference.Zab;

namespace Reference.Ensemble.Broadcasting;

/// <summary>This part of the event loop tells ZAB and the operator when the disk stalls, and keeps a slow link
/// from passing for a stalled one.</summary>
internal sealed partial class BroadcastLoop
{
    private static readonly WriteOverdue Overdue = new();

    private long? _overdueAtMs;
    private volatile string? _stall;
    private int _stalls;

    /// <summary>A description of the current disk stall, or null if there is none. Any thread can read it.</summary>
    public string? Stall => _stall;

    public Metric[] StallMetrics =>
    [
        new("disk_stalls_total", "How often the disk has finished no write for syncLimit.", Volatile.Read(ref _stalls)),
        new("disk_stalled", "1 while a disk stalls.", _stall is null ? 0 : 1),
    ];

    /// <summary>
    /// Sets the stall timer while writes are pending. The disk has <c>syncLimit</c> to finish its next write. Once it
    /// counts as stalled, the timer is set again for the remainder of <c>initLimit</c>.
    /// </summary>
    private void WatchDisk()
    {
        var limitMs = _settings.Alarms.Of(Alarm.LeaderSilent);
        if (_overdueAtMs is null && !State.Outstanding.Writes.IsEmpty)
        {
            var waitMs = Math.Max(limitMs, State.IsStalled ? _settings.Alarms.Of(Alarm.Discovery) - limitMs : 0);
            _overdueAtMs = _clock.NowMs + waitMs;
            _alarms.Set(Overdue, waitMs);
        }
        if (State.IsStalled == _stall is not null) return;

        _stall = !State.IsStalled ? null : $"the disk stalls: it has finished no write for {limitMs} ms (syncLimit), "
            + "so this server stands for no election. Check the disk of its data, and what else uses it";
        if (State.IsStalled) Interlocked.Increment(ref _stalls);
        _logger.Log(State.IsStalled ? LogLevel.Warning : LogLevel.Information, "{News}",
            _stall ?? "the disk works again");
    }

    /// <summary>The data stands in for the heartbeat that waits behind it. A follower answers that with a pong, so its
    /// leader learns of the progress too.</summary>
    [Rule("ZAB-LINK-3")]
    private void OnLinkMoves(NodeId peer)
    {
        Take(new Received(peer, State.Leading is null ? new Ping() : new Pong()));
        PostponeSynchronizationLimit(peer);
        if (State.Leading is not { CatchUp: not null } term || term.MostRecent?.Candidate != peer) return;

        // The followers wait for this copy too.
        Set(Alarm.Discovery);
        foreach (var follower in term.Learners) Send(follower.Id, new Ping());
    }

    /// <summary>A leader sends no heartbeats before it is established, so until then each reports progress.</summary>
    [Rule("ZAB-LINK-3")]
    private void PostponeSynchronizationLimit(NodeId peer)
    {
        if (State.Phase == Phase.Synchronization && (State.Leading is not null || State.Vote.Candidate == peer))
            Set(Alarm.Synchronization);
    }
}
