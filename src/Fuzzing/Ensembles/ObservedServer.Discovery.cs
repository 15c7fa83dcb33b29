using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Checks how long a new leader waits for its followers, and when it copies a follower's history.</summary>
internal sealed partial class ObservedServer
{
    /// <summary>Whether a leader in its backoff lacks a peer's CEPOCH, and so waits until ElectionSettles.</summary>
    private bool MissesPeer => _isBackingOff && Links.Values.Any(link => link.Turn == 0);

    /// <summary>Whether a leader knows the accepted epochs of a quorum, and delays its own without a reason.</summary>
    private bool DelaysEpoch => State.Epoch == 0 && IsQuorumWith(link => link.Votes)
        && !(MissesPeer && NowMs - _sinceMs <= setup.VoteMs);

    /// <summary>Whether a leader may conclude that its epoch can't begin. After failures it must hear all voters.
    /// </summary>
    private bool IsEpochLost => Written.CurrentEpoch < Last.Before.Epoch && !IsQuorumWith(MayPromise)
        && IsQuorumWith(HasAnswered)
        && (Last.Before.Failures == 0 || Links.Values.All(link => !link.Votes || HasAnswered(link)));

    /// <summary>The followers whose history this leader could copy.</summary>
    private IEnumerable<Dialog> Sources => Links.Values.Where(link => IsAhead(link) && link.Report!.Promised);

    private static bool HasAnswered(Dialog link) => link is { Votes: true, Report: not null };

    private static (int, Zxid) RecencyOf(AckEpoch report) => (report.CurrentEpoch, report.LastZxid);

    /// <summary>Returns whether a follower's report forces the leader to step down. Only a leader in its backoff may
    /// hold up the ensemble with a copy, and without failures only for a follower that has voted for it.</summary>
    private bool IsOvertakenBy(Dialog link) => IsAhead(link) && !(link.Report!.CurrentEpoch < Last.Before.Epoch
        && _isBackingOff && (Last.Before.Failures > 0 || VotesFor(Last.Before.Vote, link)));

    /// <summary>A leader asks for the most recent history. After failures, one that is as recent as those of a quorum
    /// will do.</summary>
    private bool MayCopyFrom(Dialog source)
    {
        var better = Sources.Where(link => RecencyOf(link.Report!).CompareTo(RecencyOf(source.Report!)) > 0).ToList();
        return IsEpochLost && Sources.Contains(source) && (State.Failures > 0 || better is [])
            && IsQuorumWith(link => HasAnswered(link) && !better.Contains(link));
    }
}
