using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>The moments at which all faults of a <see cref="Failover"/> can end.</summary>
internal enum Repair { Never, AfterDeadline, AnyTime }

/// <summary>An ensemble's state, as far as a world with clocks needs more than <see cref="IZabFrame"/> has.</summary>
internal interface ITimedFrame : IZabFrame
{
    /// <summary>A bit for each alarm that the steps of this move have set.</summary>
    int SetAlarms { get; }
}

/// <summary>The moves of an ensemble that has a leader, a write in flight, and then faults. Nothing limits its terms
/// or epochs. From a deadline after the last fault or repair on, it must have a leader that has committed a new
/// write.</summary>
/// <remarks>A tick is one heartbeat interval. First the alarms that are due fire. Messages and writes take less than a
/// tick, so they come in every order, and the clock ticks again when nothing else can happen.</remarks>
/// <param name="Faults">What the first fault may be, what the second may be, and so on. A crash, a freeze or a cut-off
/// hits the leader, at any moment. The other faults hit any server, when all is quiet.</param>
/// <param name="Repair">When the faults can end. All three servers must then serve. A repair after the deadline
/// brings a new write, which races with the returning server.</param>
/// <param name="Deadline">The ticks that the ensemble has after each fault and after the repair.</param>
internal sealed partial record Failover(ImmutableArray<Failure> Faults, Repair Repair, int Deadline)
{
    public const int MostServers = 5, Alarms = (int)Alarm.LeaderSilent + 1, InitLimit = 8, SyncLimit = 2;

    public static readonly int Tick = ZabMoves.Kinds.Count, Strike = Tick + 1, Mend = Tick + 2, Stall = Tick + 3,
        Begin = Tick + 4, Fate = Tick + 5, Close = Tick + 6;

    public static readonly IReadOnlyList<string> Kinds =
        [.. ZabMoves.Kinds, "tick", "!fault", "faults end", "stall", "first leader", "fate of a link", "link closes"];

    public const Failure OfLeader = Failure.Crash | Failure.Freeze | Failure.CutOff;

    /// <summary>Only <see cref="Failure.PartialNetwork"/> can hit more than three.</summary>
    public int Servers { get; init; } = 3;

    /// <summary>Whether the search may use two reductions that can hide a bug: a vote replaces one that still waits,
    /// and the hash leaves out the checker's history.</summary>
    public bool MayLoseRuns { get; init; }

    public static int TicksOf(Alarm alarm) => alarm switch
    {
        Alarm.ElectionResend or Alarm.ElectionSettles or Alarm.Heartbeat => 1,
        Alarm.Discovery or Alarm.Synchronization => InitLimit,
        _ => SyncLimit,
    };

    /// <summary>Returns the clocks of an ensemble whose alarms have just been set.</summary>
    public FailoverClocks ClocksOf(ZabWorld running)
    {
        var clocks = new FailoverClocks { IsWriteWanted = true, IsTickFresh = true };
        for (var i = 0; i < Servers; i++) Restart(ref clocks, i, running.Servers[i].Alarms);
        return clocks;
    }

    private static bool Runs(in FailoverClocks c, int i) => !Has(c, i, Failure.Crash | Failure.Freeze);

    /// <summary>Returns whether both servers run, and packets can pass between them.</summary>
    public static bool Reach(in FailoverClocks c, int a, int b) => Runs(c, a) && Runs(c, b)
        && !Has(c, a, Failure.CutOff) && !Has(c, b, Failure.CutOff) && !IsCut(c, a, b);

    public void Moves<TFrame>(ref TFrame f, in FailoverClocks c, List<Move> moves) where TFrame : struct, ITimedFrame
    {
        var first = moves.Count;
        for (var i = 0; i < Servers && c.ChoosesLeader; i++) moves.Add(new(Begin, i));
        if (c.FatesLeft > 0) AddFates(c, moves);
        if (c.Waited > SyncLimit) AddClosings(c, moves);
        if (moves.Count > first) return;

        for (var i = 0; i < Servers && moves.Count == first; i++)
            if (Runs(c, i)) AddDueTimers(f.Server(i), c, i, moves);
        for (var i = moves.Count == first ? 0 : Servers; i < Servers; i++)
            if (Runs(c, i)) AddOtherEvents(ref f, c, i, moves);
        var isIdle = moves.Count == first;
        if (isIdle) moves.Add(new(Tick, 0));
        AddClosings(c, moves);
        if (c.FaultCount < Faults.Length) AddFaults(ref f, c, isIdle, moves);
        else if (MayMend(c, isIdle)) moves.Add(new(Mend, 0));
    }

