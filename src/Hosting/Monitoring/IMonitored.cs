using System.Text.Json.Nodes;

namespace Reference.Hosting.Monitoring;

/// <summary>Gives the admin port information about a server. No member of this interface changes the server.</summary>
public interface IMonitored
{
    /// <summary>The reason why the server isn't ready for clients, or null if the server is ready.</summary>
    string? WhyNotReady { get; }

    /// <summary>Waits until the server's event loop responds. If the loop hangs, the task never completes.</summary>
    Task PingAsync();

    /// <summary>Returns the server's metrics. A name can occur several times, with different labels.</summary>
    Task<IEnumerable<Metric>> MetricsAsync();

    /// <summary>Describes the states of the server's protocols. The result contains no passwords, records or data of
    /// znodes.</summary>
    Task<JsonObject> StateAsync();
}
