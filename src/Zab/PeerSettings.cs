namespace Reference.Zab;

/// <summary>The settings of one server of an ensemble.</summary>
/// <param name="Self">The id of this server.</param>
/// <param name="Members">The voters, including this server unless it is an observer. The servers of a new ensemble
/// must have the same list.</param>
public sealed record PeerSettings(NodeId Self, ImmutableSortedSet<NodeId> Members)
{
    private const int DefaultUnansweredVotes = 50;

    /// <summary>The maximum value of the transaction counter in a zxid. When a leader has used up all counter values,
    /// it steps down, and a new epoch begins.</summary>
    public uint LastCounter { get; init; } = uint.MaxValue;

    /// <summary>The number of transactions that a server keeps in memory after saving them in a snapshot. A leader can
    /// send these transactions to a slow follower instead of a whole snapshot. It keeps at most 32 MiB.</summary>
    public int RetainedTransactions { get; init; }

    /// <summary>How many times a server resends its vote for a silent candidate before it gives up on that candidate.
    /// The default, which 0 also selects, suits a <c>syncLimit</c> of 10 s. For other times, use
    /// <see cref="AlarmTimes.MaxUnansweredVotes"/>.</summary>
    public int MaxUnansweredVotes { get; init => field = value > 0 ? value : DefaultUnansweredVotes; } =
        DefaultUnansweredVotes;

    [Obsolete("Every server follows ZAB-ELECT-9 and ZAB-ELECT-10, so this has no effect.")]
    public bool BoundsFailover { get; init; }

    /// <summary>The servers that deliver every transaction, but never vote or count in a quorum. None of them is among
    /// the <see cref="Members"/>.</summary>
    public ImmutableSortedSet<NodeId> Observers { get; init; } = [];

    [Obsolete("The members can always change. Set Addresses instead, so that new servers earn a vote.")]
    public bool AllowsChanges { get; init; }

    /// <summary>The servers' addresses in the config file. They apply until the first reconfig.</summary>
    public ImmutableSortedDictionary<NodeId, string> Addresses { get; init; } =
        ImmutableSortedDictionary<NodeId, string>.Empty;

    /// <summary>The config version of the config file. It applies until the first reconfig.</summary>
    public Zxid Version { get; init; }
}
