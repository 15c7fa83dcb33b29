using Reference.Broker.Partitions;
using Reference.Wire.Protocol;

namespace Reference.Broker.Connections;

/// <summary>Handles the requests of clients and of other brokers.</summary>
public interface IRequestHandler
{
    /// <summary>Handles a request and returns the response, or null if the client expects no response.</summary>
    /// <exception cref="MalformedRequestException">The request is wrong. The broker logs the message and closes the
    /// connection.</exception>
    ValueTask<Message?> Handle(Api api, Message request, Caller caller);
}

/// <summary>Returns what a client gets for a response of its login. A failure closes the connection.</summary>
internal delegate ValueTask<Message?> LoginInterceptor(Api api, Message response, Caller caller);
