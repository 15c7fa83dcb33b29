namespace Reference.Checking.Messaging;

/// <summary>Recognizes our types in a user's code, whatever its states and messages are.</summary>
internal static class ProtocolTypes
{
    public static bool IsProtocol(this Type type) =>
        IsMadeFrom(type, typeof(Protocol<,>)) || (type.BaseType is { } parent && IsProtocol(parent));

    public static bool IsEffect(this Type type) => IsMadeFrom(type, typeof(Protocol<,>.Send));

    public static bool IsStep(this Type type) => IsMadeFrom(type, typeof(Step<,>)) && HasEffects(type);

    /// <summary>Whether a value of this type is an effect or holds some, as a step, a list or a query does.</summary>
    public static bool HasEffects(this Type type) => IsEffect(type)
        || (type.GenericTypeArguments.Any(HasEffects) && !type.IsSubclassOf(typeof(Delegate)))
        || (type.GetElementType() is { } item && HasEffects(item));

    private static bool IsMadeFrom(Type type, Type definition) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == definition;
}
