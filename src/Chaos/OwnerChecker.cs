using System.Collections.Concurrent;
using Reference.Replication.Groups;

namespace Reference.Chaos;

/// <summary>Checks that a partition has at most one owner in each generation of the consumer group. This class is
/// thread-safe.</summary>
public sealed class OwnerChecker(Findings findings)
{
    private readonly ConcurrentDictionary<(int Generation, TopicPartition Partition), string> _owners = [];

    /// <summary>Records the partitions assigned to a group member. Reports a violation if two members got the same
    /// partition in one generation.</summary>
    public void Assign(string member, int generation, IEnumerable<TopicPartition> partitions)
    {
        foreach (var partition in partitions)
            if (_owners.GetOrAdd((generation, partition), member) is var owner && owner != member)
                findings.Add(ProblemKind.OwnedTwice,
                    $"{owner} and {member} got {partition} in generation {generation}");
    }
}