    /// <summary>Carries out one of the <see cref="Moves"/>.</summary>
    public void Take<TFrame>(ref TFrame f, ref FailoverClocks c, Move move) where TFrame : struct, ITimedFrame
    {
        var i = move.Owner;
        c.IsTickFresh = move.Kind == Tick || move.Kind == Strike || move.Kind >= Begin;
        if (move.Kind == Tick) Age(ref f, ref c);
        else if (move.Kind == Strike) Break(ref f, ref c, i, (Failure)move.Other, kept: move.Detail);
        else if (move.Kind == Fate || move.Kind == Close) OnLink(ref f, ref c, move);
        else if (move.Kind == Mend)
        {
            (c.Faults, c.Drops, c.Closed, c.Waited) = (default, default, default, 0);
            c.IsWriteWanted |= Repair == Repair.AfterDeadline;
        }
        else if (move.Kind == Stall)
        {
            c.Overdue &= (byte)~(1 << i);
            f.Do(i, LocalMove.Overdue, 0);
        }
        else if (move.Kind == ZabMoves.Propose)
        {
            c.IsWriteWanted = false;
            var leader = f.Server(i).State!;
            f.Do(i, LocalMove.Propose, 100 * leader.Epoch + leader.Durable.History.Entries.Count);
        }
        else ZabMoves.Take(ref f, move);

        if (move.Kind == ZabMoves.Persist) ForgetDisk(ref c, i);
        Restart(ref c, i, f.SetAlarms);
        Reconnect(ref f, c);
    }

    /// <summary>Returns whether a leader has committed all writes, one of its own epoch among them. All servers must
    /// have applied them, or a quorum while a fault lasts.</summary>
    public bool Works<TFrame>(ref TFrame f, in FailoverClocks c) where TFrame : struct, ITimedFrame
    {
        for (var i = 0; i < Servers && !c.IsWriteWanted; i++)
        {
            if (f.Server(i).State is not { IsEstablished: true } leader) continue;
            if (leader.LastZxid.Epoch != leader.Epoch) continue;
            var serving = 0;
            for (var j = 0; j < Servers; j++)
                if (f.Server(j).State is { } s && s.Delivered == leader.LastZxid && Reach(c, i, j)
                    && (j == i || Liveness.ServesUnder(s, leader)))
                    serving++;
            if (serving >= (HasFaults(c) ? Servers / 2 + 1 : Servers)) return true;
        }
        return false;
    }

    public static bool HasFaults(in FailoverClocks c) => (c.Faults[0] | c.Faults[1] | c.Faults[2]) != 0;

    private static bool Has(in FailoverClocks c, int i, Failure fault) => (c.FaultsOf(i) & fault) != 0;

    private static void AddDueTimers(ZabServer server, in FailoverClocks c, int i, List<Move> moves)
    {
        for (var alarm = 0; alarm < Alarms; alarm++)
            if ((server.Alarms >> alarm & 1) != 0 && c.TicksLeft[i * Alarms + alarm] == 0)
                moves.Add(new(ZabMoves.Fire, i, 0, alarm));
        if ((c.Overdue >> i & 1) != 0) moves.Add(new(Stall, i));
    }

    private void AddOtherEvents<TFrame>(ref TFrame f, in FailoverClocks c, int i, List<Move> moves)
        where TFrame : struct, ITimedFrame
    {
        var server = f.Server(i);
        if (server.State is not { } state)
        {
            moves.Add(new(ZabMoves.Restart, i));
            return;
        }
        for (var j = 0; j < Servers; j++)
            if (j != i && !f.Link(i, j).Queue(Links.End(i, j)).IsEmpty && !Drops(c, j, i)
                && !Has(c, i, Failure.CutOff) && !Has(c, j, Failure.CutOff))
                moves.Add(new(ZabMoves.Deliver, i, j));
        if (!server.Pending.IsEmpty && !Has(c, i, Failure.HungDisk)
            && (!Has(c, i, Failure.SlowDisks) || c.BusyFor[i] > SyncLimit))
        {
            if (server.Pending.Count > 1 && !Has(c, i, Failure.SlowDisks)) moves.Add(new(ZabMoves.Persist, i, 0, 1));
            moves.Add(new(ZabMoves.Persist, i, 0, server.Pending.Count));
        }
        if (state.IsEstablished && (c.IsWriteWanted || state.LastZxid.Epoch != state.Epoch))
            moves.Add(new(ZabMoves.Propose, i));
    }

    private void AddFaults<TFrame>(ref TFrame f, in FailoverClocks c, bool isIdle, List<Move> moves)
        where TFrame : struct, ITimedFrame
    {
        if (CutsLinks) moves.Add(new(Strike, 0, (int)Failure.PartialNetwork));
        for (var i = 0; i < Servers; i++)
            for (var fault = Failure.Crash; fault <= Failure.SlowDisks; fault = (Failure)((int)fault << 1))
            {
                if ((Faults[c.FaultCount] & fault) == 0 || !(isIdle || (fault & OfLeader) != 0)) continue;
                if (!MayStrike(f.Server(i), c, i, fault)) continue;
                var outcomes = fault is Failure.Crash or Failure.Restart ? (f.Server(i).Pending.Count + 1) << 2 : 1;
                for (var kept = 0; kept < outcomes; kept++) moves.Add(new(Strike, i, (int)fault, kept));
            }
    }

