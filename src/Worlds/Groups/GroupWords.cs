using System.Globalization;
using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

namespace Reference.Worlds.Groups;

/// <summary>The words with which pictures and sentences name the parts of a simulated consumer group.</summary>
internal static class GroupWords
{
    /// <summary>Names the member with the given index. Indexes begin at 0.</summary>
    public static string MemberName(int m) => $"member {m + 1}";

    /// <summary>Names the member that got the given id. For example, "2.1" is the first id of member 2.</summary>
    public static string MemberName(string id) => $"member {id.Split('.')[0]}";

    /// <summary>Names the coordinator's entry for a member that has got an id, but hasn't joined yet.</summary>
    public static string PendingName(string id) => $"awaits {MemberName(id)}";

    public static string GenerationName(int generation) => $"generation {generation}";

    public static string PartitionNames(params IEnumerable<TopicPartition> partitions) =>
        partitions.Select(p => p.Partition).ToArray() switch
        {
            [] => "no partitions",
            [var only] => $"partition {only}",
            var several => $"partitions {Words.List(several)}",
        };

    public static string OffsetName(TopicPartition partition, long offset) => $"p{partition.Partition} offset {offset}";

    public static string Seconds(long ms) => string.Create(CultureInfo.InvariantCulture, $"{ms / 1000.0} s");

    /// <summary>Says how long ago something happened. The present time is 0.</summary>
    public static string Ago(long atMs) => atMs switch
    {
        0 => "just now",
        TimedGroupSetup.LongAgoMs => $"over {Seconds(-atMs - TimedGroupSetup.TickMs)} ago",
        _ => $"{Seconds(-atMs)} ago",
    };

    public static string LastPoll(ConsumerState member) => $"polled {Ago(member.PolledMs)}";

    public static string Contents(Append append) => Words.List(append.Records.Select(record => record switch
    {
        OffsetRecord { Value: { } value } offset => OffsetName(offset.Partition, value.Offset),
        GenerationRecord { Value: { } value } => GenerationName(value.Generation),
        _ => "a deletion",
    }));
}
