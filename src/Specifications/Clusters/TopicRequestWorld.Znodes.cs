using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>This part of the simulation has two separate checks. First, the controller must refuse a topic that is too
/// large to store in one znode. Second, the keys that identify znodes (<see cref="MetadataKey"/>) must sort by the kind
/// of znode, then by topic name, then by partition number or broker id.</summary>
public sealed partial class TopicRequestWorld
{
    private const int MaxZnodeBytes = 1_000_000;

    private static readonly Requirement Sorting = new("CTRL-STORE",
        "znodes are sorted by their kind, then by their topic, and then by their number");

    /// <summary>Whether this run can still try to create a huge topic. The attempt is slow, so a run makes it at most
    /// once.</summary>
    private bool _canTryHugeTopic;

    /// <summary>Tests that a new topic is refused if its replica assignment is too large for a znode. The method builds
    /// an assignment whose size is within one byte of the limit.</summary>
    private void CreateHugeTopic()
    {
        _canTryHugeTopic = false;
        var bytes = (int)Dice.Near(MaxZnodeBytes);
        Note(() => $"create a topic whose list of replicas takes {bytes} bytes");
        var error = bytes > MaxZnodeBytes ? ErrorCode.InvalidPartitions : ErrorCode.None;
        Reach(TooLarge, !IsAdmitted("t", error, TopicRules.RefuseSize("t", AssignmentOfSize(bytes))));
    }

    private TopicAssignment AssignmentOfSize(int bytes)
    {
        var wide = Random.Several(100, () => new BrokerId(Dice.AnyOf(999_999_999, 1_000_000_000)));
        var wideBytes = string.Join(',', wide).Length;
        List<ImmutableArray<BrokerId>> rows = [];
        while (bytes > 2 * wideBytes)
        {
            bytes -= FrameBytes() + wideBytes;
            rows.Add(wide);
        }
        // The last partition fills the remaining bytes with "10,1,1,1" or "1,1,1,1".
        var rest = bytes - FrameBytes();
        rows.Add([new(rest % 2 == 0 ? 10 : 1), .. Enumerable.Repeat(new BrokerId(1), (rest - 1) / 2)]);
        return new([.. rows]);

        int FrameBytes() => $"\"{rows.Count}\":[],".Length;
    }

    private void CompareZnodes()
    {
        var keys = Random.Several(8, () => new MetadataKey(Dice.AnyOf(MetadataKind.Topic, MetadataKind.Partition),
            Dice.AnyIn(RandomTopics.Names), Dice.Below(3)));
        var sorted = keys.Distinct().OrderBy(k => k.Kind).ThenBy(k => k.Name, StringComparer.Ordinal);
        Report(Sorting.SameItems(sorted.ThenBy(k => k.Number), new SortedSet<MetadataKey>(keys)));
    }
}
