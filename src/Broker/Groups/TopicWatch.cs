using Reference.Broker.Cluster;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;

namespace Reference.Broker.Groups;

/// <summary>Runs the <see cref="TopicTracker"/>: gives it the metadata and the ensemble's responses, and passes its
/// announcements to the coordinators.</summary>
/// <remarks>This object belongs to the event loop of the coordinators.</remarks>
internal sealed class TopicWatch(GroupHost host, BrokerCluster cluster)
{
    private readonly TopicTracker _tracker = new();
    private TrackedTopics _state = TrackedTopics.None;
    private long _lookups;
    private Task _caughtUp = Task.CompletedTask;

    /// <summary>Completes when the ids of new topics are known, and so are the deletions that this broker has missed. A
    /// consumer fetches its offsets before it commits, so its commits get ids. Any thread can read this
    /// property.</summary>
    public Task CaughtUp => Volatile.Read(ref _caughtUp);

    /// <inheritdoc cref="TrackedTopics.IdOf"/>
    public TopicId? IdOf(string topic) => _state.IdOf(topic);

    /// <summary>Called outside the event loop, before the broker confirms the metadata to the controller. A request for
    /// a re-created topic therefore finds the deletion ahead of it in the loop's queue.</summary>
    public void OnViewChanged(ClusterView before, ClusterView after, bool mayHaveMissedDeletion)
    {
        if (!mayHaveMissedDeletion && before.TopicNames == after.TopicNames) return;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _caughtUp, Task.WhenAll([_caughtUp, done.Task]));
        if (!host.Loop.Post(Apply)) done.SetResult();

        void Apply()
        {
            var held = SetOf(mayHaveMissedDeletion ? host.Coordinators.SelectMany(TopicsOf) : []);
            foreach (var effect in Take(new TopicsListed(++_lookups, after.TopicNames, mayHaveMissedDeletion, held)))
                if (effect is LookUpTopics asked) LookUp(asked, report =>
                {
                    Array.ForEach(host.Coordinators, report);
                    done.SetResult();
                });
                else if (effect is AnnounceDeleted deleted)
                    Array.ForEach(host.Coordinators, partition => partition.Take(new TopicsDeleted(deleted.Topics)));
        }
    }

    /// <summary>Asks the ensemble about topics. Then calls <paramref name="done"/> on the event loop, with a function
    /// that gives the result to a coordinator.</summary>
    public void LookUp(IEnumerable<string> topics, Action<Action<GroupPartition>> done) =>
        LookUp(new LookUpTopics(++_lookups, SetOf(topics)), done);

    public static IEnumerable<string> TopicsOf(GroupPartition partition) =>
        partition.State.AllOffsets().Select(o => o.Partition.Topic).Distinct();

    private ImmutableArray<TopicTrackerEffect> Take(TopicTrackerInput input)
    {
        var step = _tracker.Take(_state, input);
        _state = step.State;
        return step.Effects;
    }

    private void LookUp(LookUpTopics asked, Action<Action<GroupPartition>> done)
    {
        string[] topics = [.. asked.Topics.Where(MetadataAnswer.IsTopicName)];
        if (topics.Length == 0) done(_ => { });
        else host.Loop.RunInBackground(ReadAsync(topics), found =>
        {
            var listed = cluster.View.Topics;
            var effects = Take(new TopicsLookedUp(asked.Lookup, found.ToImmutableSortedDictionary(
                f => f.Key, f => f.Value with { IsListed = listed.ContainsKey(f.Key) }, StringComparer.Ordinal)));
            done(partition => Report(partition, effects));
        });
    }

    /// <summary>Tells a coordinator only about the topics for which it has offsets.</summary>
    private static void Report(GroupPartition partition, ImmutableArray<TopicTrackerEffect> effects)
    {
        var held = SetOf(TopicsOf(partition));
        foreach (var effect in effects)
            if (effect is AnnounceFound { Topics: var ids } && held.Overlaps(ids.Keys))
                partition.Take(new TopicsFound(ids.RemoveRange(ids.Keys.Except(held))));
            else if (effect is AnnounceDeleted { Topics: var deleted } && held.Overlaps(deleted))
                partition.Take(new TopicsDeleted(held.Intersect(deleted)));
    }

    private async Task<Dictionary<string, TopicFact>> ReadAsync(string[] topics)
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
    private async Task<Dictionary<string, TopicFact>> ReadAsync(ZooKeeperClient client, string[] topics)
    {
        var requested = host.Settings.DeleteTopicEnable
            ? (await client.GetChildrenAsync(MetadataKey.Deletions.Path).ConfigureAwait(false)).ToHashSet()
            : [];
        Dictionary<string, TopicFact> found = [];
        if (await client.ExistsAsync(MetadataKey.Topics.Path).ConfigureAwait(false) is not { } folder) return found;
        var stats = await topics.InChunksAsync(t => client.ExistsAsync(MetadataKey.Topic(t).Path))
            .ConfigureAwait(false);
        foreach (var (topic, stat) in topics.Zip(stats))
            found[topic] = new(new(folder.CtimeMs, stat?.Czxid ?? folder.Pzxid + 1), Exists: stat is not null,
                IsBeingDeleted: requested.Contains(topic), IsListed: false);
        return found;
    }

    private static ImmutableSortedSet<string> SetOf(IEnumerable<string> topics) =>
        topics.ToImmutableSortedSet(StringComparer.Ordinal);
}
