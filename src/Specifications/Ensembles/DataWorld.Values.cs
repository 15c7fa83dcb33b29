using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Checks ZAB's basic data types: the order of zxids and server ids, the equality of values, and the
/// interpretation of settings.</summary>
internal sealed partial class DataWorld
{
    private static readonly Requirement
        Order = new("ZAB-ELECT-2", "zxids and server ids are ordered like numbers"),
        Parts = new("ZAB-BCAST-2", "a zxid consists of an epoch and a 32-bit counter"),
        Gaps = new("ZAB-BCAST-3", "a zxid is followed by the next zxid of its epoch, or by the first of a later epoch"),
        Equality = new("ZAB", "two values are equal if and only if all their parts are equal"),
        Delays = new("ZAB-BEAT", "each alarm waits as long as the settings say");

    private void CheckOrder()
    {
        var (a, b) = (ExtremeZxid(), ExtremeZxid());
        var (x, y) = (new NodeId(Dice.Below(3)), new NodeId(Dice.Below(3)));
        Note(() => $"compares the zxids {a} and {b}, and the server ids {x} and {y}");
        Report(Order.Same(OrderOf(a.Value, b.Value), (a < b, a <= b, a >= b, a > b, Math.Sign(a.CompareTo(b)))));
        Report(Order.Same(OrderOf(x.Value, y.Value), (x < y, x <= y, x >= y, x > y, Math.Sign(x.CompareTo(y)))));
        Report(Parts.Same((Zxids.EpochOf(a.Value), Zxids.CounterOf(a.Value)), (a.Epoch, a.Counter)));
        Report(Parts.Same(a, Zxid.Of(a.Epoch, a.Counter)));
        Report(Gaps.Same(Zxids.AreConsecutive(a.Value, b.Value), a.IsFollowedBy(b)));

        static (bool, bool, bool, bool, int) OrderOf(long a, long b) =>
            (a < b, a <= b, a >= b, a > b, Math.Sign(a - b));
    }

    private Zxid ExtremeZxid() =>
        new(Zxids.Of(Dice.AnyOf(0, 1, 2, int.MaxValue - 1), Dice.AnyOf(0u, 1u, 2u, uint.MaxValue - 1, uint.MaxValue)));

    /// <summary>Tests the <c>Equals</c> methods of ZAB's data types on pairs of values that are equal or differ in just
    /// one detail.</summary>
    private void CheckEquality()
    {
        ImmutableArray<byte> parts = [Bit(), Bit(), Bit(), Bit(), Bit()];
        var otherParts = parts.SetItem(Dice.Below(parts.Length), Bit());
        foreach (var (one, other) in ValuesOf(parts).Zip(ValuesOf(otherParts)))
        {
            Note(() => $"compares {one} with {other}");
            Report(Equality.Same(parts.SequenceEqual(otherParts), one.Equals(other)));
            Report(Equality.Same((true, false), (one.Equals(one), one.Equals(null))));
        }

        byte Bit() => (byte)Dice.Below(2);
    }

    /// <summary>Builds sample objects of several types, to test our handwritten <c>Equals</c> methods. The objects'
    /// fields are filled from <c>parts</c>, a list of zeros and ones. Changing any number in the list changes every
    /// object.</summary>
    private static object[] ValuesOf(ImmutableArray<byte> parts) =>
    [
        new Payload(parts.ToArray()),
        new AckEpoch(parts[0] == 1, parts[1], new(parts[2]), [.. parts[3..].Select(part => new Zxid(part))]),
        new Outstanding([.. parts[1..].Select(part => new AcceptEpoch(part))], parts[0]),
        new History(new(parts[0]),
            [.. Enumerable.Repeat(new Entry(new(parts[1]), new(parts[3..].ToArray())), 1 + parts[2])]),
    ];

    private void CheckSettings()
    {
        var tickMs = Dice.NumberNear(Dice.AnyOf(2, AlarmModel.MaxElectionWaitMs, int.MaxValue - 1));
        var times = new AlarmTimes(tickMs, InitLimit: Dice.AnyOf(1, 3, 10), SyncLimit: Dice.AnyOf(1, 2, 5));
        var model = new AlarmModel(tickMs, times.InitLimit, times.SyncLimit);
        var alarm = Dice.AnyIn(Enum.GetValues<Alarm>());
        Note(() => $"sets the alarm {alarm} with {times}");
        Report(Delays.Same(model.DelayMs(alarm), times.Of(alarm)));
        Report(Parts.Same(uint.MaxValue, new PeerSettings(default, []).LastCounter));
    }
}
