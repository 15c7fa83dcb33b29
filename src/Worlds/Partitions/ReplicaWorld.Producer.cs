using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Simulates the partition's idempotent producer, and checks the invariants about its batches.</summary>
public sealed partial record ReplicaWorld
{
    private ReplicaWorld WithGoal(int producerGoal) =>
        this with { Reached = Reached | 1ul << (Goals.Count - SimulatedProducer.Goals.Length + producerGoal) };

    /// <summary>Delivers a batch from the simulation's idempotent producer to a leader. The leader may already have
    /// another copy of this batch.</summary>
    /// <remarks>A connection begins with the oldest unacknowledged batch. So if a later batch finds the producer
    /// unknown, the leader has refused those before it.</remarks>
    private ReplicaWorld DeliverBatch(int i, int value)
    {
        var batch = SimulatedProducer.BatchOf(value);
        return (this with { Producer = Producer with { Arrivals = Producer.Arrivals - 1 } })
            .Step(i, new ProduceReceived(value, 1, Acks.All, batch) { FollowsRefusal = batch.FirstSequence > 0 },
                $"producer→{i + 1} batch {batch.FirstSequence} of producer epoch {batch.Epoch}");
    }

    /// <summary>A new process takes over the producer's id, and numbers its batches from 0 again.</summary>
    private ReplicaWorld ReplaceProducer() => this with
    {
        Producer = Producer with { Epoch = (short)(Producer.Epoch + 1), Renewals = Producer.Renewals - 1 },
        Trail = [$"another process takes over the producer id, with producer epoch {Producer.Epoch + 1}"],
    };

    /// <summary>Returns whether a leader has acknowledged a batch. The producer may not know this, because the response
    /// can be lost.</summary>
    private bool IsAcknowledged(int value)
    {
        for (var at = 0; at < Acknowledged.Count; at++) if (Acknowledged[at].Record.Value == value) return true;
        return false;
    }

    /// <summary>Called when a leader acknowledges a batch. If the batch is a retry, this method notes the retry in the
    /// test coverage statistics. A batch counts as a retry if it has been acknowledged before, or if the producer
    /// originally wrote it to a different leader.</summary>
    private ReplicaWorld NoteRepetition(int leader, HistoryRecord record)
    {
        if (!Leaders.GetValueOrDefault(record.Epoch, BrokerSet.Empty).Contains(Id(leader)))
            return WithGoal(SimulatedProducer.RepeatedElsewhere);
        return IsAcknowledged(record.Value) ? WithGoal(SimulatedProducer.Repeated) : this;
    }

    /// <summary>Called when a broker becomes leader. For test coverage, records whether the run has reached this
    /// situation: leadership moves to a different broker while some log still holds an unacknowledged batch.</summary>
    private ReplicaWorld NoteFailover(int leader) =>
        !Leaders.IsEmpty && !Leaders.Values.Last().Contains(Id(leader))
            && Brokers.SelectMany(b => SimulatedProducer.BatchesIn(b.Records))
                .Any(batch => !IsAcknowledged(SimulatedProducer.ValueOf(batch.Epoch, batch.FirstSequence)))
            ? WithGoal(SimulatedProducer.UnackedAtFailover) : this;

    /// <summary>Checks the invariants of the idempotent producer against each broker's log. Skips logs that the last
    /// event can't have affected.</summary>
    private Breach? CheckProducer(ReplicaWorld before)
    {
        for (var i = 0; i < Brokers.Length; i++)
        {
            var (was, broker) = (before.Brokers[i], Brokers[i]);
            if (broker.Records == was.Records && broker.State.Phase == was.State.Phase
                && Acknowledged == before.Acknowledged && before.Breach is null) continue;

            var log = SimulatedProducer.BatchesIn(broker.Records).ToArray();
            var broken = Check(ProducerInvariants.RecordsAreAppendedOnceInOrder, log, i)
                ?? Check(ProducerInvariants.FencedProducersStayOut, log, i)
                ?? Check(ProducerInvariants.AcknowledgedRecordsAreInTheLog, (log, RequiredIn(broker)), i);
            if (broken is not null) return broken;
        }
        return null;
    }

    /// <summary>Returns the batches that a broker's log must contain. A leader must have every batch that was
    /// acknowledged in its own leader epoch or an earlier one. Nothing is required of a follower, which may lag
    /// behind.</summary>
    private ImmutableArray<(short Epoch, int FirstSequence)> RequiredIn(ReplicaBroker broker)
    {
        if (!broker.IsUp || broker.State.Lead is null) return [];
        var records = Acknowledged.Where(promise => promise.Epoch <= broker.State.Partition!.LeaderEpoch)
            .Select(promise => promise.Record);
        return [.. SimulatedProducer.BatchesIn(records).Select(batch => (batch.Epoch, batch.FirstSequence))];
    }

    private Breach? Check<T>(Invariant<T> invariant, T of, int i) =>
        !Setup.Checks(invariant.Rule) || invariant.Holds(of) ? null
            : new(invariant.Rule, invariant.Claim, VerdictsAbout(i).Of(invariant.Rule));

    private ProducerVerdicts VerdictsAbout(int i) => new(i + 1, Diagram.Client,
        [.. SimulatedProducer.BatchesIn(Brokers[i].Records).Select(b => new BatchName(b.Epoch, b.FirstSequence))],
        [.. RequiredIn(Brokers[i]).Select(b => new BatchName(b.Epoch, b.FirstSequence))]);
}
