using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>This part of the simulation advances the clock and fires the servers' timers.</summary>
internal sealed partial class SpecifiedService
{
    private static readonly Requirement SilentSessionsEnd = new("COORD-LIVE-3",
        "if all clients fall silent, every server that has a leader ends all sessions");

    /// <summary>Whether the simulation has already let all sessions expire together. A run does this at most once,
    /// because otherwise few sessions would live long.</summary>
    private bool _hasBeenSilent;

    /// <summary>Fires a random timer of a server, whether or not the timer is due. To test session expiry, the method
    /// sometimes first advances the clock to roughly the time when the next session expires.</summary>
    private void FireAnyTimer(int node)
    {
        var (alarm, deadlines) = (Dice.AnyIn(_servers[node].Timers), _servers[node].Model.Deadlines);
        if (alarm == Alarm.Heartbeat && !deadlines.IsEmpty && Dice.OneIn(4))
            _nowMs = Math.Max(_nowMs, Dice.Near(deadlines.Values.Min()));
        Fire(node, alarm);
    }

    private void Fire(int node, Alarm alarm)
    {
        var server = _servers[node];
        if (!server.Timers.Contains(alarm)) return;
        Store(node, server with { Timers = server.Timers.Remove(alarm) });
        Give(node, new AlarmFired(alarm, Now));
    }

    private void FallSilent()
    {
        _hasBeenSilent = true;
        Note(() => "all clients stay silent for longer than the longest session timeout");
        DeliverAll();
        FireAllHeartbeats();
        _nowMs += _timing.MaxTimeoutMs + _timing.HeartbeatMs;
        FireAllHeartbeats();
        var open = _servers.Where(server => server.IsActive).SelectMany(server => server.State.Committed.Sessions.Keys);
        Report(SilentSessionsEnd.SameItems([], open)?.For("the open sessions"));
    }

    private void FireAllHeartbeats()
    {
        foreach (var node in Nodes) Fire(node, Alarm.Heartbeat);
        DeliverAll();
    }
}
