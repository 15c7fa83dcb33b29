namespace Reference.Zab;

/// <summary>The members of an ensemble, from one transaction of a history up to the next that names any.</summary>
/// <param name="Voters">The servers of which a quorum needs a majority.</param>
public sealed partial record MemberConfig(ImmutableSortedSet<NodeId> Voters) : IFingerprinted
{
    public ImmutableSortedSet<NodeId> Observers { get; init; } = [];

    /// <summary>The voters before the last change.</summary>
    public ImmutableSortedSet<NodeId> Former { get; init; } = [];

    /// <summary>Whether that change is under way, so that a quorum needs a majority of <see cref="Former"/>
    /// too.</summary>
    public bool IsJoint { get; init; }

    /// <summary>The ensemble's first voters. They never change, and so tell it from other ensembles.</summary>
    public ImmutableSortedSet<NodeId> Founders { get; init; } = Voters;

    /// <summary>Where hosts reach the voters, the observers and the former voters. ZAB only passes this on.</summary>
    public ImmutableSortedDictionary<NodeId, string> Addresses { get; init; } =
        ImmutableSortedDictionary<NodeId, string>.Empty;

    /// <summary>The transaction that began the last change, by which clients name these members.</summary>
    public Zxid Version { get; init; }

    /// <summary>The transaction that carries this configuration, or zero for that of the founders.</summary>
    public Zxid At { get; init; }

    /// <summary>Returns whether a server can be needed for a quorum.</summary>
    public bool Counts(NodeId server) => Voters.Contains(server) || (IsJoint && Former.Contains(server));

    public bool HasQuorum(IEnumerable<NodeId> servers) =>
        Quorum.Holds(servers, Voters) && (!IsJoint || Quorum.Holds(servers, Former));

    /// <inheritdoc/>
    public bool Equals(MemberConfig? other) => other is not null && Fingerprint.Of(this) == Fingerprint.Of(other);

    /// <inheritdoc/>
    public override int GetHashCode() => At.GetHashCode();

    /// <summary>Formats the voters as <c>{1,2,3}</c>, and during a change as <c>{1,2,3}→{3,4,5}</c>.</summary>
    public override string ToString() =>
        (IsJoint ? $"{{{string.Join(',', Former)}}}→" : "") + $"{{{string.Join(',', Voters)}}}";
}

/// <summary>Why a leader refuses to change the members.</summary>
internal enum Objection
{
    /// <summary>A member is of an older release, or isn't set up for changes.</summary>
    FixedMember,

    /// <summary>The last change isn't committed yet.</summary>
    InProgress,

    /// <summary>The change was meant for another version of the members.</summary>
    OtherVersion,

    /// <summary>No majority of the new voters is up to date and has a vote.</summary>
    NoQuorum,
}
