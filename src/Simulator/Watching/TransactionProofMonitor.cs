using Reference.Checking;
using Reference.Hosting;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;

namespace Reference.Deterministic.Watching;

/// <summary>Lets the proved model compare what transaction coordinators and partitions send with what the other side
/// gets, so that the code in between can't drop or invent a field. Each broker judges its own cores' steps.</summary>
internal sealed class TransactionProofMonitor(Action<Broken> report, TransactionCoverage coverage)
{
    private const int VersionThatRaisesEpochs = 2;

    private readonly DeliveryJudge _judge = new();

    public TransactionCoverage Coverage => coverage;

    public IStepObserver<TransactionsState, TransactionInput, TransactionEffect> OfCoordinator(int broker, int log) =>
        new CoordinatorObserver(this, broker, log);

    public IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect> OfReplica(int broker, PartitionId id) =>
        new ReplicaObserver(this, broker, id);

    /// <summary>Takes the markers with which an operator aborts a transaction by hand.</summary>
    public void SentByOperator(WriteTxnMarkersRequest request)
    {
        foreach (var m in request.Markers)
        {
            coverage.NoteAbortByOthers(m.ProducerId);
            foreach (var partition in TransactionRecords.PartitionsOf(m.Topics))
                _judge.Send(partition, new(new(m.ProducerId, m.ProducerEpoch), m.Committed, m.CoordinatorEpoch,
                    m.TransactionVersion >= VersionThatRaisesEpochs));
        }
    }

    private void Report(Refusal? refusal, PartitionId partition, int broker)
    {
        if (refusal is null) return;
        report(new(TransactionsJudge.Invariant, TransactionsJudge.Claim, $"broker {broker}, {partition}: {refusal}"));
    }

    private sealed class CoordinatorObserver(TransactionProofMonitor monitor, int broker, int log)
        : IStepObserver<TransactionsState, TransactionInput, TransactionEffect>
    {
        private readonly DeliveryJudge _judge = monitor._judge;
        private readonly Dictionary<long, TransactionRequest> _requests = [];
        private readonly Dictionary<(int Epoch, string Id, PartitionId), TransactionMarker> _markers = [];

        public void Stepped(TransactionsState before, TransactionInput input,
            in Step<TransactionsState, TransactionEffect> step)
        {
            monitor.Coverage.Count(log, input, step.Effects);
            if (input is TransactionRequest request) _requests[request.Token] = request;
            if (input is MarkerAnswered answer
                && _markers.Remove((answer.Epoch, answer.Id, answer.Partition), out var marker))
                monitor.Report(_judge.Refuses(marker, answer), answer.Partition, broker);
            foreach (var effect in step.Effects)
                if (effect is WriteMarkers markers) Send(markers);
                else if (effect is Reply reply && _requests.Remove(reply.Token, out var answered)
                    && reply.Error == TransactionError.None) Confirm(answered);
        }

        private void Send(WriteMarkers e)
        {
            foreach (var partition in e.Partitions)
                _judge.Send(partition, _markers[(e.Marker.CoordinatorEpoch, e.Id, partition)] = e.Marker);
        }

        private void Confirm(TransactionRequest request)
        {
            if (request is VerifyRequested verify) _judge.Confirm(verify.Partition, verify.Producer);
            if (request is AddRequested add)
                foreach (var partition in add.Partitions) _judge.Confirm(partition, add.Producer);
        }
    }

    private sealed class ReplicaObserver(TransactionProofMonitor monitor, int broker, PartitionId id)
        : IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>
    {
        /// <summary>The markers that await their response, by token. Only those with acks=all count, because no other
        /// response shows that the marker is committed.</summary>
        private readonly Dictionary<long, ProducerIdentity> _markers = [];

        public void Stepped(ReplicaState before, ReplicaInput input, in Step<ReplicaState, ReplicaEffect> step)
        {
            monitor.Report(monitor._judge.Refuses(id, before, input), id, broker);
            if (input is ProduceReceived { Fence.LastOffset: not null, Idempotent: { } abort } && step.Ignored is null)
                monitor.Coverage.NoteAbortByOthers(abort.ProducerId);
            if (input is ProduceReceived { Acks: Acks.All, Idempotent: { IsMarker: true } marker } request)
                _markers[request.Token] = new(marker.ProducerId, marker.Epoch);
            foreach (var effect in step.Effects)
                if (effect is AnswerProduce answer && _markers.Remove(answer.Token, out var producer)
                    && answer.Error is ReplicaError.None or ReplicaError.InvalidProducerEpoch)
                    monitor._judge.End(id, producer);
        }
    }
}
