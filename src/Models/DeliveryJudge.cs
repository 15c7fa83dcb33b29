using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using static Reference.Models.TransactionsView;
using M = Reference.Models.Compiled.Transactions;

namespace Reference.Models;

/// <summary>Checks that markers, their responses and confirmations arrive as they were sent, which the model in
/// spec/proofs/Transactions.dfy demands of the code between two cores. It must see the steps of all brokers.</summary>
[Rule("TXN-INV-30")]
internal sealed class DeliveryJudge
{
    /// <summary>The model's number for every partition. One is enough, because each partition has its own
    /// sets.</summary>
    private const int ThePartition = 0;

    private readonly Dictionary<(PartitionId, ProducerIdentity, int CoordinatorEpoch), Dafny.ISet<M._IParcel>> _sent =
        [];
    private readonly Dictionary<(PartitionId, ProducerIdentity), Dafny.ISet<M._IPart>> _confirmed = [], _ended = [];

    public void Send(PartitionId to, TransactionMarker marker) =>
        Add(_sent, (to, marker.Producer, marker.CoordinatorEpoch), M.Parcel.create(ThePartition, EntryOf(marker)));

    public void Confirm(PartitionId partition, ProducerIdentity producer) =>
        Add(_confirmed, (partition, producer), PartOf(producer));

    /// <summary>Notes that a leader has committed a marker with this producer id and epoch, or has refused it as
    /// outdated.</summary>
    public void End(PartitionId partition, ProducerIdentity producer) =>
        Add(_ended, (partition, producer), PartOf(producer));

    /// <summary>Judges what a coordinator hears about its marker.</summary>
    public Refusal? Refuses(TransactionMarker marker, MarkerAnswered answer) =>
        answer.Result is MarkerResult.Failed or MarkerResult.PartitionDeleted ? null : Refused(
            M.__default.JudgeResponse(Of(_ended, (answer.Partition, marker.Producer)), PartOf(marker.Producer)),
            $"the result {answer.Result} for a marker of {marker.Producer}");

    /// <summary>Judges a marker or a successful verification as a partition's replica receives it. The abort of a
    /// hanging transaction comes from the leader itself.</summary>
    public Refusal? Refuses(PartitionId partition, ReplicaState was, ReplicaInput input)
    {
        if (input is ProduceReceived { Idempotent: { IsMarker: true } marker } request
            && request.Fence?.LastOffset is null)
            return Refused(
                M.__default.JudgeMarker(
                    Of(_sent, (partition, new(marker.ProducerId, marker.Epoch), marker.CoordinatorEpoch)),
                    M.Parcel.create(ThePartition, EntryOf(request))),
                $"{marker}, {(request.RaisesEpoch ? "with" : "without")} transaction version 2");
        if (input is not TransactionVerified { Error: ReplicaError.None } answer
            || was.Lead?.Verifications.FirstOrDefault(one => one.Token == answer.Token) is not { } asked) return null;
        ProducerIdentity producer = new(asked.ProducerId, asked.Epoch);
        return Refused(M.__default.JudgeConfirmation(Of(_confirmed, (partition, producer)), PartOf(producer)),
            $"the verification of {producer}");
    }

    private static M._IPart PartOf(ProducerIdentity producer) => M.Part.create(ProducerOf(producer), ThePartition);

    private static void Add<TKey, T>(Dictionary<TKey, Dafny.ISet<T>> sets, TKey key, T item) where TKey : notnull =>
        sets[key] = Dafny.Set<T>.Union(Of(sets, key), Dafny.Set<T>.FromElements(item));

    private static Dafny.ISet<T> Of<TKey, T>(Dictionary<TKey, Dafny.ISet<T>> sets, TKey key) where TKey : notnull =>
        sets.GetValueOrDefault(key) ?? Dafny.Set<T>.Empty;
}
