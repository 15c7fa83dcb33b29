namespace Reference.Zab;

/// <summary>The rules for changing the members. A change takes two transactions: from the first on, a quorum needs a
/// majority of both the old and the new voters, and from the second on only one of the new.</summary>
public partial class Peer
{
    private readonly MemberConfig _configured = new(settings.Members)
    {
        Observers = settings.Observers,
        Addresses = settings.Addresses,
        Version = settings.Version,
    };

    /// <summary>Returns the members by which a server decides.</summary>
    public MemberConfig MembersOf(NodeState s) => ChangedMembers(s)
        ?? (s.Durable.Founders is { } first ? _configured with { Voters = first, Founders = first } : _configured);

    /// <summary>The last configuration in a history is in force, whether or not it is committed.</summary>
    [Rule("ZAB-RECONF-1")]
    protected virtual MemberConfig? ChangedMembers(NodeState s) => s.Durable.History.Members;

    /// <summary>Returns the configuration that this server puts into its notifications. A server without
    /// <c>reconfigEnabled</c> sends none, which tells its peers that it can't take part in a reconfig.</summary>
    private MemberConfig? AnnouncedMembers(NodeState s) => settings.AllowsChanges ? MembersOf(s) : null;

    /// <summary>Returns whether a reconfig is ruled out, because this server or the given peer lacks
    /// <c>reconfigEnabled</c>.</summary>
    private bool IsFixed(NodeState s, NodeId peer) => !settings.AllowsChanges || s.FixedPeers.Contains(peer);

    /// <summary>Returns why an established leader would refuse these members, or null.</summary>
    /// <param name="s">The leader's state.</param>
    /// <param name="wanted">The new members, with the version of those that they are to replace.</param>
    [Rule("ZAB-RECONF-3")]
    internal Objection? ObjectionTo(NodeState s, MemberConfig wanted)
    {
        var present = MembersOf(s);
        var ready = Voters(s.Leading!).Where(l => l.Stage == LearnerStage.Serving).Select(l => l.Id);
        if (IsFixed(s, Self) || !s.FixedPeers.IsEmpty) return Objection.FixedMember;
        if (IsChanging(s)) return Objection.InProgress;
        if (wanted.Version != present.Version) return Objection.OtherVersion;
        return Among(wanted.Voters).HasQuorum(ready.Append(Self)) ? null : Objection.NoQuorum;
    }

    [Rule("ZAB-RECONF-3")]
    protected virtual bool IsChanging(NodeState s) => s.Durable.History.Members?.At > s.Committed;

    /// <summary>A leader begins a change, with the transaction that tells its service of it.</summary>
    [Rule("ZAB-RECONF-4")]
    protected virtual Step OnChangeProposed(NodeState s, Payload txn, MemberConfig wanted)
    {
        if (!s.IsEstablished) return Ignore(s, "this server isn't an established leader");
        if (ObjectionTo(s, wanted) is { } objection) return Ignore(s, $"the members can't change: {objection}");

        var present = Corrected(MembersOf(s));
        var leaving = present.Addresses
            .Where(a => (present.Counts(a.Key) || a.Key == Self) && !wanted.Addresses.ContainsKey(a.Key));
        return ProposeMembers(s, txn, wanted with
        {
            IsJoint = true,
            Former = present.Voters,
            Founders = present.Founders,
            Addresses = wanted.Addresses.AddRange(leaving),
            Version = NextVersion(s),
        });
    }

    /// <summary>A leader lets the old voters go, once a quorum has the first transaction of a change.</summary>
    [Rule("ZAB-RECONF-4")]
    protected virtual Step CompleteChange(NodeState s) =>
        ProposeMembers(s, Payload.Empty, s.Durable.History.Members! with { IsJoint = false });

    /// <summary>During a change, a leader commits nothing until a quorum has both transactions.</summary>
    [Rule("ZAB-RECONF-5")]
    protected virtual Step AdvanceChange(NodeState s, MemberConfig members, Zxid stored)
    {
        if (stored < members.At) return new(s, []);
        if (members.IsJoint) return CompleteChange(s);

        var committed = CommitUpTo(s, stored);
        return MayLead(committed.State) ? committed : committed.Then(new SetAlarm(Alarm.Heartbeat));
    }

