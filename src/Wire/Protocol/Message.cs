namespace Reference.Wire.Protocol;

/// <summary>A request or a response of Kafka's protocol.</summary>
public abstract class Message : IDisposable
{
    private IDisposable? _lease;

    /// <summary>Takes ownership of the memory that contains the message's records. The memory is released when the
    /// message is disposed.</summary>
    public void Hold(IDisposable memory) => _lease = _lease is null ? memory : new Both(_lease, memory);

    /// <summary>Releases the memory that the message's records refer to. The records must not be read
    /// afterwards.</summary>
    public void Dispose()
    {
        var lease = _lease;
        _lease = null;
        lease?.Dispose();
    }

    private sealed class Both(IDisposable one, IDisposable other) : IDisposable
    {
        public void Dispose()
        {
            one.Dispose();
            other.Dispose();
        }
    }
}

/// <summary>A Kafka request or response. Each class that implements this interface provides a list of its
/// fields.</summary>
public interface IMessage<T> where T : Message, IMessage<T>, new()
{
    /// <summary>The fields of the message, in the order in which they are sent.</summary>
    static abstract Layout<T> Layout { get; }
}
