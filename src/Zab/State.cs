namespace Reference.Zab;

/// <summary>The complete state of one server. After a crash, only the part that is on disk is left.</summary>
public sealed partial record NodeState : IFingerprinted
{
    /// <summary>The data that the disk will contain when all writes in flight have finished.</summary>
    public required Durable Durable { get; init; }

    /// <summary>The writes to disk that this server has started, and that may still be in progress.</summary>
    public Outstanding Outstanding { get; init; } = Outstanding.None;

    /// <summary>The latest accepted epoch that the server has finished writing to disk. The server may still be writing
    /// a later epoch.</summary>
    public int SyncedAcceptedEpoch { get; init; }

    /// <summary>The last value of the server's current epoch that is known to be on disk. A write of a later value may
    /// still be in progress.</summary>
    public int SyncedCurrentEpoch { get; init; }

    /// <summary>Whether this server is allowed to vote and to be counted in quorums. False if data may be missing from
    /// its disk.</summary>
    public bool HasVote { get; init; } = true;

    public Phase Phase { get; init; } = Phase.Election;

    /// <summary>The zxid of the last transaction that this server has applied to its data, or has loaded as part of a
    /// snapshot.</summary>
    public Zxid Delivered { get; init; }

    /// <summary>The last transaction that this server knows to be committed.</summary>
    public Zxid Committed { get; init; }

    /// <summary>The servers to which this server has an open link.</summary>
    public ImmutableSortedSet<NodeId> Connected { get; init; } = [];

    /// <summary>This server's vote. Once the election is over, this property names the elected leader.</summary>
    public Vote Vote { get; init; }

    /// <summary>The latest election round that this server has heard of. Only older releases elect in rounds.</summary>
    public int Round { get; init; }

    /// <summary>Whether this server waits for <see cref="Alarm.ElectionSettles"/>: as a candidate with enough votes, in
    /// case a better one appears, or as a new leader, in case more followers join.</summary>
    public bool Settling { get; init; }

    /// <summary>The servers that have voted for this candidate during its whole wait.</summary>
    public ImmutableSortedSet<NodeId> SteadyVoters { get; init; } = [];

    /// <summary>The last notification from each connected server.</summary>
    public ImmutableSortedDictionary<NodeId, Notification> Ballots { get; init; } =
        ImmutableSortedDictionary<NodeId, Notification>.Empty;

    /// <summary>Data that this server needs only while it follows a leader. Null if this server doesn't follow a
    /// leader.</summary>
    public Following? Following { get; init; }

    /// <summary>Data that this server needs only while it leads. Null if this server doesn't lead.</summary>
    public Leading? Leading { get; init; }

    /// <summary>How many times this server has resent its vote since it last heard from its candidate.</summary>
    public int UnansweredVotes { get; init; }

    /// <summary>How many times this server has resent a vote since it last kept a leader for <c>initLimit</c>, up to
    /// the count for <c>syncLimit</c>.</summary>
    public int ResentVotes { get; init; }

    /// <summary>Whether the disk has finished no write for <c>syncLimit</c>. The next finished write clears this
    /// flag.</summary>
    public bool IsStalled { get; init; }

    /// <summary>Whether this server has stepped down as a new leader because its disk stalled. While this is true, it
    /// won't do so again. A write that finishes in the broadcast phase clears the flag.</summary>
    public bool HasGivenWay { get; init; }

    /// <summary>Whether this server has failed as a candidate or stepped down as leader, and hasn't led or followed
    /// for <c>initLimit</c> since. Its next win then takes longer.</summary>
    public bool IsBackingOff { get; init; }

    /// <summary>How often this server has failed again during its backoff. Elections prefer fewer failures.</summary>
    public int Failures { get; init; }

    /// <summary>The peers whose links have broken while this server has waited for the same quorum: of votes as a
    /// candidate, or for its next commit as a leader.</summary>
    public ImmutableSortedSet<NodeId> Dropouts { get; init; } = [];

    /// <summary>The peers that don't support reconfig, according to their last election notification.</summary>
    public ImmutableSortedSet<NodeId> FixedPeers { get; init; } = [];

    /// <summary>The zxid of the last transaction in this server's history.</summary>
    public Zxid LastZxid => Durable.History.Last;

    /// <summary>Whether this server is a leader that can commit new transactions. A leader can do so once a quorum has
    /// stored the leader's history and epoch on disk.</summary>
    public bool IsEstablished => Leading is not null && Phase == Phase.Broadcast;

    /// <summary>The leader that this server follows, or this server itself if it leads. Null during an
    /// election.</summary>
    public NodeId? Leader => Phase == Phase.Election ? null : Vote.Candidate;

    /// <summary>The epoch of this server's leader. The value is 0 while the server has no leader, or doesn't know the
    /// leader's epoch yet.</summary>
    public int Epoch => Following?.Epoch ?? Leading?.Epoch ?? 0;

    /// <summary>The role that this server reports to other servers, such as leader or follower.</summary>
    public Standing Standing =>
        Leading is not null ? Standing.Leading
        : Following is not null ? Standing.Following
        : HasVote && !IsStalled ? Standing.Looking
        : Standing.Joining;

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Phase} {Standing}{Notification.TextOfRound(Round)} vote {Vote} {Durable} "
        + $"committed {Committed} delivered {Delivered}";
}

/// <summary>The steps in which a follower joins its leader.</summary>
public enum FollowerStage
{
    /// <summary>The follower has told its new leader which epoch it last accepted (message CEPOCH). It now waits for
    /// the leader to propose a new epoch (message NEWEPOCH).</summary>
    Asking,