    /// <summary>A voter that is being removed may be the only one with the whole change. So it can lead, without
    /// counting itself, until it knows that the change is committed.</summary>
    [Rule("ZAB-RECONF-6")]
    protected virtual bool MayLead(NodeState s) => MembersOf(s) is var members
        && (members.Counts(Self) || (members.Former.Contains(Self) && s.Committed < members.At));

    /// <summary>A server that is no voter by its own history votes for a candidate that counts it.</summary>
    [Rule("ZAB-RECONF-7")]
    protected virtual Step OnAskedToVote(NodeState s, Notification m) =>
        m.Members?.Counts(Self) == true && BetterOf(s, s.Vote, m.Vote) != s.Vote
            ? Adopt(s, m.Round, m.Vote)
            : Decide(s);

    /// <summary>A joiner serves clients only with a vote, so whoever sees it serve can add it.</summary>
    [Rule("ZAB-RECONF-7")]
    private bool AwaitsVoteToServe(NodeState s) => !HasVote(s) && !IsFixed(s, s.Vote.Candidate);

    /// <summary>Before it weighs a vote, a server makes sure that the sender is of the same ensemble. One that has no
    /// past joins the sender's.</summary>
    [Rule("ZAB-RECONF-8")]
    protected virtual Step OnMembersHeard(NodeState s, NodeId from, Notification m)
    {
        if (m.Members is null != s.FixedPeers.Contains(from))
        {
            var noted = s with { FixedPeers = s.FixedPeers.SymmetricExcept([from]) };
            return OnMembersHeard(noted, from, m) with { Ignored = null };
        }
        if (m.Members is null || m.Members.Founders.SetEquals(MembersOf(s).Founders))
            return OnVoteOrQuestion(s, from, m);
        if (!m.HasAcceptedEpoch) return OnObserverAsks(s, from, m);
        if (s.Durable.HasPast || s.Phase != Phase.Election) return Ignore(s, "the sender is of another ensemble");

        return Write(s with { Ballots = s.Ballots.Clear().Add(from, m) }, new AdoptFounders(m.Members.Founders))
            .Then(n => StartRound(n, n.Round));
    }

    /// <summary>Returns the addresses of this server and of those to which it needs links.</summary>
    [Rule("ZAB-RECONF-9")]
    internal ImmutableSortedDictionary<NodeId, string> ContactsOf(NodeState s)
    {
        var (own, listed) = (MembersOf(s), settings.Addresses);
        var heard = s.Ballots.Values.Where(b => b.HasAcceptedEpoch && b.Members?.At >= own.At).Select(b => b.Members!);
        // Founders that have left may since have founded another ensemble, which would look like this one.
        var contacts = s.Phase == Phase.Election ? listed.RemoveRange(own.Founders) : listed.Clear();
        foreach (var members in heard.Append(own).OrderBy(known => known.At))
            contacts = contacts.SetItems(Corrected(members).Addresses.Where(a => members.At == Zxid.Zero
                || members.Counts(a.Key) || members.Observers.Contains(a.Key)
                || s.Ballots.Values.Any(ballot => ballot.Vote.Candidate == a.Key)));     // A removed server may lead.
        return contacts;
    }

    /// <summary>Settings with the version of a configuration correct its addresses.</summary>
    [Rule("ZAB-RECONF-9")]
    internal MemberConfig Corrected(MemberConfig members) => members.Version == settings.Version
        ? members with { Addresses = members.Addresses.SetItems(settings.Addresses) }
        : members;

    /// <summary>Returns the version that a change gets if this leader proposes it next.</summary>
    internal Zxid NextVersion(NodeState s) => s.IsEstablished ? NextZxid(s).GetValueOrDefault() : default;

    private Step ProposeMembers(NodeState s, Payload txn, MemberConfig members) =>
        OnProposed(s, new(txn.Bytes) { Members = members with { At = NextVersion(s) } });
}
