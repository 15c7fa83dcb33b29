using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>
/// The rules for AlterPartition and AllocateProducerIds in a mixed cluster. Apache Kafka brokers ask the controller to
/// store new ISRs and to reserve producer ids, while our brokers write both to ZooKeeper themselves.
/// </summary>
public partial class Controller
{
    [Rule("CTRL-MIX-1")]
    protected virtual Step OnAlterIsrs(ControllerState s, AlterIsrs m)
    {
        if (s.Phase != ControllerPhase.Active) return Done(s, new AnswerIsrs(m.Call, ErrorCode.NotController, []));
        if (!IsCurrent(s, m.Broker, m.BrokerEpoch))
            return Done(s, new AnswerIsrs(m.Call, ErrorCode.StaleBrokerEpoch, []));

        var call = new IsrsCall(m, ImmutableSortedDictionary<int, IsrOutcome>.Empty);
        return Done(s with { Calls = s.Calls.SetItem(m.Call, call) });
    }

    /// <summary>
    /// Writes the valid ISR changes of an AlterPartition request. They are answered only after the write has succeeded
    /// or failed, when they are checked again against the partition's state.
    /// </summary>
    [Rule("CTRL-MIX-1")]
    private Step StoreIsrs(ControllerState s, IsrsCall call)
    {
        var (m, done) = call;
        var changes = ImmutableArray.CreateBuilder<PartitionChange>();
        for (var at = 0; at < m.Proposals.Length; at++)
        {
            var (asked, id) = (m.Proposals[at], m.Proposals[at].Partition);
            if (done.ContainsKey(at)) continue;
            if (OutcomeOf(s, m.Broker, asked) is { } outcome) done = done.Add(at, outcome);
            else if (IsAtRest(s, id))
            {
                PartitionState next = new(m.Broker, asked.LeaderEpoch, asked.Isr, [], s.Epoch, asked.Version + 1);
                changes.Add(new(id, next, NeedsNewEpoch: false, WantsPreferred: false, [], []));
                s = WithPartition(s, id, view => view with { IsWriting = true });
            }
        }

        if (done.Count == m.Proposals.Length)
            return EndCall(s, m.Call, new AnswerIsrs(m.Call, ErrorCode.None, [.. done.Values]));
        return WriteStates(Done(s with { Calls = s.Calls.SetItem(m.Call, call with { Done = done }) }), changes);
    }

    /// <summary>
    /// Returns the response for one partition of an AlterPartition request, or null if the new ISR must still be
    /// written, or must wait for another change of the partition.
    /// </summary>
    private IsrOutcome? OutcomeOf(ControllerState s, BrokerId leader, IsrProposal asked)
    {
        var topic = s.Topics.GetValueOrDefault(asked.Partition.Topic);
        if (asked.TopicId != TopicUuid.None && asked.TopicId != topic?.Id) return new(ErrorCode.UnknownTopicId);
        if (s.Partitions.GetValueOrDefault(asked.Partition) is not { State: { } state } view || topic!.Deleting)
            return new(ErrorCode.UnknownTopicOrPartition);

        var isStored = state.Leader == leader && state.LeaderEpoch == asked.LeaderEpoch && state.Isr.Equals(asked.Isr)
            && !asked.IsRecovering;
        if (isStored && state.Version > asked.Version) return new(ErrorCode.None, state);
        if (!IsAtRest(s, asked.Partition)) return null;
        if (isStored && state.Version == asked.Version) return new(ErrorCode.None, state);
        return RefuseIsr(s, view, leader, asked) is not ErrorCode.None and var error ? new(error) : null;
    }

    /// <summary>
    /// Validates a leader's proposed ISR. Returns the error for the response, or <c>None</c> to accept it.
    /// </summary>
    [Rule("CTRL-MIX-2")]
    protected virtual ErrorCode RefuseIsr(ControllerState s, PartitionView view, BrokerId leader, IsrProposal asked)
    {
        var state = view.State!;
        if (asked.LeaderEpoch > state.LeaderEpoch || asked.Version > state.Version) return ErrorCode.NotController;
        if (asked.LeaderEpoch < state.LeaderEpoch) return ErrorCode.FencedLeaderEpoch;
        if (asked.Version < state.Version) return ErrorCode.InvalidUpdateVersion;
        if (leader != state.Leader || !asked.Isr.Contains(leader)) return ErrorCode.InvalidRequest;
        if (asked.IsRecovering) return ErrorCode.InvalidRequest;

        return asked.Members.All(IsEligible) ? ErrorCode.None : ErrorCode.IneligibleReplica;

        bool IsEligible(IsrMember one) => view.Replicas.Contains(one.Broker)
            && IsLive(s, one.Broker) && !HasReport(s.Brokers[one.Broker])
            && (one.Broker == leader || !s.ShuttingDown.Contains(one.Broker))
            && (one.Epoch == BrokerEpoch.Unknown || one.Epoch == s.Brokers[one.Broker].Epoch);
    }

    [Rule("CTRL-MIX-3")]
    protected virtual Step OnAllocateProducerIds(ControllerState s, AllocateProducerIds m)
    {
        if (s.Phase != ControllerPhase.Active) return RefuseIds(s, m.Call, ErrorCode.NotController);
        if (!s.Brokers.ContainsKey(m.Broker)) return RefuseIds(s, m.Call, ErrorCode.BrokerIdNotRegistered);
        if (!IsCurrent(s, m.Broker, m.BrokerEpoch)) return RefuseIds(s, m.Call, ErrorCode.StaleBrokerEpoch);

        var waiting = s with { Calls = s.Calls.SetItem(m.Call, new ProducerIdsCall(m.Broker)) };
        return Read(waiting, [MetadataKey.ProducerIds]);
    }

    /// <summary>
    /// The controller has read <c>/latest_producer_id_block</c>, and reserves the next block for the oldest request
    /// that has no write in flight. Each waiting request has exactly one read or write in flight.
    /// </summary>
    [Rule("CTRL-MIX-3")]
    protected virtual Step OnReservationRead(ControllerState s, MetadataNode? node)
    {
        var (id, call) = s.Calls.FirstOrDefault(c =>
            c.Value is ProducerIdsCall && !s.Writes.Any(w => w is ReserveIds other && other.Call == c.Key));
        if (call is not ProducerIdsCall asking) return Ignore(s, "nobody waits for producer ids");
        if (node?.Value is not ReservedIds { Last: <= long.MaxValue - ReservedIds.BlockSize } taken)
            return RefuseIds(s, id, ErrorCode.UnknownServerError);

        var block = new ReservedIds(asking.Broker, taken.Last + 1, taken.Last + ReservedIds.BlockSize);
        return Commit(s, new ReserveIds(id, block.First), [new SetEntry(MetadataKey.ProducerIds, block, node.Version)]);
    }

    private static Step OnIdsReserved(ControllerState s, ReserveIds m) =>
        EndCall(s, m.Call, new AnswerProducerIds(m.Call, ErrorCode.None, m.First, ReservedIds.BlockSize));

    private static Step RefuseIds(ControllerState s, CallId id, ErrorCode error) =>
        EndCall(s, id, new AnswerProducerIds(id, error));

    private static Step EndCall(ControllerState s, CallId id, Effect answer) =>
        Done(s with { Calls = s.Calls.Remove(id) }, answer);
}
