using Reference.Replication.Groups;

namespace Reference.Systematic.Replication.Groups;

public class TopicTrackerTests
{
    [Theory, Trait("Rule", "GROUP-TOPIC-2")]
    [InlineData(false, false, false, true), InlineData(true, true, false, true), InlineData(true, false, false, false)]
    [InlineData(false, false, true, false), InlineData(true, true, true, false)]
    public void A_topic_counts_as_deleted_only_if_ZooKeeper_says_so_and_the_metadata_lacks_it(
        bool exists, bool isBeingDeleted, bool isListed, bool isAnnounced)
    {
        var facts = ImmutableSortedDictionary.Create<string, TopicFact>(StringComparer.Ordinal)
            .Add("t", new(new(0, 5), exists, isBeingDeleted, isListed));

        var step = new TopicTracker().Take(TrackedTopics.None, new TopicsLookedUp(1, facts));

        Assert.Equal(isAnnounced ? ["t"] : [], step.Effects.OfType<AnnounceDeleted>().SelectMany(e => e.Topics));
    }
}
