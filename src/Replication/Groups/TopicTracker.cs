using Step = Reference.Kernel.Step<
    Reference.Replication.Groups.TrackedTopics, Reference.Replication.Groups.TopicTrackerEffect>;

namespace Reference.Replication.Groups;

/// <summary>A topic in a broker's metadata.</summary>
/// <param name="Since">The number of the lookup that began when the topic appeared.</param>
/// <param name="Id">The topic's id, or null until the ensemble has responded.</param>
internal readonly partial record struct TrackedTopic(long Since, TopicId? Id) : IFingerprinted;

/// <summary>The state of a <see cref="TopicTracker"/>.</summary>
internal sealed partial record TrackedTopics(ImmutableSortedDictionary<string, TrackedTopic> Topics) : IFingerprinted
{
    public static readonly TrackedTopics None = new(Group.ByName<TrackedTopic>());

    /// <summary>Returns the id to store with an offset. A commit doesn't wait for it, so it may be null.</summary>
    public TopicId? IdOf(string topic) => Topics.GetValueOrDefault(topic).Id;
}

/// <summary>An event for a <see cref="TopicTracker"/>. <paramref name="Lookup"/> numbers a question to the ensemble,
/// and a later question has a higher number.</summary>
internal abstract partial record TopicTrackerInput(long Lookup) : IFingerprinted;

/// <summary>The controller has sent metadata that lists <paramref name="Listed"/>. If it
/// <paramref name="ReplacesAll"/>, the broker may have missed changes. <paramref name="Held"/> then names the topics
/// for which its coordinators have offsets.</summary>
internal sealed partial record TopicsListed(long Lookup, ImmutableSortedSet<string> Listed, bool ReplacesAll,
    ImmutableSortedSet<string> Held) : TopicTrackerInput(Lookup);

/// <summary>The ensemble has responded to <see cref="LookUpTopics"/>, after a sync.</summary>
internal sealed partial record TopicsLookedUp(long Lookup, ImmutableSortedDictionary<string, TopicFact> Facts)
    : TopicTrackerInput(Lookup);

/// <summary>What the ensemble says about a name.</summary>
/// <param name="Id">The topic's id. If no topic bears the name, the lowest id that a future one can get.</param>
/// <param name="Exists">Whether a topic bears the name.</param>
/// <param name="IsBeingDeleted">Whether a client has asked for its deletion.</param>
/// <param name="IsListed">Whether the broker's newest metadata has the name, now that the response is here.</param>
internal readonly partial record struct TopicFact(TopicId Id, bool Exists, bool IsBeingDeleted, bool IsListed)
    : IFingerprinted;

internal abstract partial record TopicTrackerEffect : IFingerprinted;

/// <summary>Ask the ensemble about topics, and report <see cref="TopicsLookedUp"/>. OffsetFetch waits
/// meanwhile.</summary>
internal sealed partial record LookUpTopics(long Lookup, ImmutableSortedSet<string> Topics) : TopicTrackerEffect;

/// <summary>Give the coordinators the input <see cref="TopicsDeleted"/>.</summary>
internal sealed partial record AnnounceDeleted(ImmutableSortedSet<string> Topics) : TopicTrackerEffect;

/// <summary>Give the coordinators the input <see cref="TopicsFound"/>.</summary>
internal sealed partial record AnnounceFound(ImmutableSortedDictionary<string, TopicId> Topics) : TopicTrackerEffect;

/// <summary>The state machine that tells a broker's group coordinators which topics are deleted, and which topic bears
/// a name.</summary>
/// <remarks>A topic that the broker's metadata lacks may just be new. So only two things prove a deletion: the
/// controller announces it, or the ensemble confirms it after a sync.</remarks>
internal class TopicTracker
{
    public Step Take(TrackedTopics s, TopicTrackerInput input) => input switch
    {
        TopicsListed i => i.ReplacesAll ? OnAllListed(i) : OnChangesListed(s, i),
        TopicsLookedUp i => OnLookedUp(s, i),
        _ => throw new ArgumentException($"A topic tracker can't handle the input {input}.", nameof(input)),
    };

    /// <summary>A topic that leaves the metadata is deleted, and one that enters it needs an id.</summary>
    [Rule("GROUP-TOPIC-1")]
    protected virtual Step OnChangesListed(TrackedTopics s, TopicsListed i)
    {
        var deleted = SetOf(s.Topics.Keys.Where(topic => !i.Listed.Contains(topic)));
        var appeared = SetOf(i.Listed.Where(topic => !s.Topics.ContainsKey(topic)));
        return new Step(With(new(s.Topics.RemoveRange(deleted)), appeared, i.Lookup), Announcing(deleted))
            .Then(new LookUpTopics(i.Lookup, appeared));
    }

    /// <summary>Complete metadata doesn't say what was deleted, or created again, while the broker had no controller.
    /// So every id is in doubt, and so is every topic that has offsets.</summary>
    [Rule("GROUP-TOPIC-2")]
    protected virtual Step OnAllListed(TopicsListed i) =>
        new(With(TrackedTopics.None, i.Listed, i.Lookup), [new LookUpTopics(i.Lookup, i.Listed.Union(i.Held))]);

    [Rule("GROUP-TOPIC-2")]
    protected virtual Step OnLookedUp(TrackedTopics s, TopicsLookedUp i)
    {
        var topics = s.Topics;
        foreach (var (name, fact) in i.Facts)
            if (fact.Exists && topics.TryGetValue(name, out var topic) && IsAbout(i.Lookup, topic))
                topics = topics.SetItem(name, topic with { Id = fact.Id });
        var found = i.Facts.ToImmutableSortedDictionary(f => f.Key, f => f.Value.Id, StringComparer.Ordinal);
        var deleted = SetOf(i.Facts.Where(f => ProvesDeletion(f.Value)).Select(f => f.Key));
        return new(new(topics), [new AnnounceFound(found), .. Announcing(deleted)]);
    }

    /// <summary>A lookup that began before a topic appeared may have seen its predecessor.</summary>
    [Rule("GROUP-TOPIC-2")]
    protected virtual bool IsAbout(long lookup, TrackedTopic topic) => lookup >= topic.Since;

    /// <summary>If the metadata lists the name, either the deletion will still be announced, or the topic is a new
    /// one.</summary>
    [Rule("GROUP-TOPIC-2")]
    protected virtual bool ProvesDeletion(TopicFact fact) => (!fact.Exists || fact.IsBeingDeleted) && !fact.IsListed;

    private static TrackedTopics With(TrackedTopics s, IEnumerable<string> appeared, long lookup) =>
        new(s.Topics.SetItems(appeared.Select(topic => KeyValuePair.Create(topic, new TrackedTopic(lookup, null)))));

    private static ImmutableArray<TopicTrackerEffect> Announcing(ImmutableSortedSet<string> deleted) =>
        deleted.IsEmpty ? [] : [new AnnounceDeleted(deleted)];

    private static ImmutableSortedSet<string> SetOf(IEnumerable<string> topics) =>
        topics.ToImmutableSortedSet(StringComparer.Ordinal);
}
