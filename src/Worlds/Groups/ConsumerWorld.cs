using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Groups;

/// <summary>The first two use the consumer protocol, and the others the classic one.</summary>
internal enum MemberKind { Dynamic, Static, Eager, Cooperative }

/// <summary>The bounds of a <see cref="ConsumerWorld"/>. Each number of a fault says how often it may happen.</summary>
internal sealed record ConsumerSetup(params ImmutableArray<MemberKind> Members)
{
    public int Partitions { get; init; } = 2;

    public int Ticks { get; init; }

    public int LostResponses { get; init; }

    public int FailedWrites { get; init; }

    public int Failovers { get; init; }

    public int Restarts { get; init; }

    public int Deaths { get; init; }

    public int Hangs { get; init; }

    /// <summary>Only for groups without classic members, which don't watch their topic here.</summary>
    public int NewPartitions { get; init; }

    /// <summary>Whether the log is compacted after each write, or never.</summary>
    public bool Compacts { get; init; } = true;

    /// <summary>Whether a member can send a heartbeat before it has taken up the partitions that it was given. The
    /// protocol isn't safe then.</summary>
    public bool AssignsLate { get; init; }

    /// <summary>Whether members of the consumer protocol subscribe by a regular expression, which is matched again in
    /// each tick, and ask for the assignor <c>range</c>.</summary>
    public bool ByRegex { get; init; }

    /// <summary>Whether the proved model judges each step of the coordinator, which is slow.</summary>
    public bool IsJudged { get; init; }

    /// <summary>The ids of the invariants to check. An empty list selects all.</summary>
    public ImmutableArray<string> CheckedIds { get; init; } = [];

    public override string ToString()
    {
        (int Count, string Noun)[] bounds =
        [
            (Ticks, "clock tick"), (LostResponses, "lost response"), (FailedWrites, "failed write"),
            (Failovers, "new coordinator"), (Restarts, "restart"), (Deaths, "death"), (Hangs, "hanging member"),
            (NewPartitions, "new partition"),
        ];
        var faults = bounds.Where(bound => bound.Count > 0).Select(bound => Words.Count(bound.Count, bound.Noun));
        var members = Members.CountBy(kind => kind).Select(kind => $"{kind.Value} {kind.Key}".ToLowerInvariant());
        return $"{string.Join(" and ", members)} members, {Words.Count(Partitions, "partition")}"
            + (faults.Any() ? $"; at most {string.Join(", ", faults)}" : "");
    }
}

/// <summary>A group of the consumer protocol, whose coordinator and classic members run the real code. The other
/// members behave like Kafka's Java consumer.</summary>
/// <remarks>Requests and responses arrive at once, but writes take any time, and so does a member between two steps.
/// A member can thus miss any timeout, as long as the clock has ticks left.</remarks>
internal sealed partial record ConsumerWorld : IWorld<ConsumerWorld>
{
    private const int Act = 0, Reconcile = 1, Store = 2, Tick = 3, LoseResponse = 4, FailWrite = 5, FailOver = 6,
        Restart = 7, Die = 8, Hang = 9, Grow = 10;

    private const int TickMs = 1_000, RebalanceMs = TickMs, SessionMs = 2 * TickMs;

    /// <summary>From this token down, the sender of a request doesn't wait for the response.</summary>
    private const long Abandoned = -1;

    private const string Name = MemberNode.GroupName, Topic = "t";

    private static readonly TopicUuid TopicId = new(1, 1);

    [NotInFingerprint("the same in every state of a run")]
    private readonly ConsumerSetup _setup;

    [NotInFingerprint("the same in every state of a run")]
    private readonly bool _narrates;

    private CoordinatorNode _coordinator;
    private ImmutableArray<Reader> _members;

    /// <summary>How often each kind of move from <see cref="Tick"/> on may still happen.</summary>
    private ImmutableArray<int> _left;

    /// <summary>The tokens of the requests that have no response yet, in ascending order.</summary>
    private ImmutableArray<long> _open = [];

    private long _nowMs;

    public ConsumerWorld(ConsumerSetup setup, Rules rules, bool narrates = false)
    {
        (_setup, _narrates) = (setup, narrates);
        _left =
        [
            0, 0, 0, setup.Ticks, setup.LostResponses, setup.FailedWrites, setup.Failovers, setup.Restarts,
            setup.Deaths, setup.Hangs, setup.NewPartitions,
        ];
        _members = [.. setup.Members.Select((kind, m) => Reader.Of(kind, m, setup.Partitions, rules))];
        var core = new Coordinator(new(MinSessionTimeoutMs: 0, InitialDelayMs: 0))
        {
            ConsumerGroups = rules.New<ConsumerGroups>(),
        };
        _coordinator = new CoordinatorNode(core).Successor(0).Take(new FactsChanged(Facts, 0)).Next;
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "send", "reconcile", "commit a write", "!tick", "!lose a response", "!fail a write", "!new coordinator",
        "!restart", "!die", "!hang", "!add a partition",
    ];

