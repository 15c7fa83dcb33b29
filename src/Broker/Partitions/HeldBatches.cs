using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;

namespace Reference.Broker.Partitions;

/// <summary>Fetched batches that a follower appends only after it has asked for the next ones. So the leader reads and
/// sends while the follower writes, instead of each waiting for the other.</summary>
/// <remarks>The batches can be dropped at any time, because their requests stay registered.</remarks>
internal sealed class HeldBatches(FetchResponse response, List<FetchedBatches> answers) : IDisposable
{
    public List<FetchedBatches> Answers => answers;

    /// <summary>Takes the answers that can wait out of a list, and returns null if there are none. Otherwise the result
    /// owns the response.</summary>
    public static HeldBatches? TakeFrom(List<FetchedBatches> all, FetchResponse response)
    {
        if (!all.Exists(CanWait)) return null;
        var held = new HeldBatches(response, all.FindAll(CanWait));
        all.RemoveAll(CanWait);
        return held;
    }

    /// <summary>Moves the next request's offsets past these batches, and forgets those that the follower no longer
    /// wants.</summary>
    public void SkipIn(Dictionary<PartitionId, PartitionFetch> next)
    {
        answers.RemoveAll(one => next.GetValueOrDefault(one.Request.Partition.Id) != one.Request);
        foreach (var one in answers) next[one.Request.Partition.Id] = one.Request with { From = EndOf(one) };
    }

    /// <summary>After the append, replaces each request that was sent ahead by the one that the replica has made since.
    /// If that asks for something else, the response won't be used.</summary>
    public void Confirm(Dictionary<PartitionId, PartitionFetch> sent, Dictionary<PartitionId, PartitionFetch> made)
    {
        foreach (var id in answers.Select(one => one.Request.Partition.Id))
        {
            if (sent.Remove(id, out var ahead) && made.TryGetValue(id, out var real)
                && real == ahead with { LogStart = real.LogStart, HighWatermark = real.HighWatermark })
                sent[id] = real;
        }
    }

    public void Dispose() => response.Dispose();

    private static bool CanWait(FetchedBatches one) =>
        one.Request.MayRunAhead && Replica.MayFetchBeforeAppend(one.Answer);

    private static long EndOf(FetchedBatches one) => one.Answer.Batches[^1].LastOffset + 1;
}
