using Reference.Hosting;
using Reference.Testing;

namespace Reference.Conformance;

/// <summary>A server, and how long it may take to answer.</summary>
internal sealed record Endpoint(INetwork Network, string Host, int Port, TimeSpan Timeout)
{
    public override string ToString() => Addresses.Join(Host, Port);
}

/// <summary>What the compared server offers. Conversations use nothing else, and our server copies its settings.
/// </summary>
/// <param name="Offers">Its requests and features, in the protocol's own notation.</param>
/// <param name="Settings">Its settings that change answers.</param>
/// <param name="Notes">Tells the user what can't be compared.</param>
internal sealed record Survey(
    Dictionary<string, string> Offers, Dictionary<string, string> Settings, List<string> Notes);

/// <summary>Recognizes a difference that spec/departures.md explains.</summary>
/// <param name="Rule">A rule that the row names.</param>
/// <param name="Topic">The row's first cell.</param>
/// <param name="Explains">Must be narrow, or it hides other differences.</param>
/// <param name="ChangesState">Whether the rest of the conversation can't be compared.</param>
internal sealed record Departure(string Rule, string Topic, Func<Difference, bool> Explains, bool ChangesState = false);

/// <summary>What a comparison needs to know about Kafka or ZooKeeper.</summary>
internal abstract class Protocol
{
    public abstract string Name { get; }

    /// <summary>What conversations are about. Their numbers take these in turn.</summary>
    public abstract string[] Themes { get; }

    public abstract ImmutableArray<Departure> Departures { get; }

    /// <summary>Makes one harmless request.</summary>
    /// <exception cref="IOException">The server is down, or speaks another protocol.</exception>
    /// <exception cref="TimeoutException">It doesn't answer.</exception>
    public abstract Task PingAsync(Endpoint server);

    /// <inheritdoc cref="PingAsync" path="/exception"/>
    public abstract Task<Survey> SurveyAsync(Run run);

    /// <summary>Starts our server, and returns it with its address.</summary>
    public abstract Task<(TestCluster Cluster, string Address)> StartOursAsync(Survey survey);

    public abstract Conversation Begin(Run run, Survey survey);

    /// <summary>Returns the rules that may decide our answer, the most general first. A name without a number stands
    /// for all its rules.</summary>
    public abstract string[] RulesOf(Difference difference);
}
