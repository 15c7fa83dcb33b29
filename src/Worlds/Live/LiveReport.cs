using System.Text.Json;
using System.Text.Json.Serialization;

namespace Reference.Worlds.Live;

/// <summary>The response that the web page receives when it requests the state of a running cluster.</summary>
/// <param name="Moment">The cluster's state at the requested time. Partitions other than the requested one are
/// omitted.</param>
/// <param name="Partitions">The names of all partitions that existed at the requested time.</param>
/// <param name="OldestMs">The earliest time for which the cluster's state is still available.</param>
/// <param name="NewestMs">The latest time for which the cluster's state is available.</param>
/// <param name="Load">The throughput and latency measurements that the web page hasn't received yet.</param>
/// <param name="Events">The cluster events that the web page hasn't received yet.</param>
public sealed record LiveReport(ClusterMoment Moment, string[] Partitions, long OldestMs, long NewestMs,
    LoadPoint[] Load, ClusterEvent[] Events)
{
    /// <summary>A shell command that writes some records to the cluster, or null.</summary>
    public string? ProduceCommand { get; init; }

    /// <summary>Parses a report from JSON. Returns null for the JSON text <c>null</c>, which the web server sends when
    /// it has no running cluster.</summary>
    public static LiveReport? Parse(string json) => JsonSerializer.Deserialize(json, LiveJson.Default.LiveReport);

    public string ToJson() => JsonSerializer.Serialize(this, LiveJson.Default.LiveReport);
}

/// <summary>The state of a running cluster at one time. <c>AtMs</c> counts milliseconds since 1970.</summary>
public sealed record ClusterMoment(long AtMs, ProcessView[] Processes, ReplicatedLog Ensemble,
    ReplicatedLog[] Partitions, ControllerView? Controller, SessionView[] Sessions, GroupView[] Groups);

/// <param name="Name">The display name of the process, such as "broker 1".</param>
/// <param name="Status">A phrase to display after the name of the process, such as "is down".</param>
/// <param name="Responds">Whether the admin port of the process responds.</param>
/// <param name="Pid">The process id, or 0 if the process has exited or was restarted manually.</param>
public sealed record ProcessView(string Name, string Status, bool Responds, int Pid);

public sealed record ControllerView(int Broker, int Epoch);

/// <param name="Id">The session's id in hexadecimal digits.</param>
/// <param name="Owner">The name of the broker that owns the session, or the text "a client" if the owner isn't a
/// broker.</param>
/// <param name="TimeoutMs">How long the session survives without a heartbeat.</param>
/// <param name="Server">The id of the ensemble server to which the session's owner is connected, or 0 if there is
/// none.</param>
public sealed record SessionView(string Id, string Owner, int TimeoutMs, int Server);

/// <summary>The status of a consumer group. <c>Lag</c> is the number of records that are available to read beyond the
/// group's committed offsets.</summary>
public sealed record GroupView(string Name, bool IsRebalancing, int Members, long Lag);

/// <summary>The throughput and latency of all brokers together, measured over about one second.</summary>
/// <param name="AtMs">The time at which the measurement ended.</param>
/// <param name="Written">The records per second that producers wrote.</param>
/// <param name="Read">The records per second that consumers fetched.</param>
/// <param name="LatencyMs">The mean latency of the produce requests, or 0 if there were no such requests.</param>
public sealed record LoadPoint(long AtMs, double Written, double Read, double LatencyMs);

/// <summary>A change in a running cluster. <c>Text</c> describes the change, and <c>AtMs</c> is the time when the
/// change was first observed.</summary>
public sealed record ClusterEvent(long AtMs, string Text, bool IsFailure);

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(LiveReport))]
internal sealed partial class LiveJson : JsonSerializerContext;
