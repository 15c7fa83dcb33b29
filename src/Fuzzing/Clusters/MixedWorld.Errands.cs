using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>
/// The AlterPartition and AllocateProducerIds requests of Apache Kafka brokers, and the checks of the responses.
/// </summary>
internal sealed partial class MixedWorld
{
    private const int OddValueRarity = 10;

    private ImmutableDictionary<CallId, Input> _asked = [];
    private ImmutableArray<PartitionState> _history = [];

    /// <summary>The first id of each block of producer ids that a broker has received.</summary>
    private ImmutableArray<long> _blocks = [];

    private long _lastCall;

    private ReservedIds Reserved => (ReservedIds)Ensemble[MetadataKey.ProducerIds]!.Value;

    private int Mostly(long right) => (int)(Dice.OneIn(OddValueRarity) ? Dice.Near(right) : right);

    private void Ask(Func<CallId, Input> request)
    {
        var call = new CallId(++_lastCall);
        _asked = _asked.Add(call, request(call));
        Give(_asked[call]);
    }

    /// <summary>
    /// Sends an AlterPartition request, which may have a wrong value in any field, and may be sent twice.
    /// </summary>
    private void AskForIsr()
    {
        var (known, sender) = (Stored!, new BrokerId(Mostly(Stored!.Leader.Value)));
        var members = Replicas.Where(_ => !Dice.OneIn(4))
            .Select(id => new IsrMember(id, Dice.OneIn(2) ? BrokerEpoch.Unknown : new(Mostly(EpochOf(id).Value))));
        IsrProposal asked = new(Partition, new(Mostly(known.LeaderEpoch.Value)), Mostly(known.Version), [.. members]);
        for (var copies = Dice.AnyOf(1, 1, 2); copies > 0; copies--)
            Ask(call => new AlterIsrs(call, sender, new(Mostly(EpochOf(sender).Value)), [asked]));
    }

    private void AskForValidIsr()
    {
        Settle();
        if (Stored is not { Leader: { Value: > 0 } leader } known || !_withoutDisk.IsEmpty) return;
        BrokerSet isr = [leader, .. Dice.SomeOf(Replicas.Where(id => EpochOf(id).Value >= 0))];
        Ask(call => new AlterIsrs(call, leader, EpochOf(leader),
            [new(Partition, known.LeaderEpoch, known.Version, [.. isr.Select(id => new IsrMember(id, EpochOf(id)))])]));
        Settle();
        Require("CTRL-MIX-2", "a leader gets the ISR of live replicas that it asks for", Stored.Isr.Equals(isr));
    }

    /// <summary>
    /// Reserves producer ids through the controller, as Kafka does, or directly in ZooKeeper, as our brokers do. The
    /// two ways race with each other.
    /// </summary>
    private void TakeIds()
    {
        var id = Dice.AnyIn(Replicas);
        if (Dice.OneIn(2)) Ask(call => new AllocateProducerIds(call, id, new(Mostly(EpochOf(id).Value))));
        else
        {
            Ensemble = Ensemble.Put(MetadataKey.ProducerIds,
                new ReservedIds(id, Reserved.Last + 1, Reserved.Last + ReservedIds.BlockSize));
            Use(Reserved.First, ReservedIds.BlockSize);
        }
    }

    private void Use(long first, int count)
    {
        Require("CTRL-MIX-3", "each block of producer ids is reserved, and overlaps no other",
            first + count - 1 <= Reserved.Last && _blocks.All(other => Math.Abs(other - first) >= count));
        _blocks = _blocks.Add(first);
    }

    protected override void CheckStored(PartitionState? before, PartitionState after)
    {
        _history = _history.Add(after);
        Require("CTRL-MIX-2", "within a leader epoch, only the leader's wish for that very state replaces it",
            before?.LeaderEpoch != after.LeaderEpoch || _asked.Values.OfType<AlterIsrs>().Any(m =>
                m.Broker == before.Leader && m.Proposals[0].Version == before.Version && Fulfils(after, m)));
    }

    private static bool Fulfils(PartitionState state, AlterIsrs m) => m.Proposals is [var asked]
        && (state.Leader, state.LeaderEpoch) == (m.Broker, asked.LeaderEpoch) && state.Isr.Equals(asked.Isr);

    private void CheckAnswer(CallId call, Effect answer)
    {
        Require("CTRL-LIVE-5", "a request gets one response", _asked.TryGetValue(call, out var request));
        _asked = _asked.Remove(call);
        if (answer is AnswerProducerIds { Error: ErrorCode.None } block)
        {
            Use(block.First, block.Count);
            Reach(GivesIds);
        }

        if (answer is not AnswerIsrs { Outcomes: [var (error, state)] } || request is not AlterIsrs m) return;
        var asked = m.Proposals[0];
        Require("CTRL-MIX-1", "what a leader concludes from the answer is true", error switch
        {
            ErrorCode.None => _history.Contains(state!) && Fulfils(state!, m) && state!.Version >= asked.Version,
            ErrorCode.IneligibleReplica => Stored!.Version == asked.Version,
            ErrorCode.InvalidUpdateVersion => Stored!.Version > asked.Version && !Fulfils(Stored, m),
            ErrorCode.FencedLeaderEpoch => Stored!.LeaderEpoch > asked.LeaderEpoch,
            _ => true,
        });
        Reach(StoresIsr, state?.Version > asked.Version);
        Reach(RefusesMember, error == ErrorCode.IneligibleReplica);
    }
}
