using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Specifications.Groups.Assignments;

namespace Reference.Specifications.Groups.Consumers;

/// <summary>The specification of a group member. It says which requests the member sends to its coordinator, and which
/// partitions the member reads.</summary>
/// <remarks>Unlike the real member, the specification has no phases. It remembers which result the member awaits, and
/// the deadlines for the next poll, the next heartbeat and the session.</remarks>
internal sealed partial class ConsumerModel(ConsumerGroupSettings settings)
{
    private const int NoGeneration = -1;

    private List<ConsumerEffect> _effects = [];

    /// <summary>The operation that the member is waiting for while it joins its group, such as a JoinGroup request.
    /// Null if there is none.</summary>
    private ConsumerEffect? _awaited;

    /// <summary>Whether the member has a current assignment. The value becomes false when the member loses its
    /// assignment or rejoins the group.</summary>
    private bool _isAssigned;

    private bool _knowsCoordinator, _knowsOfRebalance, _awaitsHeartbeat;
    private long _nowMs, _requests, _polledMs, _heartbeatDueMs, _sessionEndMs;

    public string Id { get; private set; } = "";

    public int Generation { get; private set; } = NoGeneration;

    public ImmutableSortedSet<TopicPartition> Owned { get; private set; } = [];

    public bool IsClosed { get; private set; }

    /// <summary>The actions that a correct consumer takes in response to the latest input, such as sending a heartbeat.
    /// If the consumer must warn the user, this list specifies only a part of the warning's text.</summary>
    public IReadOnlyList<ConsumerEffect> Effects => _effects;

    public ImmutableArray<long> Deadlines => [PollDueMs, _heartbeatDueMs, _sessionEndMs];

    private long PollDueMs => _polledMs + settings.MaxPollMs;

    private bool IsEager => !settings.Assignors.Contains(AssignmentRules.Sticky);

    private bool IsJoining => _awaited is SendJoin or SendSync;

    /// <summary>Returns a copy of this model that has processed the given input.</summary>
    public ConsumerModel After(ConsumerInput input, long nowMs)
    {
        var next = (ConsumerModel)MemberwiseClone();
        (next._effects, next._nowMs) = ([], nowMs);
        if (!IsClosed) next.Take(input);
        return next;
    }

    private void Take(ConsumerInput input)
    {
        _knowsCoordinator |= input is CoordinatorFound;
        _awaitsHeartbeat &= input is not HeartbeatAnswered;
        switch (input, _awaited)
        {
            case (Polled, _): Poll(); break;
            case (Ticked, _): CheckDeadlines(); break;
            case (CoordinatorFound, FindCoordinator) or (Released, Revoke): Join(); break;
            case (JoinAnswered i, SendJoin sent) when i.Request == sent.Request: OnJoin(i.Answer); break;
            case (SyncAnswered i, SendSync sent) when i.Request == sent.Request: OnSync(i.Answer); break;
            case (HeartbeatAnswered i, _) when _isAssigned && i.Generation == Generation: OnHeartbeat(i.Error); break;
            case (CoordinatorLost, _): LoseCoordinator(); break;
            case (Closing, _):
                Leave();
                (IsClosed, Owned) = (true, []);
                break;
        }
    }

    /// <summary>Specifies what a consumer does when its application polls for records. Only a poll makes the consumer
    /// start to join its group (GROUP-MEMBER-1). With eager rebalancing, the consumer gives up its partitions before it
    /// joins (GROUP-MEMBER-7).</summary>
    private void Poll()
    {
        _polledMs = _nowMs;
        if (_awaited is not null || (_isAssigned && !_knowsOfRebalance)) return;
        if (!_isAssigned && !_knowsCoordinator) Await(new FindCoordinator());
        else if (IsEager && !Owned.IsEmpty) Await(new Revoke(Owned));
        else Join();
    }

    private void Join()
    {
        if (IsEager) Owned = [];
        _isAssigned = false;
        var subscription = WireFormat.Encode(new Subscription(settings.Topics, Owned));
        var protocols = settings.Assignors.Select(assignor => new GroupProtocol(assignor, subscription));
        Await(new SendJoin(++_requests, Id, [.. protocols]));
    }

    /// <summary>Checks the deadlines for the next poll (GROUP-MEMBER-3), for the session (GROUP-MEMBER-5) and for the
    /// next heartbeat (GROUP-MEMBER-2).</summary>
    private void CheckDeadlines()
    {
        if ((_isAssigned || !Owned.IsEmpty) && _nowMs > PollDueMs)
        {
            DropOut(new NotifyUser($" {_nowMs - _polledMs} ms ago"));
            Leave();
        }
        if (!Owned.IsEmpty && !IsJoining && _nowMs >= _sessionEndMs)
        {
            DropOut(new NotifyUser("session.timeout.ms"));
            _knowsCoordinator = false;
        }
        if (_isAssigned && _knowsCoordinator && !_awaitsHeartbeat && _nowMs >= _heartbeatDueMs)
        {
            _effects.Add(new SendHeartbeat(Generation, Id));
            (_awaitsHeartbeat, _heartbeatDueMs) = (true, _nowMs + settings.HeartbeatMs);
        }
    }

    /// <summary>Leaves the group. The member sends LeaveGroup only if it has a member id and isn't a static member
    /// (GROUP-MEMBER-9).</summary>
    private void Leave()
    {
        if (settings.Instance is not null || Id == "") return;
        _effects.Add(new SendLeave(Id));
        Id = "";
    }

    /// <summary>Makes the consumer drop out of its group and lose its partitions. The parameter <c>report</c> gives the
    /// reason.</summary>
    private void DropOut(ConsumerEffect report)
    {
        if (!Owned.IsEmpty) _effects.Add(new Lose(Owned));
        _effects.Add(report);
        (Owned, Generation, _isAssigned, _awaited) = ([], NoGeneration, false, null);
        IsClosed = report is Fail;
    }

    private void Await(ConsumerEffect effect)
    {
        _effects.Add(effect);
        _awaited = effect;
    }
}
