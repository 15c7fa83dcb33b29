using Reference.Checking.Observed;
using Reference.Replication.Groups;

namespace Reference.Chaos;

/// <summary>Checks that a partition has at most one owner in each generation of the consumer group. This class is
/// thread-safe.</summary>
public sealed class OwnerChecker(Findings findings)
{
    private readonly Shared<SeenGroup> _seen = new(SeenGroup.None, findings);

    /// <summary>Records the partitions assigned to a group member. Reports a violation if two members got the same
    /// partition in one generation.</summary>
    public void Assign(string member, int generation, IEnumerable<TopicPartition> partitions)
    {
        foreach (var partition in partitions)
            _seen.Judge((seen, out v) => seen.Assign(member, generation, $"{partition}", out v));
    }
}