    public Broken? Broken { get; private set; }

    public ulong Reached { get; private set; }

    public IReadOnlyList<string> Trail { get; private set; } = [];

    private Group? Group => _coordinator.State.Groups.GetValueOrDefault(Name);

    private int Partitions => _setup.Partitions + _setup.NewPartitions - _left[Grow];

    /// <summary>A group of static members is full.</summary>
    private ClusterFacts Facts => ClusterFacts.None with
    {
        Topics = ClusterFacts.None.Topics.Add(Topic, new(TopicId, Partitions)),
        Settings = new()
        {
            Timeouts = new(SessionMs, TickMs),
            RegexRefreshMs = TickMs,
            MaxSize = _setup.Members.All(kind => kind == MemberKind.Static) ? _members.Length : int.MaxValue,
        },
    };

    private MatchedTopics Matched => new([Topic], Version: 0, _nowMs);

    public void Moves(List<Move> moves)
    {
        for (var kind = 0; kind < Kinds.Count; kind++)
            for (var owner = 0; owner <= _members.Length; owner++)
                for (var kept = 0; kept <= (kind is FailWrite or FailOver ? _coordinator.Writes.Length : 0); kept++)
                    if (Can(new(kind, owner, 0, kept))) moves.Add(new(kind, owner, 0, kept));
    }

    public ConsumerWorld? After(Move move)
    {
        if (!Can(move)) return null;
        var next = this with { Trail = [] };
        if (move.Kind >= Tick) next._left = _left.SetItem(move.Kind, _left[move.Kind] - 1);
        next.Make(move);
        next.Check();
        return next;
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(_left[FailOver] > 0 ? _coordinator : _coordinator with { Log = [] });
        foreach (var member in _members) member.AddTo(ref f);
        foreach (var left in _left) f.Add(left);
        foreach (var token in _open) f.Add(token);
        f.Add(_open.Length);
        foreach (var commit in _commits) f.Add(commit);
        f.Add(_nowMs);
        return f.Value;
    }

    private bool Can(Move move)
    {
        if (move.Kind >= Tick && _left[move.Kind] == 0) return false;
        if (move.Owner == _members.Length)
            return move.Kind switch
            {
                Store => !_coordinator.Writes.IsEmpty,
                FailWrite => !_coordinator.Writes.IsEmpty && move.Detail <= 1,
                FailOver => move.Detail <= _coordinator.Writes.Length,
                _ => move.Kind is Tick or Grow,
            };
        return _members[move.Owner] is { IsDead: false } member && move.Kind switch
        {
            Act or LoseResponse => !member.IsWaiting,
            Reconcile => member.Reads != member.Told && member is { Classic: null, Hangs: false },
            Restart => member is { Classic: null, Epoch: > 0, IsWaiting: false, Hangs: false },
            Hang => member is { Classic: null, Reads: not 0, Hangs: false },
            Die => member.Reads != 0,
            _ => false,
        };
    }

    /// <summary>This method and those that it calls change only the fresh copy that <see cref="After"/> has made. For
    /// a failure, the move's detail is the number of open writes that are in the log nevertheless.</summary>
    private void Make(Move move)
    {
        var m = move.Owner;
        if (_narrates) Trail = [Kinds[move.Kind].TrimStart('!')];
        switch (move.Kind)
        {
            case Act or LoseResponse: Step(m, isLost: move.Kind == LoseResponse); break;
            case Reconcile: Put(m, _members[m] with { Reads = _members[m].Told, MustAcknowledge = true }); break;
            case Store: Give(new Appended(Keep(1)[0].Number, _nowMs)); break;
            case FailWrite: Give(new AppendFailed(Keep(move.Detail)[0].Number, GroupError.NotAvailable, _nowMs)); break;
            case FailOver: ChangeCoordinator(kept: move.Detail); break;
            case Tick: AdvanceClock(); break;
            case Restart: Leave(m); break;
            case Die: Put(m, _members[m].Dead()); break;
            case Hang: Put(m, _members[m] with { Hangs = true }); break;
            default: Give(new FactsChanged(Facts, _nowMs)); break;
        }
    }

    /// <summary>Puts the oldest open writes into the log, and returns all open writes.</summary>
    private ImmutableArray<Append> Keep(int writes)
    {
        _coordinator = _coordinator.Storing(_coordinator.Writes.Take(writes).SelectMany(write => write.Records));
        if (_setup.Compacts) _coordinator = _coordinator.Compacted();
        return _coordinator.Writes;
    }

