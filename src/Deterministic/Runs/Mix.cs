using System.Text.Json.Serialization;
using Reference.Deterministic.Scheduling;
using Reference.Deterministic.Visitors;

namespace Reference.Deterministic.Runs;

/// <summary>Which servers most of a run's faults hit.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Focus>))]
internal enum Focus
{
    /// <summary>None: timeouts have their default values, and faults are rare and long.</summary>
    Calm,
    Ensemble,
    Brokers,
    Both,

    /// <summary>One ensemble server and one broker at a time, with <see cref="LastingFaults"/>.</summary>
    HalfDead,
}

/// <summary>The role of a fourth ensemble server, in addition to the three voters.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Fourth>))]
internal enum Fourth { None, Observer, Voter, Joiner }

/// <summary>How one run differs from others. A run that leaves out some faults and clients gets deeper with the rest
/// (swarm testing: Groce et al., ISSTA 2012).</summary>
/// <param name="Visitors">The bits of <see cref="Visiting"/>.</param>
/// <param name="ZnodeMs">How long the ordinary ZooKeeper clients pause between two operations.</param>
/// <param name="SnapCount">After how many transactions an ensemble server takes a snapshot.</param>
/// <param name="EnsembleSlownessMs">An extra delay for each flush of an ensemble server, times its id.</param>
internal sealed record Mix(Focus Focus, int Visitors, int ZnodeMs, int SnapCount, int EnsembleSlownessMs)
{
    private const int MinCounters = 400;

    // Runs cycle through these values, so that a short search covers each, and a long search each combination.
    private static readonly Focus[] Foci =
    [
        Focus.Both, Focus.Ensemble, Focus.Brokers, Focus.Ensemble, Focus.Brokers, Focus.Ensemble, Focus.Calm,
        Focus.Both, Focus.Ensemble, Focus.Brokers, Focus.HalfDead, Focus.HalfDead, Focus.Ensemble, Focus.Calm,
    ];

    private static readonly Fourth[] Fourths =
        [Fourth.Observer, Fourth.Voter, Fourth.None, Fourth.Observer, Fourth.None];

    /// <summary>Whether the servers use SASL, ACLs and quotas, which a <see cref="Tenant"/> exercises.</summary>
    public bool IsSecured { get; init; }

    public Fourth Fourth { get; init; }

    /// <summary>Whether an operator keeps changing which of the four servers are members.</summary>
    public bool ChangesMembers { get; init; }

    /// <summary>Whether an ensemble server without a leader goes on serving reads.</summary>
    public bool HasReadOnlyMode { get; init; }

    /// <summary>Whether brokers have racks, and send consumers to a follower in their own.</summary>
    public bool HasRacks { get; init; }

    /// <summary>After how many transactions a leader of the ensemble runs out of zxids.</summary>
    public uint LastCounter { get; init; } = uint.MaxValue;

    /// <summary>
    /// Whether some servers have slow links. The affected servers change every few seconds, until the last fault.
    /// </summary>
    public bool HasSlowLinks { get; init; }

    public static Mix Draw(Random random, int run)
    {
        var (focus, all) = (Foci[run % Foci.Length], (int)Visiting.All);
        var isOnEnsemble = focus == Focus.Ensemble;
        var (hasReadOnlyMode, hasRacks) = (run % 4 < 2, run % 4 == 2);
        var visitors = run == 0 ? all : random.Next(all + 1) | random.Next(all + 1);
        // Add the special clients that exercise these features, because the ordinary clients don't.
        if (hasReadOnlyMode) visitors |= (int)Visiting.StaleReader;
        if (hasRacks) visitors |= (int)Visiting.Impostor;
        // No special clients: they may change the timeouts on which the promised recovery times depend.
        if (focus == Focus.HalfDead) visitors = 0;
        var changesMembers = run % 10 is 5 or 6 or 8 && focus != Focus.HalfDead;
        return new(focus, visitors & (int)(isOnEnsemble ? Visiting.OfEnsemble : Visiting.All),
            random.Any(1, 2) * (isOnEnsemble ? 100 : 500), SnapCount: random.Any(10, 50, 300),
            EnsembleSlownessMs: random.Any(0, 3, 10, 20))
        {
            IsSecured = run % 3 == 0,
            Fourth = changesMembers && run % 10 == 5 ? Fourth.Joiner : Fourths[run % Fourths.Length],
            ChangesMembers = changesMembers,
            HasReadOnlyMode = hasReadOnlyMode,
            HasRacks = hasRacks,
            LastCounter = isOnEnsemble ? (uint)random.Next(MinCounters, 2 * MinCounters) : uint.MaxValue,
            HasSlowLinks = run % 4 != 3,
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
}
