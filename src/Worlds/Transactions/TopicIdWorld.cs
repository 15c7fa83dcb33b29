using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Replication.Groups;

namespace Reference.Worlds.Transactions;

/// <summary>Simulates a topic that is deleted and created again, while a consumer fetches and commits offsets for it.
/// The broker runs the real <see cref="TopicTracker"/> and group coordinator.</summary>
/// <remarks>The controller's metadata and the ensemble's responses take any time. A broker that loses its controller
/// misses changes, and later gets complete metadata. A commit's offset is the zxid of the topic that the consumer has
/// read, so a fetched offset shows which topic it was meant for. As in a real broker, a fetch waits for lookups. Two
/// kinds of commit are left out, because no broker can tell their topic: one that arrives after its topic was deleted,
/// and one that overtakes a lookup.</remarks>
internal sealed partial record TopicIdWorld : IWorld<TopicIdWorld>
{
    private const int Change = 0, Receive = 1, Read = 2, Respond = 3, Fetch = 4, Commit = 5, Reconnect = 6, Cut = 7;
    private const int Changes = 5;
    private const string Topic = "t", GroupName = "g";
    private const ulong Kept = 1, Forgotten = 2;

    [Rule("TXN-INV-15")]
    private static readonly Property OffsetsFollowTheirTopic = new("TXN-INV-15",
        "a group keeps its offset as long as the topic exists, and never gets it for a later topic of that name");

    private static readonly Broken OffsetsStay = new("GROUP-TOPIC-1",
        "a deleted topic's offsets go without further traffic", "the broker has heard everything, and still has them");

    private static readonly TopicPartition Partition = new(Topic, 0);

    [NotInFingerprint("the same in every state of a run")]
    private readonly (TopicTracker Tracker, Coordinator Groups) _cores;
    private TrackedTopics _tracked = TrackedTopics.None;
    private CoordinatorState _group = CoordinatorState.Start;
    private ImmutableArray<Metadata> _sent = [];
    private ImmutableArray<Lookup> _lookups = [];
    // Each change creates or deletes the topic, so the topic exists after an odd zxid, which is then its id.
    private int _zxid, _listed, _reading, _committed, _lookupCount, _cuts;
    private bool _isCut;

    public TopicIdWorld(Rules rules)
    {
        _cores = (rules.New<TopicTracker>(), rules.New<Coordinator>(new GroupSettings()));
        _group = Coordinate(new Elected(0)).Coordinate(new LogRead(0, 0))._group;
    }

    public static IReadOnlyList<string> Kinds { get; } =
        ["create or delete", "receive", "read", "respond", "fetch", "commit", "reconnect", "!lose the controller"];

    public static IReadOnlyList<string> Goals { get; } = ["an offset is returned", "an offset is forgotten"];

    public static string About => "offsets of a topic that is created 3 times and deleted twice: 1 broker, "
        + "which twice loses its controller";

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken { get; private init; }

    [NotInFingerprint("it says how a state was reached, not what may come next")]
    public ulong Reached { get; private init; }

    [NotInFingerprint("text for people")]
    public IReadOnlyList<string> Trail { get; private init; } = [];

    private int Existing => _zxid % 2 == 1 ? _zxid : 0;

    private bool KeepsDeadOffsets =>
        Existing == 0 && !_isCut && _sent.IsEmpty && _lookups.IsEmpty && _group.AllOffsets().Any();

    public void Moves(List<Move> moves)
    {
        if (_zxid < Changes) moves.Add(new(Change, 0));
        if (!_sent.IsEmpty) moves.Add(new(Receive, 0));
        foreach (var (at, lookup) in _lookups.Index()) moves.Add(new(lookup.Zxid is null ? Read : Respond, 0, at));
        // The consumer knows the topic from this broker's metadata, and can read it only while it exists.
        if (_listed > 0 && _listed == Existing && _lookups.IsEmpty) moves.Add(new(Fetch, 0));
        if (_reading > _committed && _reading == Existing && _lookups.IsEmpty) moves.Add(new(Commit, 0));
        if (_isCut) moves.Add(new(Reconnect, 0));
        else if (_cuts < 2) moves.Add(new(Cut, 0));
    }

