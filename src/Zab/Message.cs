using System.Globalization;

namespace Reference.Zab;

/// <summary>A message from one server to another. A link delivers messages in the order in which they were
/// sent.</summary>
/// <remarks>While a leader catches up (ZAB-DISC-10), ACKEPOCH and the history go the other way.</remarks>
public closed partial record Message : IFingerprinted;

/// <summary>A server reports its vote, its election round, and whether it has a leader.</summary>
public sealed partial record Notification(Vote Vote, int Round, Standing Standing) : Message
{
    /// <summary>Whether the sender has ever accepted an epoch. In a new ensemble, no server has accepted an epoch
    /// yet.</summary>
    public bool HasAcceptedEpoch { get; init; }

    /// <summary>Whether a candidate can count on the sender, even if it follows a leader for now. Null from a release
    /// that knows neither this nor <see cref="Vote.Failures"/>.</summary>
    public bool? CanVote { get; init; }

    /// <summary>The sender's current configuration, or null if the sender doesn't support reconfig.</summary>
    public MemberConfig? Members { get; init; }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"NOTIFICATION {Standing}{TextOfRound(Round)} vote {Vote}{(HasAcceptedEpoch ? "" : ", new")}");

    /// <summary>Our election stays in round 1, so only a later round is worth printing.</summary>
    internal static string TextOfRound(int round) =>
        round > 1 ? string.Create(CultureInfo.InvariantCulture, $" round {round}") : "";
}

/// <summary>A follower reports its accepted epoch to its new leader.</summary>
public sealed partial record CEpoch(int AcceptedEpoch) : Message
{
    /// <summary>Whether the leader is allowed to count this follower in a quorum. False if the follower may have lost
    /// data.</summary>
    public bool HasVote { get; init; } = true;

    /// <summary>Whether the follower's disk comes from a backup. Even with a vote, it then counts for a new epoch only
    /// if all voters take part.</summary>
    public bool IsRestored { get; init; }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"CEPOCH {AcceptedEpoch}{(IsRestored ? ", restored" : "")}{(HasVote ? "" : ", no vote")}");
}

/// <summary>A leader proposes its epoch to a follower.</summary>
public sealed partial record NewEpoch(int Epoch) : Message
{
    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"NEWEPOCH {Epoch}");
}

/// <summary>A follower's response to NEWEPOCH. It describes the follower's history, so that the leader can send the
/// missing part.</summary>
/// <param name="Promised">Whether the follower promises never to follow a leader of an earlier epoch. False if the
/// follower may not vote, or had accepted the epoch before.</param>
/// <param name="CurrentEpoch">The follower's current epoch.</param>
/// <param name="LastZxid">The last zxid of the follower's history.</param>
/// <param name="EpochEnds">The last zxid of each epoch in the follower's history, in ascending order. The snapshot's
/// zxid counts like a transaction.</param>
public sealed partial record AckEpoch(bool Promised, int CurrentEpoch, Zxid LastZxid, ImmutableArray<Zxid> EpochEnds)
    : Message
{
    /// <inheritdoc/>
    public bool Equals(AckEpoch? other) =>
        other is not null && Promised == other.Promised && CurrentEpoch == other.CurrentEpoch
        && LastZxid == other.LastZxid && EpochEnds.AsSpan().SequenceEqual(other.EpochEnds.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Promised, CurrentEpoch, LastZxid, EpochEnds.Length);

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"ACKEPOCH {(Promised ? "promised" : "no new promise")} ({CurrentEpoch}, {LastZxid}) "
            + $"ends {string.Join(' ', EpochEnds)}");
}

/// <summary>Tells a follower that its log needs no truncation. Next, the leader sends the transactions that the
/// follower lacks.</summary>
public sealed partial record Diff(Zxid From) : Message
{
    /// <inheritdoc/>
    public override string ToString() => $"DIFF {From}";
}

/// <summary>Tells a follower to remove all transactions after the zxid <c>To</c>, because the leader doesn't have them.
/// Next, the leader sends its own later transactions.</summary>
public sealed partial record Trunc(Zxid To) : Message
{
    /// <inheritdoc/>
    public override string ToString() => $"TRUNC {To}";
}

/// <summary>A leader sends a follower a snapshot of the replicated data. The snapshot replaces the follower's whole
/// history.</summary>
public sealed partial record Snap(Zxid Zxid, Payload Content) : Message
{
    /// <inheritdoc/>
    public override string ToString() => $"SNAP {Zxid} {Content}";
}

/// <summary>Tells a follower that the leader has sent its whole history. The follower responds when this history and
/// the leader's epoch are on the follower's disk.</summary>
public sealed partial record NewLeader(int Epoch, Zxid LastZxid) : Message
{
    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"NEWLEADER {Epoch} to {LastZxid}");
}

/// <summary>A follower reports that it has the leader's history and epoch on disk.</summary>
public sealed partial record AckNewLeader(int Epoch, Zxid LastZxid) : Message
{
    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"ACKNEWLEADER {Epoch} to {LastZxid}");
}

/// <summary>An established leader allows a follower to serve clients, and to apply all transactions up to the zxid
/// <c>Committed</c>.</summary>
public sealed partial record UpToDate(Zxid Committed) : Message
{
    /// <inheritdoc/>
    public override string ToString() => $"UPTODATE {Committed}";
}

/// <summary>A leader sends the next transaction of its history to a follower.</summary>
public sealed partial record Propose(Zxid Zxid, Payload Txn) : Message
{
    /// <inheritdoc/>
    public override string ToString() => $"PROPOSE {Zxid} {Txn.Members}".TrimEnd();
}

/// <summary>A follower reports that all transactions up to this zxid are on its disk.</summary>
public sealed partial record Ack(Zxid Zxid) : Message
{
    /// <inheritdoc/>
    public override string ToString() => $"ACK {Zxid}";
}

/// <summary>A leader reports that all transactions up to this zxid are committed.</summary>
public sealed partial record Commit(Zxid Zxid) : Message
{
    /// <inheritdoc/>
    public override string ToString() => $"COMMIT {Zxid}";
}

/// <summary>A leader regularly sends this message to show that it is alive. The follower responds with a
/// <see cref="Pong"/>.</summary>
public sealed partial record Ping : Message
{
    /// <inheritdoc/>
    public override string ToString() => "PING";
}

/// <summary>A follower's response to a <see cref="Ping"/>. It shows the leader that the follower is alive.</summary>
public sealed partial record Pong : Message
{
    /// <inheritdoc/>
    public override string ToString() => "PONG";
}
