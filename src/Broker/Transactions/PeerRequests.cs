using Reference.Broker.Cluster;
using Reference.Clients.Kafka;
using Reference.Hosting;

namespace Reference.Broker.Transactions;

/// <summary>Sends requests to other brokers, over one lasting connection to each. Any thread can use it.</summary>
/// <param name="cluster">Knows the brokers' addresses.</param>
/// <param name="clock">Measures the timeout.</param>
/// <param name="timeoutMs">After how long a missing response ends the connection.</param>
internal sealed class PeerRequests(BrokerCluster cluster, IClock clock, long timeoutMs) : IDisposable
{
    private readonly Dictionary<int, Task<KafkaConnection?>> _connections = [];
    private bool _isClosed;

    /// <summary>Returns a broker's response, or null if the broker can't be reached or doesn't respond.</summary>
    public async Task<T?> AskAsync<T>(int broker, Func<KafkaConnection, Task<T>> send) where T : class
    {
        if (await ConnectionTo(broker).ConfigureAwait(false) is not { } connection) return null;
        using var deadline = new Deadline(clock, timeoutMs, connection.Dispose);
        try
        {
            return await send(connection).ConfigureAwait(false);
        }
        catch (IOException)
        {
            connection.Dispose();
            return null;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Task<KafkaConnection?>[] all;
        lock (_connections) (_isClosed, all) = (true, [.. _connections.Values]);
        foreach (var connecting in all) cluster.Background.Run(CloseAsync(connecting));

        static async Task CloseAsync(Task<KafkaConnection?> connecting) =>
            (await connecting.ConfigureAwait(false))?.Dispose();
    }

    private Task<KafkaConnection?> ConnectionTo(int broker)
    {
        lock (_connections)
        {
            if (_isClosed) return Task.FromResult<KafkaConnection?>(null);
            var known = _connections.GetValueOrDefault(broker);
            var isUsable = known is { IsCompleted: false } or { IsCompletedSuccessfully: true, Result.IsBroken: false };
            return isUsable ? known! : _connections[broker] = ReplaceAsync(broker, known);
        }
    }

    private async Task<KafkaConnection?> ReplaceAsync(int broker, Task<KafkaConnection?>? broken)
    {
        if (broken is { IsCompletedSuccessfully: true }) (await broken.ConfigureAwait(false))?.Dispose();
        try
        {
            return await cluster.Connect(new(broker), default).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
