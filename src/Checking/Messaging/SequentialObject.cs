namespace Reference.Checking.Messaging;

/// <summary>What a replicated service must look like to its clients: one object, such as a register or a queue, that
/// takes one operation at a time. Operations and their results are of the protocol's type of message.</summary>
public sealed class SequentialObject<TMessage> where TMessage : notnull
{
    private SequentialObject(object first, Func<object, TMessage, (object, TMessage)> apply) =>
        (First, Apply) = (first, apply);

    internal object First { get; }

    internal Func<object, TMessage, (object Value, TMessage Result)> Apply { get; }

    /// <param name="first">The object's immutable value before any operation.</param>
    /// <param name="apply">Takes a value and an operation, and returns the next value and the result.</param>
    public static SequentialObject<TMessage> Of<TValue>(TValue first,
        Func<TValue, TMessage, (TValue Value, TMessage Result)> apply) where TValue : notnull =>
        new(first, (value, operation) => apply((TValue)value, operation));
}