    public TopicIdWorld? After(Move move)
    {
        List<Move> possible = [];
        Moves(possible);
        if (!possible.Contains(move)) return null;
        var next = this with { Trail = [Kinds[move.Kind].TrimStart('!')] };
        next = move.Kind switch
        {
            Change => (next with { _zxid = _zxid + 1 }).Announcing(replacesAll: false),
            Receive => next.OnMetadata(_sent[0]),
            Read => next with { _lookups = _lookups.SetItem(move.Other, _lookups[move.Other] with { Zxid = _zxid }) },
            Respond => next.OnResponse(_lookups[move.Other]),
            Fetch => next.OnFetch(),
            Commit => next.OnCommit(),
            Reconnect => (next with { _isCut = false }).Announcing(replacesAll: true),
            _ => next with { _isCut = true, _cuts = _cuts + 1, _sent = [] },
        };
        return next.Broken is null && next.KeepsDeadOffsets ? next with { Broken = OffsetsStay } : next;
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(_tracked);
        f.Add(_group);
        f.AddAll(_sent);
        f.AddAll(_lookups);
        foreach (var number in (int[])[_zxid, _listed, _reading, _committed, _lookupCount, _cuts]) f.Add(number);
        f.Add(_isCut);
        return f.Value;
    }

    private static ImmutableSortedSet<string> Named(bool hasTopic) =>
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal, hasTopic ? [Topic] : []);

    private TopicIdWorld Announcing(bool replacesAll) =>
        _isCut ? this : this with { _sent = _sent.Add(new(Existing, replacesAll)) };

    private TopicIdWorld OnMetadata(Metadata metadata) =>
        (this with { _sent = _sent[1..], _listed = metadata.Topic, _lookupCount = _lookupCount + 1 }).Track(
            new TopicsListed(_lookupCount, Named(metadata.Topic > 0), metadata.ReplacesAll,
                Named(metadata.ReplacesAll && _group.AllOffsets().Any())));

    private TopicIdWorld OnResponse(Lookup lookup)
    {
        var (zxid, exists) = (lookup.Zxid!.Value, lookup.Zxid % 2 == 1);
        var fact = new TopicFact(new(0, exists ? zxid : zxid + 1), exists, IsBeingDeleted: false,
            IsListed: _listed > 0);
        return (this with { _lookups = _lookups.Remove(lookup) })
            .Track(new TopicsLookedUp(lookup.Number, Group.ByName<TopicFact>().Add(Topic, fact)));
    }

    private TopicIdWorld OnCommit()
    {
        var id = _tracked.IdOf(Topic);
        // Without its topic's id, an offset would outlive a deletion that the broker misses.
        var broken = id == new TopicId(0, _reading) ? null : OffsetsFollowTheirTopic
            .Broken(Harm.Skipped, $"an offset for the topic with id {_reading} is logged for '{id}'").Broken;
        return (this with { _committed = _reading, Broken = broken }).Coordinate(new CommitRequested(
            0, GroupName, -1, "", null, ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty
                .Add(Partition, new(_reading, -1, "", 0) { TopicId = id }), 0));
    }

    private TopicIdWorld OnFetch()
    {
        var answer = (Answer)_cores.Groups.Take(_group, new OffsetsRequested(0, GroupName, [Partition], 0)).Effects[0];
        var found = ((OffsetsAnswer)answer.Body).Offsets[0].Offset?.Offset ?? 0;
        var facts = $"the topic has id {_listed}, the last commit was for {_committed}, and the offset is for {found}";
        return this with
        {
            _reading = _listed,
            Reached = Reached | (found > 0 ? Kept : _committed > 0 ? Forgotten : 0),
            Broken = found == (_committed == _listed ? _listed : 0)
                ? null
                : OffsetsFollowTheirTopic.Broken(found == 0 ? Harm.Lost : Harm.Skipped, facts).Broken,
        };
    }

    private TopicIdWorld Track(TopicTrackerInput input)
    {
        var step = _cores.Tracker.Take(_tracked, input);
        return step.Effects.Aggregate(this with { _tracked = step.State }, (world, effect) => effect switch
        {
            LookUpTopics { Topics.IsEmpty: false } e =>
                world with { _lookups = world._lookups.Add(new(e.Lookup, null)) },
            AnnounceDeleted e => world.Coordinate(new TopicsDeleted(e.Topics)),
            AnnounceFound e => world.Coordinate(new TopicsFound(e.Topics)),
            _ => world,
        });
    }

    private TopicIdWorld Coordinate(GroupInput input)
    {
        var step = _cores.Groups.Take(_group, input);
        return step.Effects.OfType<Append>().Aggregate(
            this with { _group = step.State }, (world, append) => world.Coordinate(new Appended(append.Number, 0)));
    }

    /// <summary>What the controller says: the id of the topic, or 0 if there is none. The broker doesn't see the
    /// id.</summary>
    private readonly partial record struct Metadata(int Topic, bool ReplacesAll) : IFingerprinted;

    /// <summary>A question to the ensemble, and the zxid at which that has read the answer, if it has.</summary>
    private readonly partial record struct Lookup(long Number, int? Zxid) : IFingerprinted;
}
