using Reference.Wire.Traces;
using Reference.Worlds.Live;

namespace Reference.Live;

/// <summary>The part of a trace file that a process had written at some moment.</summary>
internal sealed record TracePrefix(string Path, long Length)
{
    public static TracePrefix? Of(string? path) =>
        path is not null && new FileInfo(path) is { Exists: true } file ? new(path, file.Length) : null;

    /// <summary>Replays a server's trace to reconstruct that server's copy of the named log. Returns null if the replay
    /// fails or the trace doesn't contain the log.</summary>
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
