using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Checks that a server that keeps failing as leader or candidate lowers its own rank in elections, so that
/// another server can win. Its backoff and its dropouts are derived from its links, alarms and roles.</summary>
[Rule("ZAB-INV-27"), Rule("ZAB-INV-28")]
internal sealed partial class ObservedServer
{
    private static readonly Requirement
        Blameless = new("ZAB-INV-27", "a server ranks itself lower only for a failure during its backoff, by one step"),
        Sinks = new("ZAB-INV-27", "a server that fails during its backoff, or keeps crashing, ranks itself lower"),
        Forgiven = new("ZAB-INV-27", "a server forgets its failures after initLimit in one role, and no earlier"),
        GivesWay = new("ZAB-INV-28", "a leader whose links keep breaking steps down, even if each opens again");

    /// <summary>Whether the server has stepped down or failed since it last kept one role for <c>initLimit</c>.
    /// </summary>
    private bool _isBackingOff;

    /// <summary>The time in elections since it last kept one role that long, in whole repetitions of a vote.</summary>
    private long _electingMs;

    /// <summary>The peers whose links have broken during the server's present wait for votes or ACKs.</summary>
    private ImmutableHashSet<NodeId> _dropouts = [];

    /// <summary>Whether the server was a candidate before the last step, and whether that step broke one link too
    /// many for a candidate or leader.</summary>
    private bool _wasCandidate, _hasLostTooMany;

    private bool HasSteppedDown => HasLeft && Last.Before.Leader == Self;

    /// <summary>A leader that steps down hasn't failed if it has just caught up from a follower, or if its voters
    /// switched to another candidate before it had an epoch.</summary>
    private bool HasFailed => _hasLostTooMany || HasSteppedDown
        && !Last.Step.Effects.Any(effect => effect is Persist { Write: EnterEpoch })
        && Last is not { Input: Received { Message: Notification }, Before.Epoch: 0 };

    /// <summary>Returns whether a peer has a vote, as far as this server knows. A dropout must say so again.</summary>
    private bool MayVote(NodeId peer) => Links[peer] is var link && link.Turn > 0 ? link.HasVote
        : link.Heard is { } m ? m is { Standing: not Standing.Joining, CanVote: true } : !_dropouts.Contains(peer);

    private void LoseLink(NodeId peer)
    {
        var leads = Last.Before.Leader == Self;
        var dropsOut = leads ? !Service.Serves || Service.Applied < Log.Last
            : Last.Before.Leader is null && _electingMs >= setup.SyncMs && (_wasCandidate || !MayVote(peer));
        if (dropsOut) _dropouts = _dropouts.Add(peer);
        Links = Links.Remove(peer);
        _hasLostTooMany = (leads || _wasCandidate) && !_dropouts.IsEmpty
            && !IsQuorumOf(other => MayVote(other) && (Links[other].HasEntered || !_dropouts.Contains(other)));
        Require(GivesWay, !(leads && _hasLostTooMany) || HasLeft);
    }

    private void CheckFailures()
    {
        var (before, now) = (Last.Before.Failures, State.Failures);
        var due = before + (HasFailed && _isBackingOff ? 1 : 0);
        if (Last.Input is Started)
            (due, _isBackingOff) = (Math.Clamp(Disk.EarlyCrashes - 1, 0, 2), Disk.EarlyCrashes > 1);
        if (Last is { Input: AlarmFired { Alarm: Alarm.Synchronization }, Before.Phase: Phase.Broadcast })
            (due, _isBackingOff, _electingMs) = (0, false, 0);
        Require(due == 0 && before > 0 ? Forgiven : Blameless, now <= due);
        Require(now < before ? Forgiven : Sinks, now >= due);
        Require(Forgiven, now == 0 || !Service.Serves || NowMs - _sinceMs <= setup.InitMs);

        _isBackingOff |= HasFailed || HasSteppedDown;
        if (Last is { Input: AlarmFired { Alarm: Alarm.ElectionResend }, Before.Leader: null }
            && Sent.All(sent => sent.Message is not null))
            _electingMs += setup.ResendMs;
        if (HasFailed || HasLeft || HasJoined || Last.Step.Effects.Any(effect => effect is Activate or Deliver))
            _dropouts = [];
    }

    /// <summary>A server that becomes a candidate begins a new wait for votes.</summary>
    private void NoteCandidacy()
    {
        if (IsCandidate && !_wasCandidate) _dropouts = [];
        (_wasCandidate, _hasLostTooMany) = (IsCandidate, false);
    }
}
