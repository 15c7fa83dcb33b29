using System.Text.Json;
using Reference.Hosting;
using Reference.Replication;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Remembers the partitions that this broker was told to lead and doesn't, for the page <c>/health</c>. The
/// event loop writes, and any thread may read.</summary>
[Rule("CTRL-DISK-3")]
internal sealed class RefusedLeads(ICluster cluster)
{
    private volatile ImmutableSortedDictionary<PartitionId, ErrorCode> _refused =
        ImmutableSortedDictionary<PartitionId, ErrorCode>.Empty;

    /// <summary>Describes one of them that clients are still sent here for, or is null.</summary>
    public string? Trouble => _refused.Where(one => cluster.LeaderOf(one.Key)?.Leader == cluster.Self)
        .Select(one => $"this broker is the leader of {Properties.Shown($"{one.Key}")}, but has refused that with "
            + $"{JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{one.Value}")}. Its log says why")
        .FirstOrDefault();

    /// <summary>Notes the answer to the latest command for a partition.</summary>
    public void Note(PartitionId id, ErrorCode answer) =>
        _refused = answer == ErrorCode.None ? _refused.Remove(id) : _refused.SetItem(id, answer);
}
