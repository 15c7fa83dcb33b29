using System.Text.Json;
using System.Text.Json.Serialization;

namespace Reference.Worlds.Live;

/// <summary>What the page receives when it asks for the state of a running cluster.</summary>
/// <param name="Moment">The moment that the page asked for, with only the chosen partition.</param>
/// <param name="Partitions">The names of all partitions at this moment.</param>
/// <param name="OldestMs">The time of the oldest moment that the page can still ask for.</param>
/// <param name="NewestMs">The time of the newest moment.</param>
/// <param name="Load">The measurements that the page hasn't received yet.</param>
/// <param name="Events">The events that the page hasn't received yet.</param>
public sealed record LiveReport(ClusterMoment Moment, string[] Partitions, long OldestMs, long NewestMs,
    LoadPoint[] Load, ClusterEvent[] Events)
{
    /// <summary>Reads a report. A site without a cluster sends the text <c>null</c>.</summary>
    public static LiveReport? Parse(string json) => JsonSerializer.Deserialize(json, LiveJson.Default.LiveReport);

    public string ToJson() => JsonSerializer.Serialize(this, LiveJson.Default.LiveReport);
}

/// <summary>The state of a running cluster at one time. <c>AtMs</c> counts milliseconds since 1970.</summary>
public sealed record ClusterMoment(long AtMs, ProcessView[] Processes, ReplicatedLog Ensemble,
    ReplicatedLog[] Partitions, ControllerView? Controller, SessionView[] Sessions, GroupView[] Groups);

/// <param name="Name">The name of the process inside a sentence, such as "broker 1".</param>
/// <param name="Status">The rest of a sentence about the process, such as "is down".</param>
/// <param name="Responds">Whether the admin port of the process responds.</param>
/// <param name="Pid">The process id. It is 0 if the process has ended, or if somebody restarted it by hand.</param>
public sealed record ProcessView(string Name, string Status, bool Responds, int Pid);

public sealed record ControllerView(int Broker, int Epoch);

/// <param name="Id">The session's id in hexadecimal digits.</param>
/// <param name="Owner">The broker that has this session, or "a client".</param>
/// <param name="TimeoutMs">How long the session survives without a heartbeat.</param>
/// <param name="Server">The ensemble server to which the owner is connected, or 0.</param>
public sealed record SessionView(string Id, string Owner, int TimeoutMs, int Server);

/// <summary>A consumer group. <c>Lag</c> counts the readable records after the group's committed offsets.</summary>
public sealed record GroupView(string Name, bool IsRebalancing, int Members, long Lag);

/// <summary>The work of all brokers during about one second.</summary>
/// <param name="AtMs">The end of the measurement.</param>
/// <param name="Written">The records per second that producers wrote.</param>
/// <param name="Read">The records per second that consumers fetched.</param>
/// <param name="LatencyMs">The mean time of the produce requests, or 0 if there were none.</param>
public sealed record LoadPoint(long AtMs, double Written, double Read, double LatencyMs);

/// <summary>A change that was first seen at the time <c>AtMs</c>, as a sentence.</summary>
public sealed record ClusterEvent(long AtMs, string Text, bool IsFailure);

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(LiveReport))]
internal sealed partial class LiveJson : JsonSerializerContext;
