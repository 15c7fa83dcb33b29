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

    /// <summary>Completes when the ids of new topics are known, and so are the deletions that this broker has missed. A
    /// consumer fetches its offsets before it commits, so its commits get ids. Any thread can read this
    /// property.</summary>
    public Task CaughtUp => Volatile.Read(ref _caughtUp);

    /// <summary>Returns null if the ensemble hasn't responded yet. A commit never waits for the ensemble.</summary>
    public TopicId? IdOf(string topic) => _slots.GetValueOrDefault(topic)?.Id;

    /// <summary>Called outside the event loop, before the broker confirms the metadata to the controller. A request for
    /// a re-created topic therefore finds the deletion ahead of it in the loop's queue.</summary>
    public void OnViewChanged(ClusterView before, ClusterView after, bool replacesAll)
    {
        var known = replacesAll ? ClusterView.Unknown.Topics : before.Topics;
        string[] deleted = [.. known.Keys.Where(topic => !after.Topics.ContainsKey(topic))];
        string[] appeared = [.. after.Topics.Keys.Where(topic => !known.ContainsKey(topic))];
        if (!replacesAll && deleted.Length + appeared.Length == 0) return;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _caughtUp, Task.WhenAll([_caughtUp, done.Task]));
        if (!host.Post(Apply)) done.SetResult();

        void Apply()
        {
            if (replacesAll) _slots.Clear();
            foreach (var topic in deleted) _slots.Remove(topic);
            foreach (var topic in appeared) _slots[topic] = new();
            if (deleted.Length > 0)
                foreach (var partition in host.Coordinators) partition.Take(new TopicsDeleted(SetOf(deleted)));
            // Complete metadata doesn't say what was deleted while this broker had no controller.
            LookUp(replacesAll ? [.. appeared, .. host.Coordinators.SelectMany(TopicsOf)] : appeared, report =>
            {
                if (replacesAll) Array.ForEach(host.Coordinators, report);
                done.SetResult();
            });
        }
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
            return await cluster.ReadLatest(client => ReadAsync(client, topics)).ConfigureAwait(false);
        }
        catch (ZooKeeperException e)
        {
            // The groups matter more than this check, so they are served without it.
            cluster.Troubles.Report("look for groups' offsets of deleted topics", e);
            return [];
        }
    }

    /// <summary>Reads the requests for deletion first, because a request disappears together with its topic.</summary>
    private async Task<Dictionary<string, Fact>> ReadAsync(ZooKeeperClient client, string[] topics)
    {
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
