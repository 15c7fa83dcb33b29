namespace Reference.Zab;

/// <summary>A transaction in a server's history, with the zxid that identifies the transaction.</summary>
public readonly partial record struct Entry(Zxid Zxid, Payload Txn) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => Zxid.ToString();
}

/// <summary>The transactions that a server has accepted, in the order of their zxids. Transactions up to the zxid
/// <c>Base</c> exist only in a snapshot.</summary>
/// <remarks>A history is immutable. To add a transaction costs O(1), and to find a zxid costs O(log n).</remarks>
public sealed partial record History(Zxid Base, Sequence<Entry> Entries) : IFingerprinted
{
    public static readonly History Empty = new(Zxid.Zero, []);

    /// <summary>The zxid of the last transaction in this history, even if this transaction exists only in the
    /// snapshot.</summary>
    public Zxid Last => Entries.Count == 0 ? Base : Entries[Entries.Count - 1].Zxid;

    /// <summary>The configurations in this history, oldest first: the snapshot's, if it has one, and then those that
    /// reconfigs have logged.</summary>
    public Sequence<MemberConfig> Configurations { get; init; } = [];

    /// <summary>The latest configuration, or null if there has never been a reconfig.</summary>
    public MemberConfig? Members => Configurations.IsEmpty ? null : Configurations[^1];

    /// <summary>Creates a history that has only a snapshot, and no later transactions.</summary>
    public static History Of(Zxid snapshot, MemberConfig? members) =>
        new(snapshot, []) { Configurations = members is null ? [] : [members] };

    /// <summary>Returns the configuration that applied at this zxid, or null if there was no reconfig before. The zxid
    /// must not be before <see cref="Base"/>.</summary>
    public MemberConfig? MembersAt(Zxid zxid) => ConfigurationsUpTo(zxid) is > 0 and var count
        ? Configurations[count - 1]
        : null;

    /// <summary>Returns a copy of this history that has the new transaction at its end.</summary>
    public History Add(Zxid zxid, Payload txn) => this with
    {
        Entries = Entries.Add(new(zxid, txn)),
        Configurations = txn.Members is { } members ? Configurations.Add(members) : Configurations,
    };

    /// <summary>Removes all transactions after this zxid, and returns the new history.</summary>
    public History TruncatedTo(Zxid zxid) => new(Base, Entries.RemoveLast(Entries.Count - IndexAfter(zxid)))
    {
        Configurations = Configurations.RemoveLast(Configurations.Count - ConfigurationsUpTo(zxid)),
    };

    /// <summary>Removes the transactions up to this zxid, because a snapshot now contains them. Returns the new
    /// history.</summary>
    public History TrimmedTo(Zxid zxid) => zxid <= Base ? this : new(zxid, Entries.RemoveFirst(IndexAfter(zxid)))
    {
        Configurations = Configurations.RemoveFirst(Math.Max(0, ConfigurationsUpTo(zxid) - 1)),
    };

    /// <summary>Returns whether this zxid belongs to a transaction in <c>Entries</c>, or is the last zxid of the
    /// snapshot.</summary>
    public bool Contains(Zxid zxid)
    {
        if (zxid == Base) return true;
        var index = IndexAfter(zxid) - 1;
        return index >= 0 && Entries[index].Zxid == zxid;
    }

    /// <summary>Returns the index in <c>Entries</c> of the first transaction after this zxid, or the length of
    /// <c>Entries</c> if there is no such transaction.</summary>
    public int IndexAfter(Zxid zxid)
    {
        var count = Entries.Count;
        if (count == 0) return 0;
        var last = Entries[count - 1].Zxid;
        if (zxid >= last) return count;
        // The numbers of an epoch have no gap, so the index can be computed if the zxid belongs to the last epoch.
        if (zxid.Epoch == last.Epoch && last.Counter - zxid.Counter is var back && back < count
            && Entries[count - 1 - (int)back].Zxid == zxid)
            return count - (int)back;
        int low = 0, high = count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (Entries[middle].Zxid <= zxid) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    /// <summary>For each epoch in this history, returns the zxid of the epoch's last transaction. The zxids are in
    /// ascending order.</summary>
    public ImmutableArray<Zxid> EpochEnds()
    {
        var ends = ImmutableArray.CreateBuilder<Zxid>();
        for (var end = Last; ; end = PreviousEpochEnd(end))
        {
            ends.Insert(0, end);
            if (end.Epoch == Base.Epoch) return ends.ToImmutable();
        }
    }

    /// <summary>Returns the last zxid in this history that belongs to an earlier epoch than the given zxid.</summary>
    private Zxid PreviousEpochEnd(Zxid end)
    {
        var index = IndexAfter(Zxid.Of(end.Epoch, 0));
        return index == 0 ? Base : Entries[index - 1].Zxid;
    }

    private int ConfigurationsUpTo(Zxid zxid)
    {
        var count = Configurations.Count;
        while (count > 0 && Configurations[count - 1].At > zxid) count--;
        return count;
    }

    /// <inheritdoc/>
    public bool Equals(History? other) =>
        other is not null && Base == other.Base && MembersAt(Base) == other.MembersAt(Base)
        && Entries.Count == other.Entries.Count && Entries.SequenceEqual(other.Entries);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Base, Last);

    /// <summary>Formats the history as text, such as <c>1.2| 1.3 2.1</c>. The bar separates the snapshot's last zxid
    /// from the zxids of later transactions.</summary>
    public override string ToString() => $"{Base}|{string.Concat(Entries.Select(e => $" {e.Zxid}"))}";
}