    private void ChangeCoordinator(int kept)
    {
        Keep(kept);
        var epoch = _coordinator.State.Epoch + 1;
        Give(new Resigned(epoch - 1));
        if (!_open.IsEmpty) Fail(EachRequestGetsOneResponse, "the former coordinator has left a request open");
        _coordinator = _coordinator.Restarted();
        GroupInput[] inputs = [new Elected(epoch), new FactsChanged(Facts, _nowMs)];
        foreach (var input in inputs.Concat(_coordinator.Reading(epoch, _nowMs))) Give(input);
    }

    private void AdvanceClock()
    {
        _nowMs += TickMs;
        while (!_coordinator.Alarms.IsEmpty && _coordinator.Alarms[0] is var alarm && alarm.AtMs <= _nowMs)
        {
            _coordinator = _coordinator.Without(alarm);
            Give(alarm.Ring(_nowMs));
        }
    }

    private void Step(int m, bool isLost)
    {
        var member = _members[m];
        if (member.Classic is null)
        {
            Put(m, member with { IsWaiting = !isLost, SendsAll = isLost, MustAcknowledge = false });
            var heartbeat = member.Heartbeat(m);
            Send(_setup.ByRegex && heartbeat.Topics is not null
                ? heartbeat with { Topics = [], Regex = ".*", Matched = Matched, Assignor = ServerAssignors.Range }
                : heartbeat, isLost);
            return;
        }
        if (member.Errand is null) Tell(m, new Polled(0));
        if (_members[m].Errand is null) Tell(m, new Ticked(0));
        if (_members[m].Errand is not { } errand) return;

        Put(m, _members[m] with { Errand = null, IsWaiting = errand.Request is not null && !isLost });
        if (errand.Request is null) Tell(m, errand.Result!);
        else Send(errand.Request, isLost);
        if (isLost) Tell(m, new CoordinatorLost(0));
    }

    private void Leave(int m)
    {
        var member = _members[m];
        Put(m, Reader.New(member.Kind, m, _setup.Restarts - _left[Restart]));
        var epoch = member.Kind == MemberKind.Static ? MemberAssignment.Away : MemberAssignment.Leaving;
        Send((member with { Epoch = epoch }).Heartbeat(m), isLost: true);
    }

    private void Send(GroupRequest request, bool isLost)
    {
        var token = isLost ? Abandoned : request.Token;
        while (isLost && _open.Contains(token)) token--;
        _open = _open.Add(token).Sort();
        Give(request with { Token = token, NowMs = _nowMs });
    }

    private void Give(GroupInput input)
    {
        var before = _coordinator.State;
        (_coordinator, var step, _, var answers) = _coordinator.Take(input);
        CheckStep(before, input, step);
        foreach (var answer in answers)
        {
            if (!_open.Contains(answer.Token)) Fail(EachRequestGetsOneResponse, $"nobody waits for {answer.Body}");
            _open = _open.Remove(answer.Token);
            if (MemberNode.SenderOf(answer.Token) is >= 0 and var m && !_members[m].IsDead) Receive(m, answer);
        }
    }

    private void Receive(int m, Answer answer)
    {
        var member = _members[m] with { IsWaiting = false };
        if (answer.Body is ConsumerHeartbeatAnswer heartbeat)
        {
            CheckResponse(member, heartbeat);
            Put(m, member.After(heartbeat, _setup.AssignsLate));
            if (heartbeat.StaleRegex is { } regex) Give(new RegexMatched(Name, regex, Matched, _nowMs));
        }
        else
        {
            // The id that the join would have got is used again, so that retries lead to no new states.
            var unused = answer.Body is JoinAnswer { Error: GroupError.LoadInProgress, Member: "" } ? 1 : 0;
            Put(m, member with { Classic = member.Classic! with { IdCount = member.Classic.IdCount - unused } });
            Tell(m, member.Classic.InputFor(answer, 0)!);
        }
        if (_narrates) Trail = [.. Trail, $"{_members[m]}, after a response with {answer.Body.Error}"];
    }

    /// <summary>Gives an input to a classic member, which finds its coordinator at once.</summary>
    private void Tell(int m, ConsumerInput input)
    {
        var (node, _, errands) = _members[m].Classic!.Take(input);
        var errand = errands.IsEmpty ? _members[m].Errand : errands.Single();
        var reads = Reader.Bits(node.Positions.Keys.Select(partition => partition.Partition));
        Put(m, _members[m] with
        {
            Classic = errand?.Cause is SendJoin { Member: "" } && !errands.IsEmpty
                ? node with { IdCount = node.IdCount + 1 }
                : node,
            Id = node.State.Member,
            Epoch = node.State.Generation,
            Reads = reads,
            Told = reads,
            Errand = errand?.Cause is FindCoordinator ? _members[m].Errand : errand,
        });
        if (errand?.Cause is FindCoordinator) Tell(m, errand.Result!);
    }

