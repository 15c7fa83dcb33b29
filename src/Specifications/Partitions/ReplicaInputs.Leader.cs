using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Generates the requests that producers and followers send to a leader.</summary>
internal sealed partial class ReplicaInputs
{
    public ProduceReceived Produce(long token, ReplicaDisk disk)
    {
        var acks = dice.AnyOf(Acks.All, Acks.All, Acks.Leader, Acks.Leader, Acks.None);
        var batch = IdempotentBatch(disk, producerId: Usually(0, dice.Below(4)));
        return new(token, batch.Records, acks, dice.OneIn(4) ? null : batch);
    }

    /// <summary>Creates a timeout event for a produce request. The replica may already have responded to this
    /// request.</summary>
    public ProduceExpired Timeout(long lastToken) =>
        new(model.Waiting.IsEmpty ? lastToken : Usually(dice.AnyIn(model.Waiting).Token, lastToken));

    public FetchReceived Fetch()
    {
        var broker = dice.AnyIn(OtherBrokers.Add(Me));
        if (!model.Followers.IsEmpty) broker = Usually(dice.AnyIn(model.Followers).Broker, broker);

        var follower = model.FollowerOn(broker);
        var endAtLastFetch = follower?.Fetches.LastOrDefault().LeaderEnd ?? 0;
        var offset = dice.AnyOf(Log.End, endAtLastFetch, dice.Near(endAtLastFetch), Offset());
        var known = follower?.Registration ?? new(0);
        var registration = Usually(known, new(dice.Near(known.Value)));
        var fetch = new FetchReceived(broker, registration, Epoch(), offset, nowMs);
        return Usually(fetch, fetch with { Registered = new(dice.Near(known.Value)) });
    }

    /// <summary>Generates a batch from an idempotent producer. Chance decides whether the batch is the next in
    /// sequence, a duplicate, or wrongly numbered.</summary>
    private ProducerBatch IdempotentBatch(ReplicaDisk disk, long producerId)
    {
        var producer = new ProducerModel(disk.Idempotent, producerId);
        var next = new ProducerBatch(producerId, producer.Epoch, producer.NextSequence, 1 + dice.Below(MaxRecords), 0);
        var oddSequence = dice.AnyOf(0, 1, int.MaxValue - dice.Below(MaxRecords));
        if (producer.Batches.IsEmpty) return next with { Epoch = (short)dice.Below(3), FirstSequence = oddSequence };

        var latest = producer.Batches.TakeLast(ProducerModel.MaxInFlight + 1).ToList();
        var repeated = dice.AnyIn(latest) with { BaseOffset = 0 };
        var otherEpoch = (short)Math.Max(0, dice.Near(producer.Epoch));
        return Usually(dice.OneIn(3) ? repeated : next, dice.AnyOf(
            repeated with { Records = next.Records },
            repeated with { Epoch = otherEpoch },
            next with { FirstSequence = (int)Math.Clamp(dice.Near(next.FirstSequence), 0, int.MaxValue) },
            next with { Epoch = otherEpoch, FirstSequence = oddSequence }));
    }
}
