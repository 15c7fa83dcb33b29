namespace Reference.Checking.Messaging;

/// <summary>Collects the effects that a step makes, whether it returns them or not.</summary>
internal static class MadeEffects
{
    [ThreadStatic]
    private static List<object>? _made;

    public static (T Result, List<object> Made) During<T>(Func<T> step)
    {
        (var outer, _made) = (_made, []);
        try
        {
            return (step(), _made);
        }
        finally
        {
            _made = outer;
        }
    }

    public static void Note(object effect) => _made?.Add(effect);
}
