using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Reference.Replication;

/// <summary>A set of broker ids, sorted in ascending order. Two sets are equal if they contain the same ids.</summary>
/// <remarks>The text form is that of Kafka's znodes, for example <c>[1,2,3]</c>. The set is a sorted array, because it
/// has few members and is searched on every fetch.</remarks>
[CollectionBuilder(typeof(BrokerSet), nameof(Of))]
[SuppressMessage("Naming", "CA1710", Justification = "It is a set.")]
public sealed partial class BrokerSet : IReadOnlyList<BrokerId>, IEquatable<BrokerSet>, IFingerprinted
{
    public static readonly BrokerSet Empty = new([]);

    private readonly ImmutableArray<BrokerId> _brokers;

    private BrokerSet(ImmutableArray<BrokerId> brokers) => _brokers = brokers;

    /// <summary>Returns a set of the given brokers. Their order doesn't matter, and duplicates are dropped.</summary>
    public static BrokerSet Of(ReadOnlySpan<BrokerId> brokers)
    {
        var set = Empty;
        foreach (var broker in brokers) set = set.Add(broker);
        return set;
    }

    /// <summary>Returns a set of the given brokers. Their order doesn't matter, and duplicates are dropped.</summary>
    public static BrokerSet Of(IEnumerable<BrokerId> brokers) =>
        brokers.Aggregate(Empty, (set, broker) => set.Add(broker));

    public int Count => _brokers.Length;

    public bool IsEmpty => _brokers.IsEmpty;

    /// <summary>Returns the broker at the given index. The brokers are sorted by their ids.</summary>
    public BrokerId this[int index] => _brokers[index];

    public bool Contains(BrokerId broker)
    {
        foreach (var one in _brokers) if (one == broker) return true;
        return false;
    }

    /// <summary>Returns a new set with all brokers of this set and the given broker.</summary>
    public BrokerSet Add(BrokerId broker)
    {
        var at = 0;
        while (at < Count && _brokers[at].CompareTo(broker) < 0) at++;
        return at < Count && _brokers[at] == broker ? this : new(_brokers.Insert(at, broker));
    }

    /// <summary>Returns a new set with all brokers of this set, except the given broker.</summary>
    public BrokerSet Remove(BrokerId broker) => Contains(broker) ? new(_brokers.Remove(broker)) : this;

    /// <summary>Returns all brokers that are in this set, in the given set, or in both.</summary>
    public BrokerSet Union(BrokerSet other) => other._brokers.Aggregate(this, (set, broker) => set.Add(broker));

    /// <summary>Returns the brokers of this set that aren't in the given set.</summary>
    public BrokerSet Except(BrokerSet other) => other._brokers.Aggregate(this, (set, broker) => set.Remove(broker));

    internal BrokerSet Intersection(BrokerSet other) => IsEmpty || other.IsEmpty ? Empty : Except(Except(other));

    /// <summary>Returns whether the given set contains every broker of this set.</summary>
    public bool IsSubsetOf(BrokerSet other) => _brokers.All(other.Contains);

    /// <inheritdoc/>
    public bool Equals(BrokerSet? other) =>
        other is not null && _brokers.AsSpan().SequenceEqual(other._brokers.AsSpan());

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as BrokerSet);

    /// <inheritdoc/>
    public override int GetHashCode() => (int)Fingerprint.Of(this);

    /// <inheritdoc/>
    public override string ToString() => $"[{string.Join(',', _brokers)}]";

    /// <summary>Enumerates the brokers in ascending order of their ids, without allocating memory.</summary>
    public ImmutableArray<BrokerId>.Enumerator GetEnumerator() => _brokers.GetEnumerator();

    IEnumerator<BrokerId> IEnumerable<BrokerId>.GetEnumerator() => ((IEnumerable<BrokerId>)_brokers).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => ((IEnumerable)_brokers).GetEnumerator();
}
