namespace Reference.Checking.Messaging;

/// <summary>Finds a kind of effect that steps make, but that no step returns or even looks at, such as the effects in a
/// forgotten list.</summary>
/// <remarks>It can't judge a single effect, because a step may make one before it knows whether to return it.</remarks>
internal sealed class MadeEffects
{
    [ThreadStatic]
    private static MadeEffects? _current;

    private readonly Dictionary<(EffectKind, object), object> _made = [];
    private readonly HashSet<(EffectKind, object)> _read = [];

    /// <summary>That of the step which this thread is taking.</summary>
    public static MadeEffects? Current => _current;

    /// <summary>Names such an effect, or is null.</summary>
    public string? Dropped => _made.Where(made => !_read.Contains(made.Key)).Select(made => made.Key.Item1 switch
    {
        EffectKind.Message => $"the message {made.Value}",
        EffectKind.Timer => $"the timer {made.Value}",
        var kind => $"{kind}({made.Value})",
    }).FirstOrDefault();

    public T During<T>(Func<T> step)
    {
        (var outer, _current) = (_current, this);
        try
        {
            return step();
        }
        finally
        {
            _current = outer;
        }
    }

    public void NoteMade(EffectKind kind, object message) => _made.TryAdd((kind, SortOf(message)), message);

    public void NoteRead(EffectKind kind, object message) => _read.Add((kind, SortOf(message)));

    /// <summary>What a message is, without its arguments.</summary>
    private static object SortOf(object? message) => message switch
    {
        string text => string.Concat(text.TakeWhile(char.IsLetter)),
        Enum => message,
        _ => message?.GetType() ?? typeof(void),
    };
}
