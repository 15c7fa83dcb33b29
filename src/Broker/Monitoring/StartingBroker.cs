using System.Text.Json.Nodes;
using Reference.Hosting;
using Reference.Hosting.Monitoring;

namespace Reference.Broker.Monitoring;

/// <summary>Provides the status that the admin port reports while the broker is still starting.</summary>
/// <param name="id">The id of the broker.</param>
/// <param name="activity">The current step of the start, such as "opening its logs".</param>
public sealed class StartingBroker(int id, string activity) : IMonitored
{
    public string WhyNotReady => $"this broker is {activity}";

    public Task PingAsync() => Task.CompletedTask;

    public Task<IEnumerable<Metric>> MetricsAsync() => Task.FromResult<IEnumerable<Metric>>(ProcessMetrics.Read());

    public Task<JsonObject> StateAsync() =>
        Task.FromResult(new JsonObject { ["kind"] = "broker", ["id"] = id, ["starting"] = activity });
}
