using System.Text.Json.Serialization;

namespace Reference.Deterministic.Watching;

/// <summary>The assumptions of the systems in spec/proofs that the real servers or their faults could break.
/// docs/check/assumptions.md explains each.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Assumption>))]
internal enum Assumption
{
    DiskIsWholeOrEmpty, EmptiedServerHasAKeeper,

    RecordsHaveEpochs, NoDeletedTopic, RestartKeepsLogStart, RestartKeepsCommitted, RestartKeepsLeaderEpoch,
    RestartRaisesNoWatermark, CommandsAreCurrent, ElectableKeepsItsLog, EmptyFollowerAsksForItsEpoch, EmptyLogsFit,

    EpochForEachTransaction, LastResortLosesNothing, OnlyCoordinatorsAbort,
}

/// <summary>Counts commits. A commit isn't covered by the proofs if its ensemble or partition has violated an
/// assumption before. It is then attributed to the first violated assumption.</summary>
internal sealed record CommitCounts(long All, IReadOnlyDictionary<Assumption, long> Outside)
{
    public static readonly CommitCounts None = new(0, new Dictionary<Assumption, long>());

    public double CoveredShare => All == 0 ? 1 : 1 - OutsideShares.Values.Sum();

    public SortedDictionary<Assumption, double> OutsideShares =>
        new(Outside.ToDictionary(one => one.Key, one => (double)one.Value / All));

    private long CoveredPerMille => All == 0 ? 1000 : 1000 * (All - Outside.Values.Sum()) / All;

    public static CommitCounts Of(long inside, Assumption? broken, long outside) => new(inside + outside,
        outside == 0 ? None.Outside : new Dictionary<Assumption, long> { [broken!.Value] = outside });

    public static CommitCounts operator +(CommitCounts a, CommitCounts b) => new(
        a.All + b.All, a.Outside.Concat(b.Outside)
        .AggregateBy(one => one.Key, 0L, (sum, one) => sum + one.Value).ToImmutableSortedDictionary());

    /// <summary>Rounds the covered share down, so that 100% means all.</summary>
    public string Describe(string what) =>
        $"the theorems cover {CoveredPerMille / 10.0:0.#}% of {All:N0} {what}" + (Outside.Count == 0 ? ""
            : "; outside: "
                + string.Join(", ", OutsideShares.Select(s => $"{s.Key} {Outside[s.Key]:N0} ({s.Value * 100:F2}%)")));
}

/// <summary>Counts how many commits in a set of runs met the assumptions of the proofs.</summary>
/// <param name="Ensemble">The ensemble's transactions.</param>
/// <param name="Partitions">The steps in which a leader has raised its high watermark.</param>
/// <param name="LastResorts">The leaders that came by the last resort or by an unclean election.</param>
/// <param name="CommitsAfterLastResort">The covered commits of partitions that have had such a leader.</param>
/// <param name="RecordsLost">The covered, committed records that those leaders lacked.</param>
/// <param name="ZabSteps">The steps of ZAB in all servers.</param>
/// <param name="ZabStepsWithDuties">Those for which the model of failover has duties.</param>
internal sealed record TheoremCoverage(CommitCounts Ensemble, CommitCounts Partitions, int LastResorts,
    long CommitsAfterLastResort, long RecordsLost, long ZabSteps = 0, long ZabStepsWithDuties = 0)
{
    public static readonly TheoremCoverage None = new(CommitCounts.None, CommitCounts.None, 0, 0, 0);

    /// <summary>The decisions of transaction coordinators, to commit or to abort.</summary>
    public CommitCounts Transactions { get; init; } = CommitCounts.None;

    public static TheoremCoverage Sum(IEnumerable<TheoremCoverage> parts) => parts.Aggregate(None, (a, b) => new(
        a.Ensemble + b.Ensemble, a.Partitions + b.Partitions, a.LastResorts + b.LastResorts,
        a.CommitsAfterLastResort + b.CommitsAfterLastResort, a.RecordsLost + b.RecordsLost,
        a.ZabSteps + b.ZabSteps, a.ZabStepsWithDuties + b.ZabStepsWithDuties)
    {
        Transactions = a.Transactions + b.Transactions,
    });

    public string[] Describe() =>
    [
        Ensemble.Describe("transactions of the ensemble"), Partitions.Describe("commits of partitions"),
        Transactions.Describe("transactions of producers"),
        $"elections of last resort: {LastResorts:N0}, committed records that they lost: {RecordsLost:N0}, "
            + $"covered commits after them: {CommitsAfterLastResort:N0}",
        "those theorems are about safety; ZAB's duties of progress apply to "
            + $"{1000 * ZabStepsWithDuties / Math.Max(1, ZabSteps) / 10.0:0.#}% of its {ZabSteps:N0} steps",
    ];
}
