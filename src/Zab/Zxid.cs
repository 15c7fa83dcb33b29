namespace Reference.Zab;

/// <summary>The identifier of a transaction. It consists of the leader's epoch, and the transaction's number in this
/// epoch.</summary>
/// <remarks>The epoch is in the high 32 bits, and the number is in the low 32 bits. The text <c>1.3</c> means number 3
/// of epoch 1.</remarks>
public readonly partial record struct Zxid(long Value) : IComparable<Zxid>, IFingerprinted
{
    /// <summary>The zxid of an empty history. All transactions have greater zxids.</summary>
    public static readonly Zxid Zero;

    public static Zxid Of(int epoch, uint counter) => new(((long)epoch << 32) | counter);

    /// <summary>The epoch of the leader that proposed the transaction.</summary>
    public int Epoch => (int)(Value >> 32);

    /// <summary>The number of the transaction in its epoch. The first transaction of an epoch has the number
    /// 1.</summary>
    public uint Counter => (uint)Value;

    /// <summary>Returns whether the zxid <c>next</c> can directly follow this zxid in a history. After 1.3, for
    /// example, only 1.4 or the first zxid of a later epoch can follow.</summary>
    public bool IsFollowedBy(Zxid next) =>
        next.Epoch == Epoch
            ? Counter != uint.MaxValue && next.Counter == Counter + 1
            : next.Epoch > Epoch && next.Counter == 1;

    /// <inheritdoc/>
    public int CompareTo(Zxid other) => Value.CompareTo(other.Value);

    /// <summary>Formats the zxid as text. For example, <c>1.3</c> means transaction 3 of epoch 1.</summary>
    public override string ToString() =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Epoch}.{Counter}");

    public static bool operator <(Zxid a, Zxid b) => a.Value < b.Value;

    public static bool operator >(Zxid a, Zxid b) => a.Value > b.Value;

    public static bool operator <=(Zxid a, Zxid b) => a.Value <= b.Value;

    public static bool operator >=(Zxid a, Zxid b) => a.Value >= b.Value;
}
