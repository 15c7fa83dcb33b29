namespace Reference.Chaos;

/// <summary>Compares the writes that a cluster has acknowledged with the data that clients read afterwards. Reports
/// each difference.</summary>
public sealed class Judge
{
    private readonly Findings _findings = new();
    private long _readBack = long.MaxValue;

    /// <param name="producers">The producers, in the order of their ids.</param>
    public Judge(ImmutableArray<ProducerProfile> producers)
    {
        Records = new(producers, _findings);
        Znodes = new(_findings);
        Offsets = new(_findings);
        Owners = new(_findings);
    }

    /// <summary>Checks the records.</summary>
    public RecordJudge Records { get; }

    /// <summary>Checks the znodes.</summary>
    public ZnodeJudge Znodes { get; }

    /// <summary>Checks the committed offsets.</summary>
    public OffsetJudge Offsets { get; }

    /// <summary>Checks which members of the consumer group own which partitions.</summary>
    public OwnerJudge Owners { get; }

    /// <summary>Whether there are no problems.</summary>
    public bool IsSatisfied => _findings.AreNone;

    /// <summary>Descriptions of the first few problems of each kind.</summary>
    public IReadOnlyList<string> Findings => _findings.Told;

    /// <summary>Returns the number of problems of one kind.</summary>
    public int Count(Broken kind) => _findings.Count(kind);

    /// <summary>Reports a process that ended although nobody killed it.</summary>
    public void EndedByItself(string process, int exitCode, IReadOnlyList<string> lastWords) =>
        _findings.Add(Broken.EndedByItself, $"{process} ended by itself with exit code {exitCode}; its last lines:"
            + string.Concat(lastWords.Select(line => $"\n      {line}")));

    /// <summary>Reports that a client has stopped with an error that the injected faults don't explain.</summary>
    public void ClientFailed(string client, string why) =>
        _findings.Add(Broken.ClientFailed, $"{client} can't go on: {why}");

    /// <summary>Reports a part of the cluster that still doesn't work after the last fault.</summary>
    public void NotHealed(string what) => _findings.Add(Broken.NotHealed, what);

    /// <summary>Stores how many records the test found when it read them all back. If the test reads them several
    /// times, the lowest count is kept for the summary.</summary>
    public void ReadBack(RecordReading reading)
    {
        reading.End();
        _readBack = Math.Min(_readBack, reading.Found);
    }

    /// <summary>The result of the chaos run in one line.</summary>
    public string Summary =>
        $"acknowledged {Records.Acknowledged}, read back {(_readBack == long.MaxValue ? 0 : _readBack)}, lost "
            + $"{Count(Broken.Lost)}, misplaced {Count(Broken.Misplaced)}, altered {Count(Broken.Altered)}, out of "
            + $"order {Count(Broken.OutOfOrder)}, duplicated {Count(Broken.Duplicated)}, gone back "
            + $"{Count(Broken.WentBack)}, ended by themselves {Count(Broken.EndedByItself)}"
        + (Count(Broken.Skipped) + Count(Broken.OwnedTwice) + Count(Broken.ClientFailed) + Count(Broken.NotHealed)
            + Count(Broken.NotLinearizable) is > 0 and var others ? $", other findings {others}" : "");
}
