using System.Text.Json.Nodes;

namespace Reference.Hosting.Monitoring;

/// <summary>A read-only view of a server, which the HTTP admin port uses for monitoring.</summary>
public interface IMonitored
{
    /// <summary>The reason why the server isn't ready for clients, or null if the server is ready.</summary>
    string? WhyNotReady { get; }

    /// <summary>The reason why a part of the server can't do its work, with advice for the operator. Null if all parts
    /// work.</summary>
    string? WhyNotHealthy => null;

    /// <summary>Waits until the server's event loop responds. If the loop hangs, the task never completes.</summary>
    Task PingAsync();

    /// <summary>Returns the server's metrics. A name can occur several times, with different labels.</summary>
    Task<IEnumerable<Metric>> MetricsAsync();

    /// <summary>Returns the server's protocol state as JSON. The result contains no passwords, Kafka records or znode
    /// data.</summary>
    Task<JsonObject> StateAsync();
}
