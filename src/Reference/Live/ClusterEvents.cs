using Reference.Checking;
using Reference.Worlds.Live;

namespace Reference.Live;

/// <summary>Compares two snapshots of a cluster, and describes each change in a sentence.</summary>
internal sealed class ClusterEvents(ClusterMoment before, ClusterMoment now)
{
    public IEnumerable<ClusterEvent> All =>
    [
        .. now.Processes.Where((process, i) => process.Status != before.Processes[i].Status)
            .Select(process => Event($"{process.Name} {process.Status}", !process.Responds)),
        .. OfLeaders(),
        .. OfPartitions(),
        .. now.Groups.Select(Describe).Except(before.Groups.Select(Describe)).Select(text => Event(text)),
    ];

    private static string Describe(GroupView group) => $"group {group.Name} has {Words.Count(group.Members, "member")}";

    private ClusterEvent Event(string text, bool isFailure = false) =>
        new(now.AtMs, $"{Words.Capital(text)}.", isFailure);

    private IEnumerable<ClusterEvent> OfLeaders()
    {
        var (old, leader) = (before.Ensemble.Leader, now.Ensemble.Leader);
        if (leader?.Epoch != old?.Epoch)
            yield return Event(leader is null
                ? "the ensemble has no leader"
                : $"server {leader.Id} leads the ensemble in epoch {leader.Epoch}");
        if (now.Controller is { } controller && controller != before.Controller)
            yield return Event($"broker {controller.Broker} is the controller");
    }

    /// <summary>Returns notices that tell the user about new leaders and ISRs. If several partitions have the same
    /// change, one notice covers them all.</summary>
    private IEnumerable<ClusterEvent> OfPartitions()
    {
        var old = before.Partitions.ToDictionary(partition => partition.Name);
        return from partition in now.Partitions
               from change in Changes(old.GetValueOrDefault(partition.Name), partition)
               group partition.Name by change into same
               select Event($"{same.Key} {same.First()}" + (same.Count() > 1 ? $" and {same.Count() - 1} more" : ""));
    }

    private static IEnumerable<string> Changes(ReplicatedLog? old, ReplicatedLog current)
    {
        if (current.Leader?.Id != old?.Leader?.Id)
            yield return current.Leader is { } leader ? $"broker {leader.Id} leads" : "no broker leads";
        if (old is null) yield break;
        foreach (var id in old.Term!.Isr.Except(current.Term!.Isr)) yield return $"broker {id} leaves the ISR of";
        foreach (var id in current.Term.Isr.Except(old.Term.Isr)) yield return $"broker {id} joins the ISR of";
    }
}
