using Microsoft.Extensions.Logging;
using Reference.Broker.Cluster;
using Reference.Clients.ZooKeeper;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;

namespace Reference.Broker.Groups;

/// <summary>Tells the coordinators which topics are deleted, and which topic bears a name.</summary>
/// <remarks>A topic that this broker's metadata lacks may just be new. So only two things prove a deletion: the
/// controller announces it, or the ensemble confirms it after a sync. This object belongs to the event loop of the
/// coordinators.</remarks>
internal sealed class TopicWatch(GroupHost host, BrokerCluster cluster)
{
    private const int ReadsAtOnce = 500;

    // A topic gets a new slot when it appears, so that a late lookup can't give it the id of a deleted topic.
    private readonly Dictionary<string, Slot> _slots = [];
    private Task _caughtUp = Task.CompletedTask;

    /// <summary>Completes when the coordinators know the deletions that this broker may have missed while it had no
    /// controller. Any thread can read this property.</summary>
    public Task CaughtUp => Volatile.Read(ref _caughtUp);

    /// <summary>Returns null if the ensemble hasn't responded yet. A commit never waits for the ensemble.</summary>
    public TopicId? IdOf(string topic) => _slots.GetValueOrDefault(topic)?.Id;

    /// <summary>Called outside the event loop, before the broker confirms the metadata to the controller. A request for
    /// a re-created topic therefore finds the deletion ahead of it in the loop's queue.</summary>
    public void OnViewChanged(ClusterView before, ClusterView after, bool replacesAll)
    {
        if (replacesAll)
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Write(ref _caughtUp, done.Task);
            if (!host.Post(() => CatchUp(after, done))) done.SetResult();
            return;
        }
        string[] deleted = [.. before.Topics.Keys.Where(topic => !after.Topics.ContainsKey(topic))];
        string[] created = [.. after.Topics.Keys.Where(topic => !before.Topics.ContainsKey(topic))];
        if (deleted.Length + created.Length == 0) return;
        host.Post(() =>
        {
            foreach (var topic in deleted) _slots.Remove(topic);
            foreach (var topic in created) _slots[topic] = new();
            if (deleted.Length > 0)
                foreach (var partition in host.Coordinators) partition.Take(new TopicsDeleted(SetOf(deleted)));
            LookUp(created, _ => { });
        });
    }

    /// <summary>Asks the ensemble about topics. Then calls <paramref name="done"/> on the event loop, with a function
    /// that gives the result to a coordinator.</summary>
    public void LookUp(IEnumerable<string> topics, Action<Action<GroupPartition>> done)
    {
        var slots = topics.Distinct().Where(MetadataAnswer.IsTopicName)
            .ToDictionary(topic => topic, topic => _slots.GetValueOrDefault(topic));
        if (slots.Count == 0) done(_ => { });
        else host.RunInBackground(ReadAsync([.. slots.Keys]), found =>
        {
            foreach (var (topic, fact) in found)
                if (fact.Exists && slots[topic] is { } slot) slot.Id = fact.Id;
            done(partition => Report(partition, found));
        });
    }

    public static IEnumerable<string> TopicsOf(GroupPartition partition) =>
        partition.State.AllOffsets().Select(o => o.Partition.Topic).Distinct();

    private void CatchUp(ClusterView view, TaskCompletionSource done)
    {
        _slots.Clear();
        foreach (var topic in view.Topics.Keys) _slots[topic] = new();
        string[] committed = [.. host.Coordinators.SelectMany(TopicsOf).Distinct()];
        LookUp(committed, report =>
        {
            foreach (var partition in host.Coordinators) report(partition);
            done.SetResult();
        });
        LookUp(view.Topics.Keys.Except(committed), _ => { });
    }

    private void Report(GroupPartition partition, Dictionary<string, Fact> found)
    {
        var held = TopicsOf(partition).Where(found.ContainsKey).ToList();
        if (held.Count == 0) return;
        partition.Take(new TopicsFound(
            held.ToImmutableSortedDictionary(topic => topic, topic => found[topic].Id, StringComparer.Ordinal)));
        // If the metadata has such a topic, then either its deletion will still be announced, or it is a new topic.
        var deleted = SetOf(held.Where(topic => found[topic].IsDeleted && !cluster.View.Topics.ContainsKey(topic)));
        if (!deleted.IsEmpty) partition.Take(new TopicsDeleted(deleted));
    }

    private async Task<Dictionary<string, Fact>> ReadAsync(string[] topics)
    {
        try
        {
            return await cluster.Retry(client => ReadAsync(client, topics)).ConfigureAwait(false);
        }
        catch (ZooKeeperException e)
        {
            host.Log.LogWarning("the ensemble refuses to say which topics exist ({Reason}). Groups may keep their "
                + "offsets for topics that were deleted while they had no coordinator", e.Message);
            return [];
        }
    }

    /// <summary>Reads the requests for deletion first, because a request disappears together with its topic.</summary>
    private async Task<Dictionary<string, Fact>> ReadAsync(ZooKeeperClient client, string[] topics)
    {
        await client.SyncAsync().ConfigureAwait(false);
        var requested = host.Settings.DeleteTopicEnable
            ? (await client.GetChildrenAsync(MetadataKey.Deletions.Path).ConfigureAwait(false)).ToHashSet()
            : [];
        Dictionary<string, Fact> found = [];
        if (await client.ExistsAsync(MetadataKey.Topics.Path).ConfigureAwait(false) is not { } folder) return found;
        foreach (var some in topics.Chunk(ReadsAtOnce))
        {
            var stats = await Task.WhenAll([.. some.Select(t => client.ExistsAsync(MetadataKey.Topic(t).Path))])
                .ConfigureAwait(false);
            foreach (var (topic, stat) in some.Zip(stats))
                found[topic] = new(new(folder.CtimeMs, stat?.Czxid ?? folder.Pzxid + 1), Exists: stat is not null,
                    IsDeleted: stat is null || requested.Contains(topic));
        }
        return found;
    }

    private static ImmutableSortedSet<string> SetOf(IEnumerable<string> topics) =>
        topics.ToImmutableSortedSet(StringComparer.Ordinal);

    private sealed class Slot
    {
        public TopicId? Id { get; set; }
    }

    /// <summary>What the ensemble says about a name. If no topic bears it, the id is the lowest that a future topic
    /// can get.</summary>
    private readonly record struct Fact(TopicId Id, bool Exists, bool IsDeleted);
}
