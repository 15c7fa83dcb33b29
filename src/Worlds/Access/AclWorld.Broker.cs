using Reference.Replication.Access;

namespace Reference.Worlds.Access;

/// <summary>Carries out the effects of <see cref="AclCache"/>, and asks the <see cref="Authorizer"/>.</summary>
internal sealed partial record AclWorld
{
    /// <summary>The znodes that the broker has still to read, in any order.</summary>
    private ImmutableSortedSet<ResourcePattern> Unread => _broker.Pending is ReadAcls read
        ? (read.Resources ?? _setup.Resources).Except(_broker.Found.Select(found => found.Resource))
        : [];

    private AclWorld ReadTheNotes(ReadNotes read)
    {
        var world = read.Syncs ? this with { _broker = _broker with { LagsAt = null } } : this;
        var (notes, seen) = (world.Visible.Notes, read.After?.Literal);
        var isComplete = seen == notes.Length || (seen < notes.Length && seen >= _expiredNotes);
        var named = notes.Skip(Math.Max(seen ?? notes.Length, _expiredNotes)).ToImmutableSortedSet();
        world = world with { _broker = world._broker with { Pending = null, Watched = notes.Length } };
        world = world.Take(new NotesRead(world.Visible.Count, named, isComplete));
        var isHeldBack = isComplete && !ReferenceEquals(world._broker.Cache.InForce, _broker.Cache.Draft);
        var isGap = seen is not null && !isComplete;
        return world with { Reached = Reached | (isHeldBack ? HeldBack : 0) | (isGap ? Gap : 0) };
    }

    private AclWorld ReadOneZnode(ResourcePattern resource)
    {
        var found = _broker.Found.Add(Visible.Acls.Of(resource));
        return Unread.Count > 1
            ? this with { _broker = _broker with { Found = found } }
            : (this with { _broker = _broker with { Pending = null, Found = [] } }).Take(new AclsRead([.. found]));
    }

    private AclWorld BeginSession(int lag)
    {
        var broker = _broker with
        {
            LagsAt = lag == 0 ? null : _history.Length - 1 - lag,
            Pending = null,
            Found = [],
            Watched = null,
        };
        var world = this with { _broker = broker };
        return (_broker.Pending is null ? world : world.Take(new CacheReadFailed())).Take(new EnsembleConnected());
    }

    private AclWorld Take(CacheInput input)
    {
        var (state, effects, _) = _cores.Cache.Take(_broker.Cache, input);
        var broker = _broker with
        {
            Cache = state,
            Pending = effects.SingleOrDefault(effect => effect is not StartServing) ?? _broker.Pending,
            IsOpen = _broker.IsOpen || effects.Any(effect => effect is StartServing),
        };
        return this with { _broker = broker };
    }

    private AclWorld Judge(int request)
    {
        var (acls, alice) = (_broker.Cache.InForce, new Requester(AclSetup.Alice, "10.0.0.1", "10.0.0.1"));
        var verdict = request == AsFollower
            ? _cores.Authorizer.JudgeFetcher(acls, alice, replicaId: 2)
            : _cores.Authorizer.JudgeProducer(
                acls, alice, request == WithId ? AclSetup.TransactionalId : null, hasTransactionalBatch: true);
        var isAdmitted = verdict == AccessVerdict.Allowed;
        return (this with { Reached = Reached | (isAdmitted ? Served : 0) })
            .Says(BrokerNode, isAdmitted ? "serves Alice" : "refuses Alice").CheckRequest(request, isAdmitted);
    }

    private sealed partial record Broker : IFingerprinted
    {
        public CacheState Cache { get; init; } = CacheState.Initial;

        /// <summary>The read that is under way, and what it has found so far.</summary>
        public CacheEffect? Pending { get; init; }

        public ImmutableSortedSet<ResourceAcls> Found { get; init; } = [];

        /// <summary>The number of the note that the broker watches for.</summary>
        public int? Watched { get; init; }

        /// <summary>The moment that its server shows, or null if that server is up to date.</summary>
        public int? LagsAt { get; init; }

        public bool IsOpen { get; init; }

        /// <summary>The earliest moment whose ACLs it may still enforce.</summary>
        public int Floor { get; init; }
    }
}
