using System.Text.Json.Serialization;
using Reference.Deterministic.Visitors;
using Reference.Replication.Replicas;
using Reference.Zab;

namespace Reference.Deterministic.Runs;

/// <summary>Which servers a run is hard on.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Focus>))]
internal enum Focus
{
    /// <summary>None: timeouts have their default values, and faults are rare and long.</summary>
    Calm,
    Ensemble,
    Brokers,
    Both,
}

/// <summary>How one run differs from others. A run that leaves out some faults and clients gets deeper with the rest
/// (swarm testing: Groce et al., ISSTA 2012).</summary>
/// <param name="Visitors">The bits of <see cref="Visiting"/>.</param>
/// <param name="ZnodeMs">How long the ordinary ZooKeeper clients pause between two operations.</param>
/// <param name="SnapCount">After how many transactions an ensemble server takes a snapshot.</param>
/// <param name="EnsembleSlownessMs">An extra delay for each flush of an ensemble server, times its id.</param>
internal sealed record Mix(Focus Focus, int Visitors, int ZnodeMs, int SnapCount, int EnsembleSlownessMs)
{
    /// <summary>The rest of each minute is for recovering.</summary>
    private const int LastBurstMs = 45_000;

    /// <summary>Runs take turns, so that a short search has each focus.</summary>
    private static readonly Focus[] Turns =
        [Focus.Both, Focus.Ensemble, Focus.Brokers, Focus.Ensemble, Focus.Brokers, Focus.Ensemble, Focus.Calm];

    /// <summary>The inputs that a fault may wait for, because the protocols are most fragile just then.</summary>
    private static readonly string[]
        EnsembleCues =
        [
            nameof(Notification), nameof(CEpoch), nameof(NewEpoch), nameof(AckEpoch), nameof(Diff), nameof(Trunc),
            nameof(Snap), nameof(NewLeader), nameof(AckNewLeader), nameof(UpToDate), nameof(SnapshotTaken),
            nameof(Proposed), nameof(Proposed), nameof(Proposed), nameof(Propose), nameof(Ack), nameof(Commit),
        ],
        BrokerCues =
        [
            nameof(LeaderAndIsrReceived), nameof(EpochEndAnswered), nameof(IsrWritten), nameof(ProduceReceived),
            nameof(FetchAnswered),
        ];

    /// <summary>Whether the servers have logins, ACLs and quotas, which a <see cref="Tenant"/> meets.</summary>
    public bool IsSecured { get; init; }

    public static Mix Draw(Random random, int run)
    {
        var (focus, all) = (Turns[run % Turns.Length], (int)Visiting.All);
        var welcome = focus == Focus.Ensemble ? Visiting.ZooKeeperFuzzer | Visiting.SessionMover : Visiting.All;
        var visitors = run == 0 ? all : random.Next(all + 1) | random.Next(all + 1);
        return new(focus, visitors & (int)welcome, Any(random, 1, 2) * (focus == Focus.Ensemble ? 100 : 500),
            SnapCount: Any(random, 10, 50, 300), EnsembleSlownessMs: Any(random, 0, 3, 10, 20))
        {
            IsSecured = run % 3 == 2,
        };
    }

    /// <summary>Returns how busy the ordinary clients are.</summary>
    public Chaos.Pace ToPace() => Focus == Focus.Ensemble
        ? new(RecordsPerSecond: 40, ZnodeMs, PollMs: 3000, TopicMs: 30_000) { Burst = 30, CommitMs = 10_000 }
        : new(RecordsPerSecond: 60, ZnodeMs, PollMs: 800, TopicMs: 11_000)
        {
            Burst = 8,
            CommitMs = 2000,
            TransactionMs = 1500,
        };

    /// <summary>Chooses bursts of faults, of some kinds only, for a run that isn't calm.</summary>
    public IEnumerable<Fault> DrawFaults(Random random, int minutes)
    {
        var (first, last) = (Focus == Focus.Brokers ? Plan.PerKind + 1 : 1,
            Focus == Focus.Ensemble ? Plan.PerKind : Plan.Servers);
        var burstMs = Focus == Focus.Ensemble ? Any(random, 1500, 3000) : Any(random, 4000, 7000);
        FaultKind[] kinds =
        [
            FaultKind.Kill, FaultKind.PowerLoss, FaultKind.Isolation,
            .. Enum.GetValues<FaultKind>().Where(_ => random.Next(2) == 0),
        ];
        var bursts = LastBurstMs / burstMs;
        for (var burst = 0; burst < minutes * bursts; burst++)
        {
            var at = burst / bursts * Plan.MinuteMs + burst % bursts * burstMs;
            // Only the loss of all copies at once shows whether an acknowledgement has waited for the disk.
            var isBlackout = random.Next(6) == 0;
            for (var machine = first; isBlackout && machine <= last; machine++)
                yield return new(at, random.Next(burstMs / 4), FaultKind.PowerLoss, machine);
            for (var faults = isBlackout ? 0 : random.Next(1, 7); faults > 0; faults--)
            {
                var (kind, machine) = (Any(random, kinds), random.Next(first, last + 1));
                var other = kind == FaultKind.OneWayLink ? (machine + random.Next(Plan.Servers)) % Plan.Clients + 1 : 0;
                yield return new(at += random.Next(Any(random, 5, burstMs / 20, burstMs / 4)),
                    random.Next(Any(random, 50, burstMs / 4, burstMs)), kind, machine, other)
                {
                    Cue = random.Next(3) == 0 ? null : Any(random, machine <= Plan.PerKind ? EnsembleCues : BrokerCues),
                };
            }
        }
    }

    private static T Any<T>(Random random, params ReadOnlySpan<T> choices) => choices[random.Next(choices.Length)];
}
