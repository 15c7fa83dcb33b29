using Reference.Clients.Kafka;
using Reference.Wire.Protocol;

namespace Reference.Chaos;

internal static class SingleRequests
{
    /// <summary>Sends a request without repeating it. By default, it has the newest common version.</summary>
    /// <exception cref="IOException">No response has come in time, and the connection is closed.</exception>
    public static async Task<TResponse> AskOnceAsync<TRequest, TResponse>(this ClusterClient cluster, int broker,
        Api<TRequest, TResponse> api, TRequest request, int timeoutMs, int? version = null)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        try
        {
            if (!cluster.Brokers.ContainsKey(broker)) await cluster.RefreshAsync([]);
            var connection = await cluster.ConnectionTo(broker);
            var response = connection.Send(api, request, (short?)version ?? connection.VersionOf(api));
            return await cluster.WithTimeout(response, timeoutMs);
        }
        catch (IOException)
        {
            cluster.Disconnect(broker);
            throw;
        }
    }
}
