using Reference.Zab;

namespace Reference.Ensemble.Peers;

/// <summary>Detects when this server's chosen candidate stops responding during an election. TCP can't detect a frozen
/// process, because the operating system keeps the connection alive.</summary>
/// <remarks>A live candidate is never silent for long: it repeats its own vote, or responds to this server's vote. This
/// class measures silence by counting timer events instead of reading a clock. So if this server itself is paused, it
/// doesn't blame the candidate.</remarks>
internal sealed class CandidateWatch(AlarmTimes times)
{
    private readonly long _maxRepetitions = times.Of(Alarm.LeaderSilent) / times.Of(Alarm.ElectionResend);
    private (NodeId Candidate, int Round) _watched;
    private long _repetitions;

    /// <summary>Notes that a message from another server has arrived.</summary>
    public void OnReceived(NodeId peer)
    {
        if (peer == _watched.Candidate) _repetitions = 0;
    }

    /// <summary>Detects whether the candidate that this server votes for is unresponsive. Returns the candidate if it
    /// has been silent for longer than <c>syncLimit</c>, and null otherwise. Call this method whenever this server
    /// resends its vote.</summary>
    [Rule("ZAB-ELECT-7")]
    public NodeId? OnVoteRepeated(NodeState s)
    {
        var candidate = s.Vote.Candidate;
        if (s.Phase != Phase.Election || !s.Connected.Contains(candidate)) return null;
        if (_watched != (candidate, s.Round)) (_watched, _repetitions) = ((candidate, s.Round), 0);
        return ++_repetitions > _maxRepetitions ? candidate : null;
    }
}
