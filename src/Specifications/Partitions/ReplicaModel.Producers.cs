using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>A produce request that is waiting for its response. The request's records have the offsets from
/// <c>First</c> (inclusive) to <c>End</c> (exclusive).</summary>
internal sealed record WaitingProducer(long Token, Acks Acks, long First, long End);

/// <summary>Specifies how a replica responds to producers (REPL-PRODUCE, REPL-ACK).</summary>
internal sealed partial record ReplicaModel
{
    /// <summary>All batches in the leader's log that came from idempotent producers. Null until the leader has read its
    /// log.</summary>
    private ImmutableArray<ProducerBatch>? _idempotent;

    public ImmutableArray<WaitingProducer> Waiting { get; private set; } = [];

    /// <summary>Whether the last input was a producer's batch that the replica must refuse.</summary>
    public bool RefusesBatch { get; private set; }

    private void Produce(ProduceReceived request)
    {
        var hasEnoughReplicas = request.Acks != Acks.All || Partition?.Isr.Count >= Settings.MinInSync;

        if (!Leads) Refuse(request, ReplicaError.NotLeader);
        else if (!hasEnoughReplicas) Refuse(request, ReplicaError.NotEnoughReplicas);
        else if (request.Idempotent is not { } batch) Append(request);
        else if (_idempotent is not { } known) Expect(new ReadProducers(request));
        else ProduceOnce(request, batch, new(known, batch.ProducerId));
    }

    private void ProduceOnce(ProduceReceived request, ProducerBatch batch, ProducerModel producer)
    {
        if (batch.Epoch < producer.Epoch) Refuse(request, ReplicaError.InvalidProducerEpoch);
        else if (producer.OffsetOfOriginal(batch) is { } offset) Wait(request, offset);
        else if (producer.CanContinueWith(batch, Log.Start)) Append(request);
        else Refuse(request, ReplicaError.OutOfOrderSequence);
    }

    private void Append(ProduceReceived request)
    {
        var batch = new Batch(Epoch, Log.End, Log.End + request.Records - 1);
        if (request.Idempotent is { } sent) _idempotent = _idempotent?.Add(sent with { BaseOffset = Log.End });
        Log = Log.Append(batch);
        Expect(new Append(request.Token, batch));
        Wait(request, batch.BaseOffset);
    }

    private void Wait(ProduceReceived request, long offset)
    {
        if (request.Acks == Acks.None) return;
        Waiting = Waiting.Add(new(request.Token, request.Acks, offset, offset + request.Records));
    }

    private void Refuse(ProduceReceived request, ReplicaError error)
    {
        RefusesBatch = true;
        if (request.Acks != Acks.None) Expect(new AnswerProduce(request.Token, error, Absent.Number));
    }

    private void Answer(Func<WaitingProducer, bool> isDue, ReplicaError error)
    {
        foreach (var due in Waiting.Where(isDue))
        {
            Expect(new AnswerProduce(due.Token, error, error == ReplicaError.None ? due.First : Absent.Number));
            Waiting = Waiting.Remove(due);
        }
    }
}
