using Reference.Wire.Traces;
using Reference.Worlds.Live;

namespace Reference.Live;

/// <summary>Refers to the first <c>Length</c> bytes of a trace file. A running process keeps appending to its trace, so
/// these bytes record what the process did up to a certain moment.</summary>
internal sealed record TracePrefix(string Path, long Length)
{
    public static TracePrefix? Of(string? path) =>
        path is not null && new FileInfo(path) is { Exists: true } file ? new(path, file.Length) : null;

    /// <summary>Reconstructs a server's copy of a log by replaying the server's trace. The argument <c>log</c> is a
    /// partition's name, or "ensemble" for ZooKeeper's transaction log. Returns null if the replay fails or the trace
    /// doesn't contain the log.</summary>
    public LogCopy? ReplayCopy(string log, int id)
    {
        try
        {
            using var file = new FileStream(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (log == ReplicatedLog.EnsembleName)
                return Replay.StateAt(file, Length, TracedCores.Broadcast, $"{id}") is { } server
                    ? StatePage.History(id, Ensemble.StateJson.Of(server))
                    : null;
            return Replay.StateAt(file, Length, TracedCores.PartitionReplica, log) is { Partition: not null } replica
                ? StatePage.Replica(id, Broker.Monitoring.StateJson.Of(default, replica))
                : null;
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            return null;
        }
    }
}