    /// <summary>Two servers with working disks must still reach each other.</summary>
    private static bool MayStrike(ZabServer server, in FailoverClocks c, int i, Failure fault) => fault switch
    {
        _ when (fault & OfLeader) != 0 => server.State is { Leading: not null },
        Failure.SlowDisks => i == 0,
        Failure.Restart => !Has(c, i, Failure.HungDisk),
        Failure.HungDisk when ((Failure)(c.Faults[0] | c.Faults[1] | c.Faults[2]) & fault) != 0 => false,
        _ => !Has(c, i, Failure.HungDisk | Failure.CutLink),
    };

    /// <summary>A repair's effects can be late, so one right after a tick or fault stands for all later moments until
    /// the servers are idle.</summary>
    private bool MayMend(in FailoverClocks c, bool isIdle) => HasFaults(c) && Repair switch
    {
        Repair.AnyTime => isIdle || c.IsTickFresh,
        Repair.AfterDeadline => isIdle && c.Waited > Deadline,
        _ => false,
    };

    /// <summary>After a crash, the lowest two bits of <paramref name="kept"/> say for each peer whether the messages to
    /// it still arrive. The others say how many of the writes in flight are on the disk.</summary>
    private void Break<TFrame>(ref TFrame f, ref FailoverClocks c, int i, Failure fault, int kept)
        where TFrame : struct, ITimedFrame
    {
        (c.FaultCount, c.Waited) = ((byte)(c.FaultCount + 1), 0);
        c.IsWriteWanted |= (fault & (OfLeader | Failure.Restart)) == 0;
        for (var each = 0; each < Servers; each++)
            if (fault == Failure.SlowDisks || (each == i && fault != Failure.Restart)) c.Faults[each] |= (byte)fault;
        var (a, b) = ((i + 1) % Servers, (i + 2) % Servers);
        if (fault == Failure.CutLink) OnLink(ref f, ref c, new(Close, a, b));
        if (fault == Failure.PartialNetwork) c.FatesLeft = (byte)Pairs.Count();
        for (var each = 0; each < Servers && fault == Failure.PartialNetwork; each++)
            c.EarlierWrites = (byte)Math.Max(c.EarlierWrites, f.Server(each).State!.LastZxid.Counter);
        if (fault is not (Failure.Crash or Failure.Restart)) return;

        f.OnLink(i, a, LinkMove.Crash, Links.End(i, a) | (kept & 1) << 1);
        f.OnLink(i, b, LinkMove.Crash, Links.End(i, b) | kept & 2);
        f.Do(i, LocalMove.Crash, kept >> 2);
        ForgetDisk(ref c, i);
        for (var alarm = 0; alarm < Alarms; alarm++) c.TicksLeft[i * Alarms + alarm] = 0;
    }

    private void Age<TFrame>(ref TFrame f, ref FailoverClocks c) where TFrame : struct, ITimedFrame
    {
        c.Waited = (byte)(c.FaultCount == 0 ? Deadline + 1 : Math.Min(c.Waited + 1, Deadline + 1));
        foreach (ref var left in (Span<byte>)c.TicksLeft) left = (byte)Math.Max(0, left - 1);
        for (var i = 0; i < Servers; i++)
            if (!f.Server(i).Pending.IsEmpty && c.BusyFor[i] <= InitLimit && ++c.BusyFor[i] is SyncLimit or InitLimit)
                c.Overdue |= (byte)(1 << i);
        if (Repair != Repair.Never || c.Waited <= Deadline) return;

        // A server that is cut off for good would otherwise fill its links without end.
        foreach (var (a, b) in Pairs)
            if ((Has(c, a, Failure.CutOff) || Has(c, b, Failure.CutOff)) && f.Link(a, b).CanBreak)
                f.OnLink(a, b, LinkMove.Break, 0);
    }

    private static void ForgetDisk(ref FailoverClocks c, int i) =>
        (c.BusyFor[i], c.Overdue) = (0, (byte)(c.Overdue & ~(1 << i)));

    private static void Restart(ref FailoverClocks c, int i, int alarms)
    {
        for (var alarm = 0; alarm < Alarms; alarm++)
            if ((alarms >> alarm & 1) != 0) c.TicksLeft[i * Alarms + alarm] = (byte)TicksOf((Alarm)alarm);
    }

    /// <summary>Begins to open each link that can open. Each end learns of it by a packet, which can be late.</summary>
    private void Reconnect<TFrame>(ref TFrame f, in FailoverClocks c) where TFrame : struct, ITimedFrame
    {
        for (var a = 0; a < Servers; a++)
            for (var b = 0; b < Servers; b++)
                if (a != b && f.Link(a, b) is var link && !link.IsOpen(Links.End(a, b))
                    && link.Queue(Links.End(a, b)) is [Packet.Down] && f.Server(a).State is not null)
                    f.Deliver(a, b);    // The server has closed this link itself.
        for (var a = 0; a < Servers; a++)
            for (var b = a + 1; b < Servers; b++)
                if (f.Link(a, b).CanConnect && Reach(c, a, b) && f.Server(a).State is not null
                    && f.Server(b).State is not null)
                    f.OnLink(a, b, LinkMove.Connect, 0);
    }
}
