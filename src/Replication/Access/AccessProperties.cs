namespace Reference.Replication.Access;

/// <summary>
/// What operators and clients can rely on when ACLs change. The properties compare the ACLs that a broker enforces
/// with the versions that ZooKeeper has stored over time.
/// </summary>
internal static class AccessProperties
{
    /// <summary>
    /// The argument lists the points in ZooKeeper's history at which the ACLs equalled the broker's cache.
    /// </summary>
    [Rule("SEC-ACL-INV-1")]
    public static readonly Invariant<IReadOnlyList<int>> BrokersEnforceRealAcls = new("SEC-ACL-INV-1",
        "a broker that serves enforces exactly the ACLs that the ensemble had at one moment",
        moments => moments.Count > 0);

    /// <summary><c>Moments</c> are the points in ZooKeeper's history at which the ACLs equalled the broker's cache.
    /// <c>Floor</c> is the earliest point allowed: the broker's start, or the point of the newest ACLs that it has
    /// enforced since.</summary>
    [Rule("SEC-ACL-INV-2")]
    public static readonly Invariant<(IReadOnlyList<int> Moments, int Floor)> RevokedRightsStayRevoked = new(
        "SEC-ACL-INV-2", "a broker never enforces ACLs older than those of its start, or than it has enforced before",
        at => at.Moments.Any(moment => moment >= at.Floor));

    [Rule("SEC-ACL-INV-3")]
    public static readonly Invariant<(AclEdit Edit, AclTable Before, AclTable After)> NoUpdateIsLost = new(
        "SEC-ACL-INV-3", "an edit adds only the ACLs that it names, and removes only those that it selects",
        at => at.After.Acls.Except(at.Before.Acls).All(at.Edit.Added.Contains)
            && at.Before.Acls.Except(at.After.Acls).All(acl => at.Edit.Filters.Any(filter => filter.Selects(acl))));

    /// <summary><c>Changes</c> counts how often one CreateAcls or DeleteAcls request has changed the stored ACLs.
    /// <c>HasHeld</c> is true if the ACLs matched the requested result at some time after the request began.</summary>
    [Rule("SEC-ACL-INV-4")]
    public static readonly Invariant<(int Changes, bool IsConfirmed, bool HasHeld)> EditsTakeEffectOnce = new(
        "SEC-ACL-INV-4", "an edit changes the ACLs at most once, and is confirmed only if they have been as it asks",
        at => at.Changes <= 1 && (at.HasHeld || !at.IsConfirmed));

    [Rule("SEC-ACL-INV-5")]
    public static readonly Invariant<(bool IsAdmitted, bool WasGranted)> NobodyPosesAsAnother = new("SEC-ACL-INV-5",
        "nobody fetches as a follower or writes into a transaction who was never given that right",
        at => at.WasGranted || !at.IsAdmitted);

    /// <summary><c>OfBroker</c> is null until the broker has loaded the ACLs and accepts requests.</summary>
    [Rule("SEC-ACL-LIVE-1")]
    public static readonly Invariant<(AclTable? OfBroker, AclTable OfEnsemble)> BrokersCatchUp = new("SEC-ACL-LIVE-1",
        "once changes and faults stop, every broker serves with the ensemble's ACLs",
        at => at.OfBroker?.Acls.SequenceEqual(at.OfEnsemble.Acls) == true);
}
