namespace Reference.Zab;

/// <summary>A vote for a leader. The epoch and the zxid in the vote show how recent the candidate's history
/// is.</summary>
/// <param name="Candidate">The server that should lead.</param>
/// <param name="CurrentEpoch">The last epoch whose initial history the candidate has copied completely.</param>
/// <param name="LastZxid">The last zxid of the candidate's history.</param>
public readonly partial record struct Vote(NodeId Candidate, int CurrentEpoch, Zxid LastZxid) : IFingerprinted
{
    /// <summary>The candidate's <see cref="NodeState.Failures"/>.</summary>
    public int Failures { get; init; }

    /// <summary>Whether this is a vote for nobody, of a server that reaches neither a quorum nor a candidate.</summary>
    public bool IsBlank => CurrentEpoch < 0;

    /// <summary>A blank vote names the voter, with an epoch that ranks below all others.</summary>
    internal static Vote Blank(NodeId voter) => new(voter, -1, Zxid.Zero);

    /// <summary>Formats the vote as text. For example, <c>2 (1, 1.3)</c> is a vote for server 2, whose current epoch is
    /// 1 and whose last zxid is 1.3.</summary>
    public override string ToString() =>
        IsBlank ? "nobody" : $"{Candidate} ({CurrentEpoch}, {LastZxid}{(Failures > 0 ? $", failed {Failures}" : "")})";
}

/// <summary>The role that a server reports to other servers.</summary>
public enum Standing
{
    /// <summary>The server is electing a leader.</summary>
    Looking,

    /// <summary>The server is a follower. Its vote identifies its leader.</summary>
    Following,

    /// <summary>The server is the leader, and votes for itself.</summary>
    Leading,

    /// <summary>The server is looking for a leader, but can't be elected. Its disk may have lost data or is stalled, or
    /// the server isn't a voter.</summary>
    Joining,
}
