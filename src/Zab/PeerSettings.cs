namespace Reference.Zab;

/// <summary>The settings of one server of an ensemble.</summary>
/// <param name="Self">The id of this server.</param>
/// <param name="Members">The voters, including this server unless it is an observer. All servers must have the same
/// list, unless the ensemble runs with <see cref="AllowsChanges"/>.</param>
public sealed record PeerSettings(NodeId Self, ImmutableSortedSet<NodeId> Members)
{
    /// <summary>The maximum value of the transaction counter in a zxid. When a leader has used up all counter values,
    /// it steps down, and a new epoch begins.</summary>
    public uint LastCounter { get; init; } = uint.MaxValue;

    /// <summary>The number of transactions that a server keeps in memory after saving them in a snapshot. A leader can
    /// send these transactions to a slow follower instead of a whole snapshot.</summary>
    public int RetainedTransactions { get; init; }

    /// <summary>How many times a server resends its vote for a silent candidate before it gives up on that candidate.
    /// With 0, the server waits until the link breaks. See <see cref="AlarmTimes.MaxUnansweredVotes"/>.</summary>
    public int MaxUnansweredVotes { get; init; }

    /// <summary>Whether the server follows ZAB-ELECT-10 and ZAB-ELECT-11, without which a failover may never end. The
    /// host must then run the timer <see cref="Alarm.Backoff"/>.</summary>
    public bool BoundsFailover { get; init; }

    /// <summary>The servers that deliver every transaction, but never vote or count in a quorum. None of them is among
    /// the <see cref="Members"/>.</summary>
    public ImmutableSortedSet<NodeId> Observers { get; init; } = [];

    /// <summary>Whether the members can change. After the first reconfig, it must stay true.</summary>
    public bool AllowsChanges { get; init; }

    /// <summary>The servers' addresses in the config file. They apply until the first reconfig.</summary>
    public ImmutableSortedDictionary<NodeId, string> Addresses { get; init; } =
        ImmutableSortedDictionary<NodeId, string>.Empty;

    /// <summary>The config version of the config file. It applies until the first reconfig.</summary>
    public Zxid Version { get; init; }
}