    /// <summary>The follower is writing the leader's epoch to disk. It responds to NEWEPOCH when the write has
    /// finished.</summary>
    Promising,

    /// <summary>The follower has answered NEWEPOCH and waits for DIFF, TRUNC or SNAP.</summary>
    Awaiting,

    /// <summary>The follower is receiving the leader's history.</summary>
    Receiving,

    /// <summary>The follower has received NEWLEADER. It is still writing the leader's history and epoch to
    /// disk.</summary>
    Entering,

    /// <summary>The follower has acknowledged NEWLEADER and waits for UPTODATE.</summary>
    Entered,

    /// <summary>The follower has received UPTODATE. It applies committed transactions and serves clients.</summary>
    Serving,
}

/// <summary>Data that a server needs only while it follows a leader.</summary>
/// <param name="Stage">The follower's progress in joining its leader.</param>
/// <param name="Epoch">The leader's epoch, or 0 before NEWEPOCH arrives.</param>
/// <param name="Target">The last zxid of the history that the follower has to copy. NEWLEADER contains it.</param>
public sealed partial record Following(FollowerStage Stage, int Epoch, Zxid Target) : IFingerprinted
{
    /// <summary>Whether the follower has sent its history to a leader that was behind it.</summary>
    public bool HasSentHistory { get; init; }
}

/// <summary>The steps in which a leader accepts a new follower.</summary>
public enum LearnerStage
{
    /// <summary>The follower has sent CEPOCH.</summary>
    Joined,

    /// <summary>The leader has sent NEWEPOCH.</summary>
    Asked,

    /// <summary>The follower has answered NEWEPOCH.</summary>
    Promised,

    /// <summary>The leader has sent its history and NEWLEADER to the follower. From now on, the leader also sends new
    /// transactions to the follower.</summary>
    Synchronizing,

    /// <summary>The follower has acknowledged NEWLEADER.</summary>
    Synchronized,

    /// <summary>The leader has sent UPTODATE to the follower. From now on, the leader also sends COMMIT to the
    /// follower.</summary>
    Serving,
}

/// <summary>What a leader knows about one of its followers. The leader forgets this data when the link to the follower
/// breaks.</summary>
/// <param name="Id">The follower's id.</param>
/// <param name="Stage">The leader's progress with this follower.</param>
/// <param name="Position">The last zxid of the leader's history that is known to be on the follower's disk.</param>
/// <param name="WasHeardFrom">Whether the leader has heard from the follower since the last
/// <see cref="Alarm.QuorumCheck"/>.</param>
/// <param name="Last">The last zxid of the follower's own history, as reported in ACKEPOCH. Zero once the leader has
/// sent its history.</param>
/// <param name="EpochEnds">The last zxid of each epoch in the follower's own history, as reported in ACKEPOCH. Empty
/// once the leader has sent its history.</param>
public sealed partial record Learner(NodeId Id, LearnerStage Stage, Zxid Position, bool WasHeardFrom, Zxid Last,
    ImmutableArray<Zxid> EpochEnds) : IFingerprinted
{
    /// <summary>Whether the leader counts this follower towards a quorum. A follower that has lost its data doesn't
    /// count until it regains the right to vote. The leader learns of the regained right from the follower's first
    /// ACK.</summary>
    public bool HasVote { get; init; } = true;
}

/// <summary>Data that a server needs only while it leads.</summary>
/// <param name="Epoch">The leader's epoch, or 0 until the leader has chosen it.</param>
/// <param name="MaxAccepted">The greatest accepted epoch that the leader knows, its own included. After a restore,
/// skipped epochs count too.</param>
/// <param name="Learners">The leader's followers, sorted by id.</param>
/// <param name="Promises">The servers that have promised to join the leader's epoch, sorted by id. The leader adds
/// itself when its accepted epoch is on disk.</param>
/// <param name="Acks">The senders of all acknowledgements of NEWLEADER before the leader was established, sorted by id.
/// The leader adds itself when its epoch is on its own disk.</param>
/// <param name="Initial">The leader's last zxid at the moment when a quorum had accepted its epoch.</param>
/// <param name="Position">The last zxid of the leader's history that is known to be on the leader's own disk.</param>
public sealed partial record Leading(int Epoch, int MaxAccepted, ImmutableArray<Learner> Learners,
    ImmutableArray<NodeId> Promises, ImmutableArray<NodeId> Acks, Zxid Initial, Zxid Position) : IFingerprinted
{
    /// <summary>During discovery, the followers that are ahead of the leader, the most recent first.</summary>
    public ImmutableArray<Vote> Ahead { get; init; } = [];

    /// <summary>The follower whose history the leader copies. It is the most recent one, unless the leader has
    /// <see cref="NodeState.Failures"/>.</summary>
    public Vote? MostRecent { get; init; }

    /// <summary>The leader's progress in copying that history, or null unless it has asked for it.</summary>
    public FollowerStage? CatchUp { get; init; }

    /// <summary>The servers that have joined this leader with a restored disk, which may include the leader. They stay
    /// here if their links break, as their promises do.</summary>
    public ImmutableSortedSet<NodeId> Restored { get; init; } = [];

    internal Leading Without(NodeId follower) => this with
    {
        Learners = Learners.RemoveAll(learner => learner.Id == follower),
        Ahead = Ahead.RemoveAll(history => history.Candidate == follower),
        MostRecent = MostRecent?.Candidate == follower ? null : MostRecent,
    };
}
