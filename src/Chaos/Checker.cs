using Reference.Checking.Observed;

namespace Reference.Chaos;

/// <summary>Compares the writes that a cluster has acknowledged with the data that clients read afterwards. Reports
/// each difference.</summary>
public sealed class Checker
{
    private readonly Findings _findings = new();
    private long _readBack = long.MaxValue;

    /// <param name="producers">The producers, in the order of their ids.</param>
    public Checker(ImmutableArray<ProducerProfile> producers)
    {
        Records = new(producers, _findings);
        Znodes = new(_findings);
        Offsets = new(_findings);
        Owners = new(_findings);
        Transactions = new(_findings);
    }

    /// <summary>Checks the records.</summary>
    public RecordChecker Records { get; }

    /// <summary>Checks the znodes.</summary>
    public ZnodeChecker Znodes { get; }

    /// <summary>Checks the committed offsets.</summary>
    public OffsetChecker Offsets { get; }

    /// <summary>Checks that no partition is assigned to two consumers in the same generation of the consumer
    /// group.</summary>
    public OwnerChecker Owners { get; }

    internal TransactionChecker Transactions { get; }

    /// <summary>Whether there are no problems.</summary>
    public bool IsClean => _findings.IsEmpty;

    /// <summary>Descriptions of the first few problems of each kind.</summary>
    public IReadOnlyList<string> Findings => _findings.Descriptions;

    /// <summary>Returns the number of problems of one kind.</summary>
    public int Count(ProblemKind kind) => _findings.Count(kind);

    /// <summary>Reports a process that ended although nobody killed it.</summary>
    public void EndedByItself(string process, int exitCode, IReadOnlyList<string> lastLines) =>
        _findings.Add(ProblemKind.EndedByItself, $"{process} ended by itself with exit code {exitCode}; its last lines:"
            + string.Concat(lastLines.Select(line => $"\n      {line}")));

    /// <summary>Reports that a client has stopped with an error that the injected faults don't explain.</summary>
    public void ClientFailed(string client, string why) =>
        _findings.Add(ProblemKind.ClientFailed, $"{client} can't go on: {why}");

    /// <summary>Reports a part of the cluster that still doesn't work after the last fault.</summary>
    public void NotHealed(string what) => _findings.Add(ProblemKind.NotHealed, what);

    internal void Report(Violation? violation) => _findings.Add(violation);

    internal void Report(ProblemKind kind, string what) => _findings.Add(kind, what);

    internal void Report(Checking.Broken broken) => _findings.Add(ProblemKind.BrokenInvariant, $"{broken}");

    /// <summary>Finishes a test's pass over all records in the cluster, and reports each acknowledged record that the
    /// pass didn't find. Also remembers the smallest number of records that any pass has found, for the test's
    /// summary.</summary>
    public void EndReading(RecordReading reading)
    {
        reading.End();
        _readBack = Math.Min(_readBack, reading.Found);
    }

    /// <summary>The result of the chaos run in one line.</summary>
    public string Summary =>
        $"acknowledged {Records.Acknowledged}, read back {(_readBack == long.MaxValue ? 0 : _readBack)}, "
        + $"lost {Count(ProblemKind.Lost)}, misplaced {Count(ProblemKind.Misplaced)}, "
        + $"altered {Count(ProblemKind.Altered)}, out of order {Count(ProblemKind.OutOfOrder)}, "
        + $"duplicated {Count(ProblemKind.Duplicated)}, gone back {Count(ProblemKind.WentBack)}, "
        + $"ended by themselves {Count(ProblemKind.EndedByItself)}"
        + (Enum.GetValues<ProblemKind>().Where(kind => kind > ProblemKind.EndedByItself).Sum(Count)
            + Count(ProblemKind.NotLinearizable) is > 0 and var others
            ? $", other findings {others}"
            : "");
}
