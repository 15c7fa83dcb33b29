using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>What a leader's broker and the ensemble answer a replica, in every world of a partition.</summary>
internal static class Answers
{
    /// <summary>Returns a leader's response to a fetch, which has a batch for each leader epoch.</summary>
    /// <param name="log">The leader's records from <paramref name="logStart"/> on.</param>
    public static FetchReply ToFetch(AnswerFetch answer, Sequence<HistoryRecord> log, long logStart)
    {
        var records = Sequence<HistoryRecord>.Empty;
        var batches = ImmutableArray.CreateBuilder<Batch>();
        if (answer.Error == ReplicaError.None)
            for (var offset = answer.From; offset < answer.UpTo; offset++)
            {
                var record = log[(int)(offset - logStart)];
                records = records.Add(record);
                if (batches.Count > 0 && batches[^1].Epoch == record.Epoch)
                    batches[^1] = batches[^1] with { LastOffset = offset };
                else batches.Add(new(record.Epoch, offset, offset));
            }
        var answered = new FetchAnswered(answer.LeaderEpoch, answer.From, answer.Error, answer.HighWatermark,
            answer.LogStart, batches.ToImmutable());
        return new(answered, records);
    }

    /// <summary>Carries out a leader's request on the stored state. Version −1 replaces any version.</summary>
    /// <param name="isLost">Whether a write is reported as failed even if it succeeds.</param>
    public static (PartitionState Stored, ReplicaInput Answer) OfEnsemble(
        PartitionState stored, ReplicaEffect request, bool isLost) => request switch
        {
            WriteIsr write when write.ExpectedVersion == stored.Version || write.ExpectedVersion == -1 => (
                stored with
                {
                    Isr = write.Isr,
                    Elr = write.Elr,
                    ControllerEpoch = write.ControllerEpoch,
                    LeaderEpoch = write.LeaderEpoch,
                    Version = stored.Version + 1,
                },
                isLost ? new IsrWriteFailed(write.LeaderEpoch) : new IsrWritten(write.LeaderEpoch, stored.Version + 1)),
            WriteIsr write => (stored, new IsrWriteFailed(write.LeaderEpoch)),
            ReadState read => (stored, new StateRead(read.LeaderEpoch, stored)),
            _ => throw new InvalidOperationException($"the ensemble can't handle {request}"),
        };
}
