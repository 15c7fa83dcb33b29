using Reference.Checking.Observed;
using Reference.Replication.Groups;

namespace Reference.Chaos;

/// <summary>Checks that a partition has at most one owner in each generation or epoch of the consumer group, and that
/// a former owner commits nothing. This class is thread-safe.</summary>
/// <remarks>It doesn't compare who reads at one moment, since a removed member reads on until it hears of it.</remarks>
public sealed class OwnerChecker(Findings findings)
{
    private readonly Shared<SeenGroup> _seen = new(SeenGroup.None, findings);
    private readonly Shared<ImmutableDictionary<TopicPartition, (string Member, int Generation)>> _latest =
        new(ImmutableDictionary<TopicPartition, (string, int)>.Empty, findings);
    private volatile bool _hasOffsets;

    /// <summary>Like <see cref="Assign"/>, but only once the group has offsets. Until then it is deleted when it is
    /// empty, and its generations begin again.</summary>
    internal void AssignIfLasting(string member, int generation, IEnumerable<TopicPartition> partitions)
    {
        if (_hasOffsets) Assign(member, generation, partitions);
    }

    /// <summary>Records the partitions assigned to a group member. Reports a violation if two members got the same
    /// partition in one generation.</summary>
    public void Assign(string member, int generation, IEnumerable<TopicPartition> partitions)
    {
        foreach (var partition in partitions)
        {
            _seen.Judge((seen, out v) => seen.Assign(member, generation, $"{partition}", out v));
            _latest.Change(latest => latest.GetValueOrDefault(partition).Generation < generation
                ? latest.SetItem(partition, (member, generation))
                : latest);
        }
    }

    /// <summary>Call this before a member sends a commit, and the result with each partition that is acknowledged. That
    /// is a violation if another member had already got the partition in a later generation.</summary>
    internal Action<TopicPartition> BeginCommit(string member, int generation)
    {
        var before = _latest.Value;
        return partition =>
        {
            _hasOffsets = true;
            if (before.TryGetValue(partition, out var owner) && owner.Member != member && owner.Generation > generation)
                findings.Add(Property.StaleActorsAreRefused.Broken(Harm.NotFenced, $"{member} committed {partition} in "
                    + $"generation {generation}, after {owner.Member} had got it in generation {owner.Generation}"));
        };
    }
}
