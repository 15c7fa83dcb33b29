using Microsoft.Extensions.Logging;
using Reference.Ensemble.Storage;
using Reference.Zab;

namespace Reference.Ensemble.Broadcasting;

/// <summary>This part of the event loop keeps the <see cref="StartsFile"/>, by which ZAB knows a crash loop.</summary>
internal sealed partial class BroadcastLoop
{
    /// <summary>Null once a crash would no longer count as early.</summary>
    private long? _startedMs;

    private void CountStart()
    {
        if (Rules.MembersOf(State).Voters.Count == 1 && State.Durable.EarlyCrashes == 0) return;
        _startedMs = _clock.NowMs;
        Storage.AddHint(StartsFile.Increment);
        if (State.Failures > 0)
            _logger.LogInformation("this server has crashed soon after each of its last {Count} starts, so it lets "
                + "other candidates go first", State.Durable.EarlyCrashes);
    }

    private void ForgetStartsIfSettled()
    {
        if (_startedMs is { } ms && Peer.HasSettled(State, _clock.NowMs - ms, _settings.Alarms)) ForgetStarts();
    }

    /// <summary>Is also called after the loop has ended without an error.</summary>
    public void ForgetStarts()
    {
        if (_startedMs is not null) Storage.AddHint(StartsFile.Delete);
        _startedMs = null;
    }
}
