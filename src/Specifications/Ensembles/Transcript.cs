namespace Reference.Specifications.Ensembles;

/// <summary>Remembers the latest event of each type. For example, the transcript of one connection holds the latest ACK
/// message on that connection.</summary>
internal sealed class Transcript(ImmutableArray<object> events)
{
    public static Transcript Empty { get; } = new([]);

    public Transcript Add(object latest) => new(events.RemoveAll(old => old.GetType() == latest.GetType()).Add(latest));

    public T? Latest<T>() where T : class => (T?)events.FirstOrDefault(item => item is T);

    public bool Has<T>() where T : class => Latest<T>() is not null;

    /// <summary>Returns whether the transcript contains an event of type <c>TFirst</c>, but none of type
    /// <c>TSecond</c>.</summary>
    public bool IsBetween<TFirst, TSecond>() where TFirst : class where TSecond : class =>
        Has<TFirst>() && !Has<TSecond>();
}
