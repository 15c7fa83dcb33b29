namespace Reference.Zab;

/// <summary>An ensemble's configuration: its voters, its observers and their addresses. A reconfig logs a configuration
/// in a transaction, and it applies until the next one in the log.</summary>
/// <param name="Voters">The voting servers. A quorum needs a majority of them.</param>
public sealed partial record MemberConfig(ImmutableSortedSet<NodeId> Voters) : IFingerprinted
{
    /// <summary>As the version of a proposed configuration, marks a change that the config files ask for.</summary>
    internal static readonly Zxid OfFiles = new(-1);

    public ImmutableSortedSet<NodeId> Observers { get; init; } = [];

    /// <summary>The voters before the last reconfig.</summary>
    public ImmutableSortedSet<NodeId> Former { get; init; } = [];

    /// <summary>Whether this is the joint configuration of an unfinished reconfig. A quorum then also needs a majority
    /// of the <see cref="Former"/> voters.</summary>
    public bool IsJoint { get; init; }

    /// <summary>The voters with which the ensemble first started. This set never changes, so servers use it to
    /// recognize their own ensemble.</summary>
    public ImmutableSortedSet<NodeId> Founders { get; init; } = Voters;

    /// <summary>The addresses of the voters, the observers and the former voters. ZAB replicates these texts, but
    /// doesn't interpret them.</summary>
    public ImmutableSortedDictionary<NodeId, string> Addresses { get; init; } =
        ImmutableSortedDictionary<NodeId, string>.Empty;

    /// <summary>The config version that clients see: the zxid of the transaction that began the last
    /// reconfig, or zero if config files asked for it.</summary>
    public Zxid Version { get; init; }

    /// <summary>The zxid of the transaction that logged this configuration, or zero for the ensemble's initial
    /// configuration.</summary>
    public Zxid At { get; init; }

    /// <summary>Whether a client's <c>reconfig</c> request chose these members, and not the config files.</summary>
    internal bool IsRequested => At != Zxid.Zero && Version != Zxid.Zero;

    internal bool Has(NodeId server) => Voters.Contains(server) || Observers.Contains(server);

    internal bool HasServersOf(MemberConfig other) =>
        Voters.SetEquals(other.Voters) && Observers.SetEquals(other.Observers);

    /// <summary>Returns whether a server's vote counts: it is a voter, or an old voter during a reconfig.</summary>
    public bool Counts(NodeId server) => Voters.Contains(server) || (IsJoint && Former.Contains(server));

    public bool HasQuorum(IEnumerable<NodeId> servers) =>
        Quorum.Holds(servers, Voters) && (!IsJoint || Quorum.Holds(servers, Former));

    /// <inheritdoc/>
    public bool Equals(MemberConfig? other) => other is not null && Fingerprint.Of(this) == Fingerprint.Of(other);

    /// <inheritdoc/>
    public override int GetHashCode() => At.GetHashCode();

    /// <summary>Formats the voters as <c>{1,2,3}</c>, and during a reconfig as <c>{1,2,3}→{3,4,5}</c>.</summary>
    public override string ToString() =>
        (IsJoint ? $"{{{string.Join(',', Former)}}}→" : "") + $"{{{string.Join(',', Voters)}}}";
}

/// <summary>Why a leader refuses a reconfig.</summary>
internal enum Objection
{
    /// <summary>A server can't follow a change of members, such as one of an older release.</summary>
    FixedMember,

    /// <summary>The previous reconfig isn't committed yet.</summary>
    InProgress,

    /// <summary>The request names a different config version than the current one.</summary>
    OtherVersion,

    /// <summary>Too few of the new voters are connected, synchronized and allowed to vote to form a quorum.</summary>
    NoQuorum,

    /// <summary>The request is malformed, or its <c>server.N</c> lines can't work together.</summary>
    BadArguments,
}
