namespace Reference.Wire.Protocol;

/// <summary>An API of Kafka's protocol, with the versions that brokers serve.</summary>
/// <param name="Key">The number that identifies the API in a request.</param>
/// <param name="First">The oldest version that brokers serve.</param>
/// <param name="Last">The newest version that brokers serve.</param>
/// <param name="Flexible">The versions with compact lengths and tagged fields (KIP-482).</param>
public abstract record Api(ApiKey Key, short First, short Last, Versions Flexible)
{
    /// <summary>The versions that the API's messages describe. Brokers may serve only some of them.</summary>
    public Versions Described { get; init; } = new(First, Last);

    /// <summary>The newest version that a connection chooses by itself. Later versions put the same things into other
    /// fields, or mean something else, so a caller must ask for them.</summary>
    public short LastByDefault { get; init; } = short.MaxValue;

    public bool Serves(short version) => version >= First && version <= Last;

    /// <summary>Returns whether the header of a request ends with tagged fields.</summary>
    public bool FlexibleRequestHeader(short version) => Flexible.Contains(version);

    /// <summary>Returns whether the header of a response ends with tagged fields. Responses to ApiVersions never have
    /// them, because the client doesn't know the broker's versions yet.</summary>
    public bool FlexibleResponseHeader(short version) => Key != ApiKey.ApiVersions && Flexible.Contains(version);

    /// <summary>Reads the body of a request, which follows the header.</summary>
    /// <exception cref="MalformedRequestException">The bytes aren't a request of this version.</exception>
    public abstract Message ReadRequest(ref WireReader reader, short version);

    /// <summary>Writes the body of a response, which follows the header.</summary>
    public abstract void WriteResponse(WireWriter writer, Message response, short version);

    /// <summary>Makes a response tell its client to wait at least this long, if it has a field for that.</summary>
    internal virtual void Throttle(Message response, int ms)
    {
        // Only an API that knows the type of its response can find the field.
    }
}

/// <summary>An API of Kafka's protocol, with the types of its request and its response.</summary>
public sealed record Api<TRequest, TResponse>(ApiKey Key, short First, short Last, Versions Flexible)
    : Api(Key, First, Last, Flexible)
    where TRequest : Message, IMessage<TRequest>, new()
    where TResponse : Message, IMessage<TResponse>, new()
{
    internal Api(ApiKey key, string served, string flexible, short lastByDefault = short.MaxValue)
        : this(key, Versions.Parse(served).First, Versions.Parse(served).Last, Versions.Parse(flexible)) =>
        LastByDefault = lastByDefault;

    /// <inheritdoc/>
    public override TRequest ReadRequest(ref WireReader reader, short version) => Read<TRequest>(ref reader, version);

    /// <inheritdoc/>
    public override void WriteResponse(WireWriter writer, Message response, short version) =>
        Write(writer, (TResponse)response, version);

    internal override void Throttle(Message response, int ms)
    {
        if (TResponse.Layout.ThrottleTime is not { } timeOf) return;
        ref var time = ref timeOf((TResponse)response);
        time = Math.Max(time, ms);
    }

    /// <summary>Writes the body of a request, which follows the header.</summary>
    public void WriteRequest(WireWriter writer, TRequest request, short version) => Write(writer, request, version);

    /// <summary>Reads the body of a response, which follows the header.</summary>
    /// <exception cref="MalformedRequestException">The bytes aren't a response of this version.</exception>
    public TResponse ReadResponse(ref WireReader reader, short version) => Read<TResponse>(ref reader, version);

    private T Read<T>(ref WireReader reader, short version) where T : Message, IMessage<T>, new()
    {
        var message = T.Layout.For(version, Flexible.Contains(version)).Read(ref reader);
        // Kafka ignores bytes after a message, so clients' flexible encoders send some unnoticed. For example,
        // librdkafka writes the count of a null list of topics as four bytes.
        if (!Flexible.Contains(version)) reader.ExpectEnd();
        return message;
    }

    private void Write<T>(WireWriter writer, T message, short version) where T : Message, IMessage<T>, new() =>
        T.Layout.For(version, Flexible.Contains(version)).Write(writer, message);
}