    private void Put(int m, Reader member) => _members = _members.SetItem(m, member);

    /// <summary>A member's process. Sets of partitions have a bit for each.</summary>
    /// <param name="Told">The partitions of the last response that had a list.</param>
    /// <param name="SendsAll">Whether the next heartbeat has all fields, as after an error or a timeout.</param>
    /// <param name="Hangs">Whether the application never gives up a partition. The heartbeats go on.</param>
    /// <param name="Errand">What a classic member does next.</param>
    private sealed record Reader(MemberKind Kind, string Id, int Epoch = 0, int Reads = 0, int Told = 0,
        bool SendsAll = false, bool MustAcknowledge = false, bool IsWaiting = false, bool Hangs = false,
        bool IsDead = false, MemberNode? Classic = null, MemberErrand? Errand = null)
    {
        public static Reader New(MemberKind kind, int m, int restarts) => new(kind, $"{m + 1}.{restarts}");

        public static Reader Of(MemberKind kind, int m, int partitions, Rules rules)
        {
            if (kind is MemberKind.Dynamic or MemberKind.Static) return New(kind, m, 0);
            var settings = new ConsumerGroupSettings([Topic],
                [kind == MemberKind.Eager ? Assignor.Range : Assignor.CooperativeSticky], Instance: null, SessionMs,
                HeartbeatMs: 0, RebalanceMs);
            return new(kind, "", Classic: new(new MemberSetup(rules.New<GroupConsumer>(settings), settings, m,
                partitions)));
        }

        public static int Bits(IEnumerable<int> partitions) => partitions.Sum(partition => 1 << partition);

        public static IEnumerable<int> In(int bits) =>
            Enumerable.Range(0, 32 - int.LeadingZeroCount(bits)).Where(partition => (bits >> partition & 1) != 0);

        public Reader Dead() => new(Kind, "", IsDead: true);

        public ConsumerHeartbeatReceived Heartbeat(int m)
        {
            var isFull = SendsAll || Epoch == MemberAssignment.Joining;
            return new(MemberNode.TokenOf(m, MemberRequest.Heartbeat), Name, Id, Epoch, 0)
            {
                ClientId = "reader",
                ClientHost = "/host",
                Rack = isFull ? "rack" : null,
                Instance = Kind == MemberKind.Static ? $"i{m + 1}" : null,
                RebalanceTimeoutMs = isFull ? RebalanceMs : null,
                Topics = isFull ? [Topic] : null,
                Owned = isFull || MustAcknowledge ? [.. In(Reads).Select(p => new TopicIdPartition(TopicId, p))] : null,
            };
        }

        /// <summary>A member that the group no longer has drops its partitions and joins again, unless it hangs.
        /// </summary>
        public Reader After(ConsumerHeartbeatAnswer answer, bool assignsLate)
        {
            if (answer.Error is GroupError.FencedMemberEpoch or GroupError.UnknownMemberId
                or GroupError.GroupIdNotFound) return Hangs ? Dead() : new(Kind, Id);
            if (answer.Error != GroupError.None) return this with { SendsAll = true };

            var told = answer.Assigned is { } assigned ? Bits(assigned.Select(p => p.Partition)) : Told;
            var reads = assignsLate ? Reads : Reads | told;
            return this with
            {
                Epoch = answer.Epoch,
                Told = told,
                Reads = reads,
                MustAcknowledge = MustAcknowledge || (told != Told && told == reads),
            };
        }

        public override string ToString() =>
            IsDead ? "a member is dead" : $"'{Id}' reads [{string.Join(", ", In(Reads))}] in epoch {Epoch}";

        public void AddTo(ref Fingerprint f)
        {
            f.Add(Id);
            foreach (var number in (ReadOnlySpan<int>)[Epoch, Reads, Told]) f.Add(number);
            foreach (var flag in (ReadOnlySpan<bool>)[SendsAll, MustAcknowledge, IsWaiting, Hangs, IsDead]) f.Add(flag);
            if (Classic is not null) f.Add(Classic);

            // The state of a classic member determines the rest of its errand.
            f.Add(Errand?.Cause.GetType().Name ?? "");
            if (Errand?.Cause is SendSync sync) f.Add(new StoreAssignment(Name, sync.Generation, sync.Assignments));
        }
    }
}
