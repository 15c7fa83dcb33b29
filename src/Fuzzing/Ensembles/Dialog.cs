using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>What has been said on one open link of a server.</summary>
/// <param name="HeardMs">When the last message arrived.</param>
/// <param name="AliveMs">When the last message arrived that was neither stale nor out of turn.</param>
/// <param name="SaidMs">When the server last sent a vote or a ping, or gained this follower.</param>
/// <param name="IsMember">False if the peer is an observer, which has no vote, whatever it says.</param>
internal sealed record Dialog(long HeardMs, long AliveMs, long SaidMs, bool IsMember)
{
    /// <summary>How many of the seven messages by which a follower joins its leader have been exchanged.</summary>
    public int Turn { get; private init; }

    /// <summary>Whether the observed server is the follower on this link.</summary>
    public bool Follows { get; private init; }

    /// <summary>Whether the follower has said that it may vote, by CEPOCH or by an ACK.</summary>
    public bool HasVote { get; private init; }

    /// <summary>Whether the follower counts in a quorum.</summary>
    public bool Votes => HasVote && IsMember;

    /// <summary>The epoch in CEPOCH.</summary>
    public int Accepted { get; private init; }

    /// <summary>The epoch in NEWEPOCH.</summary>
    public int Epoch { get; private init; }

    public AckEpoch? Report { get; private init; }

    /// <summary>The end of the history in NEWLEADER.</summary>
    public Zxid Target { get; private init; }

    public Zxid Acked { get; private init; }

    public Notification? Said { get; private init; }

    public Notification? Heard { get; private init; }

    public Notification? HeardBefore { get; private init; }

    /// <summary>Whether the leader has asked for the follower's history, so that history now flows the other way.
    /// </summary>
    public bool IsReversed { get; private init; }

    /// <summary>Whether DIFF, TRUNC or SNAP of that history has passed.</summary>
    public bool IsCopying { get; private init; }

    public bool AwaitsFollower => Turn is 2 or 5;

    public bool AwaitsLeader => Turn is 1 or 3 or 6;

    public bool HasEntered => Turn >= 6;

    /// <summary>Returns whether the protocol lets the observed server send or receive this message now.</summary>
    public bool Allows(Message message, bool isSent) => (message, FromLeader: isSent != Follows) switch
    {
        (Notification, _) => true,
        (CEpoch, _) => Turn == 0,
        (NewEpoch, true) => Turn == 1,
        (AckEpoch, false) => Turn == 2,
        (AckEpoch, true) => Turn == 3 && !IsReversed,
        (Diff or Trunc or Snap or Propose or NewLeader, var fromLeader) when IsReversed => !fromLeader,
        (Diff or Trunc or Snap, true) => Turn == 3,
        (NewLeader, true) => Turn == 4,
        (AckNewLeader m, false) => Turn == 5 && m.Epoch == Epoch,
        (UpToDate, true) => Turn == 6,
        (Ping, true) or (Pong, false) => Turn >= 1,
        (Propose, true) => Turn >= 4,
        (Ack m, false) => HasEntered && (isSent || m.Zxid > Acked),
        (Commit, true) => Turn == 7,
        _ => false,
    };

    public Dialog After(Message message, bool isSent) => message switch
    {
        Notification m => isSent ? this with { Said = m } : this with { Heard = m, HeardBefore = Heard },
        CEpoch m => this with { Turn = 1, Follows = isSent, HasVote = m.HasVote, Accepted = m.AcceptedEpoch },
        NewEpoch m => this with { Turn = 2, Epoch = m.Epoch },
        AckEpoch m when Turn == 3 => this with { IsReversed = true, Report = isSent ? Report : m },
        Diff or Trunc or Snap or NewLeader when IsReversed => this with { IsCopying = true },
        AckEpoch m => this with { Turn = 3, Report = m },
        Diff or Trunc or Snap => this with { Turn = 4 },
        NewLeader m => this with { Turn = 5, Target = m.LastZxid },
        AckNewLeader m => this with { Turn = 6, Acked = Votes ? m.LastZxid : Zxid.Zero },
        UpToDate => this with { Turn = 7 },
        Ack m => this with { HasVote = true, Acked = m.Zxid },
        _ => this,
    };
}
