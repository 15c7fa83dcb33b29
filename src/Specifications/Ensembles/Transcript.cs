namespace Reference.Specifications.Ensembles;

/// <summary>A collection that keeps only the latest object of each type. The tests use it to remember the latest
/// messages on a connection, such as the latest ACK, and a server's latest disk writes.</summary>
internal sealed class Transcript(ImmutableArray<object> events)
{
    public static Transcript Empty { get; } = new([]);

    public Transcript Add(object latest) => new(events.RemoveAll(old => old.GetType() == latest.GetType()).Add(latest));

    public T? Latest<T>() where T : class => (T?)events.FirstOrDefault(item => item is T);

    public bool Has<T>() where T : class => Latest<T>() is not null;

    /// <summary>Returns whether an event of type <c>TFirst</c> has already happened, but an event of type
    /// <c>TSecond</c> hasn't happened yet. For example, NEWEPOCH has been sent, but ACKEPOCH hasn't arrived.</summary>
    public bool IsBetween<TFirst, TSecond>() where TFirst : class where TSecond : class =>
        Has<TFirst>() && !Has<TSecond>();
}
