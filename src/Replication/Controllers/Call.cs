namespace Reference.Replication.Controllers;

/// <summary>A client's request that waits for the controller's response.</summary>
public abstract partial record Call : IFingerprinted;

/// <summary>Says whether a client's request creates something (topics or partitions) or deletes topics.</summary>
public enum TopicWish
{
    /// <summary>The client wants new topics or new partitions to exist.</summary>
    Present,

    /// <summary>The client's request deletes topics.</summary>
    Absent,
}

/// <summary>A client's request to create topics, add partitions or delete topics. The client still waits for the
/// response.</summary>
/// <param name="Wish">What the request does to its topics.</param>
/// <param name="Done">The results of the topics that are finished.</param>
/// <param name="Waiting">The topics that aren't finished, and how many partitions each of them will have.</param>
/// <param name="Order">All topics, in the order of the request. The response has the same order.</param>
public sealed partial record TopicsCall(
    TopicWish Wish,
    [NotInFingerprint("each key is its result's topic", Part = "Key")]
    ImmutableSortedDictionary<string, TopicResult> Done,
    ImmutableSortedDictionary<string, int> Waiting,
    ImmutableArray<string> Order) : Call
{
    /// <summary>Creates a request about the given topics. None of the topics has a result yet.</summary>
    public static TopicsCall Of(TopicWish wish, IEnumerable<string> topics) => new(
        wish, ImmutableSortedDictionary.Create<string, TopicResult>(StringComparer.Ordinal),
            ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal), [.. topics.Distinct()]);

    /// <summary>Marks one topic of a client's request as finished, and stores the topic's result.</summary>
    public TopicsCall End(TopicResult result) =>
        this with { Done = Done.SetItem(result.Topic, result), Waiting = Waiting.Remove(result.Topic) };

    /// <summary>Makes the response to this request wait until the controller has finished creating the given topic,
    /// adding partitions to it, or deleting it.</summary>
    public TopicsCall Await(string topic, int partitions) => this with { Waiting = Waiting.SetItem(topic, partitions) };
}

/// <summary>A broker's ControlledShutdown request, which still waits for the controller's response.</summary>
public sealed partial record ShutdownCall(BrokerId Broker) : Call;
