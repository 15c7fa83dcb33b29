using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Worlds.Live;

namespace Reference.Live;

/// <summary>A snapshot of a cluster, made from the states that its ensemble servers and brokers have
/// reported.</summary>
internal sealed record ClusterReading(long AtMs, ProcessReading[] Servers, ProcessReading[] Brokers)
{
    public IEnumerable<ProcessReading> All => Servers.Concat(Brokers);

    public ClusterMoment ToMoment()
    {
        var partitions = Partitions().ToArray();
        var histories = Servers.Select(s =>
            WithAbsence(s, s.State?["broadcast"] is { } broadcast ? StatePage.History(s.Id, broadcast) : null));
        return new(AtMs, [.. All.Select(process => process.View)], new(ReplicatedLog.EnsembleName, [.. histories]),
            partitions, Controller(), [.. Sessions()], [.. Groups(partitions.ToDictionary(p => p.Name))]);
    }

    /// <summary>Calculates the brokers' throughput and mean write latency since an earlier snapshot.</summary>
    public LoadPoint LoadSince(ClusterReading earlier)
    {
        var seconds = (AtMs - earlier.AtMs) / 1000.0;
        return new(AtMs, Growth("recordsIn") / seconds, Growth("recordsOut") / seconds,
            Growth("produceMs") / Math.Max(1, Growth("produceRequests")));

        // The counters of a restarted broker begin at 0 again.
        double Growth(string counter) => Brokers.Select((broker, i) =>
            Math.Max(0, Value(broker, counter) - Value(earlier.Brokers[i], counter) ?? 0)).Sum();

        static double? Value(ProcessReading broker, string counter) => (double?)broker.State?["traffic"]?[counter];
    }

    private static IEnumerable<ProcessReading> Responding(ProcessReading[] processes) =>
        processes.Where(p => p.Absence is null);

    private static LogCopy WithAbsence(ProcessReading process, LogCopy? copy)
    {
        copy ??= LogCopy.Unknown(process.Id);
        return copy with { Role = process.Absence ?? copy.Role };
    }

    /// <summary>Returns all partitions, with the internal topics last.</summary>
    private IEnumerable<ReplicatedLog> Partitions() =>
        from broker in Brokers
        from replica in broker.State.Items("replicas")
        orderby $"{replica["topic"]}".StartsWith('_'), $"{replica["topic"]}", (int)replica["partition"]!
        group StatePage.Replica(broker.Id, replica) by StatePage.PartitionName(replica) into copies
        let term = copies.Select(copy => copy.Term).Aggregate(PartitionStatus.Newer)
        let holders = Brokers.Where(b => term?.Replicas.Contains(b.Id) == true)
        select new ReplicatedLog(copies.Key,
            [.. holders.Select(b => WithAbsence(b, copies.FirstOrDefault(copy => copy.Id == b.Id)))]) into log
        where log.Copies.Any(copy => copy.Term is not null)
        select log;

    private ControllerView? Controller() => Responding(Brokers)
        .Where(broker => (string?)broker.State?["controller"]?["phase"] == nameof(ControllerPhase.Active))
        .Select(broker => new ControllerView(broker.Id, (int)broker.State!["controller"]!["controllerEpoch"]!))
        .MaxBy(controller => controller.Epoch);

    private IEnumerable<SessionView> Sessions() =>
        from server in Responding(Servers)
        from session in (server.State?["service"]).Items("sessions")
        let id = (string)session["id"]!
        let owner = Brokers.FirstOrDefault(broker => (string?)broker.State?["registration"]?["session"] == id)
        orderby owner?.Id ?? int.MaxValue
        group new SessionView(id, owner?.View.Name ?? "a client", (int)session["timeoutMs"]!,
            (bool)session["connectedHere"]! ? server.Id : 0) by id into reports
        select reports.MaxBy(report => report.Server);

    private IEnumerable<GroupView> Groups(Dictionary<string, ReplicatedLog> partitions) => Responding(Brokers)
        .SelectMany(broker => broker.State.Items("groups"))
        .Select(group => new GroupView((string)group["name"]!,
            (string?)group["phase"] is not (nameof(GroupPhase.Stable) or nameof(GroupPhase.Empty)),
            group.Items("members").Count(),
            group.Items("offsets").Sum(commit =>
                Lag(partitions.GetValueOrDefault(StatePage.PartitionName(commit)), (long)commit["offset"]!))))
        .DistinctBy(group => group.Name).OrderBy(group => group.Name);

    private static long Lag(ReplicatedLog? partition, long offset) =>
        partition is null || offset < 0 ? 0 : Math.Max(0, partition.Committed.Number - offset);
}
