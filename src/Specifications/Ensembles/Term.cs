using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Records what has happened during a server's current term. A term begins when the server becomes the leader
/// or starts to follow a leader.</summary>
internal sealed record Term
{
    /// <summary>The value for a server that is neither a leader nor a follower, and so has no current term.</summary>
    public static Term None { get; } = new();

    public int? Leader { get; init; }

    /// <summary>The leader's epoch, or 0 while the server doesn't know it.</summary>
    public int Epoch { get; init; }

    public bool ServesClients { get; init; }

    /// <summary>The messages that the server has exchanged with its leader, or with each of its followers. The keys are
    /// the ids of the other servers.</summary>
    public ImmutableSortedDictionary<int, Transcript> Dialogs { get; init; } =
        ImmutableSortedDictionary<int, Transcript>.Empty;

    public Transcript StartedWrites { get; init; } = Transcript.Empty;

    public Transcript FinishedWrites { get; init; } = Transcript.Empty;

    /// <summary>The epochs that followers have reported to the leader in CEPOCH messages. Each is the latest epoch that
    /// its sender had accepted.</summary>
    public ImmutableArray<int> ReportedEpochs { get; init; } = [];

    /// <summary>The voting followers that have accepted the leader's epoch with an ACKEPOCH message. A follower is
    /// added only if the epoch was new to it. A follower stays in this list even if it disconnects.</summary>
    public ImmutableArray<int> Promised { get; init; } = [];

    /// <summary>The voting followers that have acknowledged NEWLEADER, even if their links broke later.</summary>
    public ImmutableArray<int> Synchronized { get; init; } = [];

    /// <summary>The followers from which the leader has accepted a message since it last checked its quorum.</summary>
    public ImmutableSortedSet<int> Live { get; init; } = [];

    /// <summary>The zxid of the last transaction that the server has written to disk since it began to lead or follow.
    /// The value is 0 if there is none.</summary>
    public long LastAppended => FinishedWrites.Latest<Append>()?.Zxid.Value ?? 0;
}
