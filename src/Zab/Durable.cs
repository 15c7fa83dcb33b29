namespace Reference.Zab;

/// <summary>The data that a server has on disk. After a crash, the server still has this data, and nothing
/// else.</summary>
/// <param name="AcceptedEpoch">The last epoch that the server has promised to join. The paper calls it
/// <c>f.p</c>.</param>
/// <param name="CurrentEpoch">The last epoch whose initial history the server has copied completely. The paper calls it
/// <c>f.a</c>.</param>
/// <param name="History">The transactions that the server has accepted. The paper calls them <c>h_f</c>.</param>
public sealed partial record Durable(int AcceptedEpoch, int CurrentEpoch, History History) : IFingerprinted
{
    /// <summary>Whether the server is allowed to vote and to be counted in quorums. False if data may be missing from
    /// its disk.</summary>
    public bool HasVote { get; init; } = true;

    /// <summary>The voters with which the ensemble first started, or null if they are the voters in the config
    /// file.</summary>
    public ImmutableSortedSet<NodeId>? Founders { get; init; }

    /// <summary>How often in a row the server has crashed before <see cref="Peer.IsPastStartup"/> held. The host
    /// counts that. If it leaves this at 0, a server in a crash loop can keep winning elections.</summary>
    public int EarlyCrashes { get; init; }

    /// <summary>Whether the disk comes from a backup, and the server hasn't entered an epoch since. A host that sets
    /// this at a start also clears <see cref="HasVote"/>.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Whether the server already belongs to an ensemble: it has accepted an epoch, or has stored the
    /// ensemble's initial voters.</summary>
    public bool HasPast => AcceptedEpoch > 0 || Founders is not null;

    /// <summary>The empty disk of a server in a new ensemble. The server is allowed to vote, because it can't have lost
    /// any data.</summary>
    public static readonly Durable New = new(0, 0, History.Empty);

    /// <summary>The stored state of a server that starts with an empty disk. The server isn't allowed to vote, because
    /// it may have lost its data.</summary>
    public static readonly Durable Empty = New with { HasVote = false };

    /// <summary>Returns what the disk contains after the given write has finished.</summary>
    /// <remarks>A snapshot can reach the disk before the log entries that it covers. Appending such an entry changes
    /// nothing.</remarks>
    [Rule("ZAB-DISK-3")]
    public Durable After(Write write) => write switch
    {
        AcceptEpoch w => this with { AcceptedEpoch = w.Epoch },
        EnterEpoch w => this with { CurrentEpoch = w.Epoch, IsRestored = false },
        Append w => w.Zxid <= History.Base ? this : this with { History = History.Add(w.Zxid, w.Txn) },
        Truncate w => this with { History = History.TruncatedTo(w.Zxid) },
        InstallSnapshot w => this with { History = History.Of(w.Zxid, w.Content.Members) },
        AdoptFounders w => this with { Founders = w.Founders },
        GainVote => this with { HasVote = true },
    };

    /// <summary>Returns the disk's contents after a snapshot at this zxid is stored. The snapshot can be ahead of the
    /// log on disk. Its configuration then comes from <paramref name="written"/>, which includes the writes in
    /// flight.</summary>
    internal Durable WithSnapshot(Zxid zxid, Durable written) => this with
    {
        History = zxid > History.Last ? History.Of(zxid, written.History.MembersAt(zxid)) : History.TrimmedTo(zxid),
    };

    /// <inheritdoc/>
    public override string ToString() => string.Create(System.Globalization.CultureInfo.InvariantCulture,
        $"accepted {AcceptedEpoch} current {CurrentEpoch} history {History}{(IsRestored ? ", restored" : "")}"
        + $"{(HasVote ? "" : ", no vote")}");
}

/// <summary>The writes to disk that a server has started, and that may still be in progress.</summary>
/// <param name="Writes">The writes, in the order in which the server issued them.</param>
/// <param name="Abandoned">How many of the oldest writes began before the server last stopped leading or following. No
/// message waits for these writes.</param>
public sealed partial record Outstanding(Sequence<Write> Writes, int Abandoned) : IFingerprinted
{
    public static readonly Outstanding None = new([], 0);

    /// <inheritdoc/>
    public bool Equals(Outstanding? other) =>
        other is not null && Abandoned == other.Abandoned && Writes.SequenceEqual(other.Writes);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Abandoned, Writes.Count);

    /// <inheritdoc/>
    public override string ToString() => $"[{string.Join(", ", Writes)}]";
}
