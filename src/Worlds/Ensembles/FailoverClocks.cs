using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Reference.Worlds.Ensembles;

/// <summary>The faults of a <see cref="Failover"/>. All but <see cref="Restart"/> last until the repair.</summary>
[Flags]
internal enum Failure : byte
{
    None = 0,

    /// <summary>The process ends, and its links close.</summary>
    Crash = 1,

    /// <summary>The process does nothing, but its links stay open.</summary>
    Freeze = 2,

    /// <summary>The server runs, but no packet gets to it or from it.</summary>
    CutOff = 4,

    /// <summary>The process ends and starts again at once.</summary>
    Restart = 8,

    /// <summary>The server's disk finishes no write.</summary>
    HungDisk = 16,

    /// <summary>The link between the other two servers breaks and stays closed.</summary>
    CutLink = 32,

    /// <summary>On all disks, each write takes longer than <c>syncLimit</c>.</summary>
    SlowDisks = 64,

    /// <summary>Any links fail, without notice.</summary>
    PartialNetwork = 128,
}

/// <summary>The timers and faults of a <see cref="Failover"/>. They hold no absolute time, so states repeat.</summary>
internal struct FailoverClocks
{
    /// <summary>For each server and each alarm that is set, the ticks until it fires.</summary>
    public PerAlarm TicksLeft;

    /// <summary>For each server, the ticks for which its disk has had writes but has finished none.</summary>
    public PerServer BusyFor;

    /// <summary>The lasting faults of each server.</summary>
    public PerServer Faults;

    /// <summary>For each server, a bit for each peer that doesn't get its packets, and a bit for each peer to which its
    /// link has been closed for that reason.</summary>
    public PerServer Drops, Closed;

    /// <summary>While the network fails in part, the number of links whose fate is still open.</summary>
    public byte FatesLeft;

    /// <summary>The number of transactions that had been proposed when the network failed in part.</summary>
    public byte EarlierWrites;

    /// <summary>Whether the run has yet to choose its first leader.</summary>
    public bool ChoosesLeader;

    /// <summary>A bit for each server that has yet to learn that its write is overdue.</summary>
    public byte Overdue;

    /// <summary>The ticks since the last fault or repair, up to the deadline.</summary>
    public byte Waited;

    public byte FaultCount;

    public bool IsWriteWanted;

    /// <summary>Whether nothing has happened since the last tick or fault.</summary>
    public bool IsTickFresh;

    public readonly Failure FaultsOf(int server) => (Failure)Faults[server];

    public readonly ulong Fingerprint(ulong ensemble)
    {
        var f = new Fingerprint(ensemble);
        var bytes = MemoryMarshal.AsBytes(new ReadOnlySpan<FailoverClocks>(in this));
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..]) f.Add(BitConverter.ToUInt64(bytes));
        foreach (var rest in bytes) f.Add(rest);
        return f.Value;
    }

    [InlineArray(Failover.MostServers * Failover.Alarms)]
    public struct PerAlarm
    {
        private byte _first;
    }

    [InlineArray(Failover.MostServers)]
    public struct PerServer
    {
        private byte _first;
    }
}
