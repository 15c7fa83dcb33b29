using Reference.Checking.Observed;

namespace Reference.Chaos;

/// <summary>The kinds of problems that the commands <c>chaos</c> and <c>simulate</c> can find in a
/// cluster.</summary>
public enum ProblemKind
{
    /// <summary>Acknowledged data no longer exists.</summary>
    Lost,

    /// <summary>A record was acknowledged, but was later found in a different partition or at a different
    /// offset.</summary>
    Misplaced,

    /// <summary>The content of a record or znode differs from what was written.</summary>
    Altered,

    /// <summary>The records of a producer aren't in the order in which it sent them.</summary>
    OutOfOrder,

    /// <summary>A record of an idempotent producer exists twice.</summary>
    Duplicated,

    /// <summary>A znode or a committed offset has reverted to an earlier value.</summary>
    WentBack,

    /// <summary>Several clients have read and written one znode, and no sequential order of their operations could
    /// produce the responses that they got.</summary>
    NotLinearizable,

    /// <summary>A process ended although nobody killed it.</summary>
    EndedByItself,

    /// <summary>The kind of problem in which something is never delivered. Either a consumer group skips acknowledged
    /// records, or a watch fails to report a change.</summary>
    Skipped,

    /// <summary>Two members of the consumer group got the same partition in the same generation.</summary>
    OwnedTwice,

    /// <summary>A client got an error that the injected faults don't explain.</summary>
    ClientFailed,

    /// <summary>The cluster hasn't recovered after the last fault.</summary>
    NotHealed,

    /// <summary>A request succeeded although its sender had been replaced, or lacked the permission.</summary>
    NotFenced,

    /// <summary>A server's state machine broke one of its invariants.</summary>
    BrokenInvariant,
}

/// <summary>Collects the problems that the commands <c>chaos</c> and <c>simulate</c> find. Counts all problems, but
/// describes only the first few of each kind. This class is thread-safe.</summary>
public sealed class Findings
{
    private const int MaxPerKind = 5;

    private readonly object _gate = new();
    private readonly int[] _counts = new int[Enum.GetValues<ProblemKind>().Length];
    private readonly List<string> _descriptions = [];
    private volatile bool _hasAny;

    /// <summary>Whether there are no problems.</summary>
    public bool IsEmpty => !_hasAny;

    /// <summary>Descriptions of the first few problems of each kind.</summary>
    public IReadOnlyList<string> Descriptions
    {
        get
        {
            lock (_gate) return [.. _descriptions];
        }
    }

    /// <summary>Returns the number of problems of one kind.</summary>
    public int Count(ProblemKind kind)
    {
        lock (_gate) return _counts[(int)kind];
    }

    /// <summary>Adds a problem.</summary>
    public void Add(ProblemKind kind, string what)
    {
        lock (_gate)
            if (++_counts[(int)kind] <= MaxPerKind) _descriptions.Add(what);
        _hasAny = true;
    }

    /// <summary>Adds a violation, if there is one. <c>where</c> says where a client has read.</summary>
    internal void Add(Violation? violation, string? where = null)
    {
        if (violation is null) return;
        Add(Enum.Parse<ProblemKind>($"{violation.Harm}"),
            where is null ? violation.Facts : $"{where}: {violation.Facts}");
    }
}
