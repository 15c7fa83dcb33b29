using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Nodes;

namespace Reference.Systematic.Replication.Groups;

/// <summary>Simulates a coordinator with one consumer group. The coordinator's invariants are checked after every
/// input.</summary>
internal sealed class SmallGroup(GroupSettings? settings = null)
{
    public const string Name = "g";
    public static readonly GroupSettings NoDelay = new(InitialDelayMs: 0);
    private CoordinatorNode _node = new(new Coordinator(settings ?? NoDelay));
    private long _tokens;

    public CoordinatorState State => _node.State;
    public IReadOnlyList<Append> InFlight => _node.Writes;
    public List<GroupRecord> Log => [.. _node.Log];
    public Dictionary<long, GroupAnswer> Answers { get; } = [];
    public Queue<MatchRegex> Searches { get; } = [];
    public Dictionary<string, long> SessionAlarms => _node.Alarms.ToDictionary(a => a.Member, a => a.AtMs);
    public long RebalanceAlarm => SessionAlarms[""];
    public long Now { get; set; } = 1_000;
    public Group Group => State.Groups[Name];
    public GroupPhase Phase => Group.Phase;

    /// <summary>Returns a coordinator that accepts requests. Its log is empty.</summary>
    public static SmallGroup Active(GroupSettings? settings = null)
    {
        var group = new SmallGroup(settings);
        group.Lead(1);
        return group;
    }

    /// <summary>Returns a group that the given members have joined. Every member has received its assignment.</summary>
    public static SmallGroup Stable(params string[] members)
    {
        var group = Active();
        foreach (var member in members) group.Join(member);
        if (members.Length > 1)
            foreach (var member in members[..^1])
                if (group.Group.Members[member].JoinToken is null) group.Join(member, member);
        group.SyncAll();
        group.Commit();
        Assert.Equal(GroupPhase.Stable, group.Phase);
        return group;
    }

    public string? Take(GroupInput input)
    {
        var before = State;
        (_node, var step, _, var answers) = _node.Take(input);
        foreach (var invariant in CoordinatorState.Invariants)
            Assert.True(invariant.Holds(State), invariant.ToString());
        foreach (var invariant in CoordinatorState.StepInvariants)
            Assert.True(invariant.Holds((before, State)), invariant.ToString());
        Assert.Null(Reference.Models.ConsumersJudge.Refuses(before, input, step));
        foreach (var answer in answers)
            Assert.True(Answers.TryAdd(answer.Token, answer.Body), $"request {answer.Token} got two responses");
        foreach (var search in step.Effects.OfType<MatchRegex>()) Searches.Enqueue(search);
        return step.Ignored;
    }

    public void Lead(int epoch)
    {
        Take(new Elected(epoch));
        foreach (var input in _node.Reading(epoch, Now)) Take(input);
    }

    /// <summary>Writes the coordinator's new records to its log, and reports to the coordinator that they are
    /// committed.</summary>
    public void Commit()
    {
        while (InFlight.Count > 0) CommitNext();
    }

    public void CommitNext()
    {
        Store(InFlight[0].Records);
        Take(new Appended(InFlight[0].Number, Now));
    }

    public void Store(IEnumerable<GroupRecord> records) => _node = _node.Storing(records);

    public long Join(string newId, string id = "", string? instance = null, bool mustKnowId = false,
        string metadata = "t", int sessionMs = 10_000, int rebalanceMs = 60_000, string type = "consumer",
        params string[] protocols)
    {
        Take(new JoinRequested(
            ++_tokens, Name, id, newId, instance, "client", "/127.0.0.1", sessionMs, rebalanceMs, type,
            [.. (protocols.Length == 0 ? ["range"] : protocols).Select(p => new GroupProtocol(p, Bytes(metadata)))],
            mustKnowId, Now));
        return _tokens;
    }

    public long Sync(string member, int? generation = null, string? instance = null, params string[] assigned)
    {
        var assignments = assigned.Select(m => KeyValuePair.Create(m, Bytes(m)));
        Take(new SyncRequested(++_tokens, Name, generation ?? Group.Generation, member, instance,
            ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, assignments), Now));
        return _tokens;
    }

    public void SyncAll()
    {
        foreach (var member in Group.Members.Keys)
            Sync(member, assigned: member == Group.Leader ? [.. Group.Members.Keys] : []);
    }

    public GroupError Heartbeat(string member, int? generation = null, string? instance = null)
    {
        Take(new HeartbeatReceived(++_tokens, Name, generation ?? Group.Generation, member, instance, Now));
        return Error(_tokens);
    }

    public long Commit(string member, int generation, long offset, string? instance = null)
    {
        Take(new CommitRequested(++_tokens, Name, generation, member, instance,
            ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty.Add(T0, new(offset, -1, "", Now)), Now));
        return _tokens;
    }

    public CommittedOffset? Fetch()
    {
        Take(new OffsetsRequested(++_tokens, Name, [T0], Now));
        return Assert.IsType<OffsetsAnswer>(Answers[_tokens]).Offsets.Single().Offset;
    }

    public GroupError[] Leave(params (string, string?)[] members)
    {
        Take(new LeaveRequested(++_tokens, Name, [.. members], Now));
        return [.. Assert.IsType<LeaveAnswer>(Answers[_tokens]).Members];
    }

    public long Delete()
    {
        Take(new DeleteRequested(++_tokens, Name, Now));
        return _tokens;
    }

    public long List()
    {
        Take(new ListRequested(++_tokens));
        return _tokens;
    }

    public long Describe()
    {
        Take(new DescribeRequested(++_tokens, Name, Now));
        return _tokens;
    }

    public GroupError Error(long token) => Answers[token].Error;
    public JoinAnswer Joined(long token) => Assert.IsType<JoinAnswer>(Answers[token]);
    public bool IsWaiting(long token) => !Answers.ContainsKey(token);
    public static Opaque Bytes(string text) => new([.. text.Select(c => (byte)c)]);
    public static string Text(Subscription wish) => new([.. ConsumerProtocol.Write(wish).Bytes.Select(b => (char)b)]);
    public static readonly TopicPartition T0 = new("t", 0);
}
