using System.Numerics;
using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>A simulated ensemble in which every server has a clock. The simulation checks that a healthy leader keeps
/// leading, and that servers soon stop following a dead leader.</summary>
/// <remarks>No two clocks differ by more than a tick. A server's clock can't tick while a message, disk write or timer
/// is due at the server, or while the server can open a connection. A timer fires exactly at its deadline. A paused
/// server handles no input, but its clock runs. After the pause, the server handles all overdue events before the next
/// tick. A long pause also models a server that dies without closing its connections.</remarks>
/// <param name="Ensemble">The servers and their connections.</param>
/// <param name="Setup">The delays of this simulation.</param>
/// <param name="Clocks">The clock of each server.</param>
/// <param name="Arrivals">The number of ticks that each packet in flight may still take, on the receiver's clock. There
/// is a list for each pair of sender and receiver.</param>
/// <param name="HealthyFor">For each leader and follower: how long they have worked together without a fault, in ticks
/// of the leader's clock.</param>
/// <param name="DownFor">For each pair of servers: how long the first has been down or paused, in ticks of the second
/// server's clock.</param>
/// <param name="Pauses">The number of times that a server may still be paused.</param>
public sealed partial record TimedZab(
    ZabWorld Ensemble, [NotInFingerprint("the same in every state of a run")] TimedSetup Setup,
    ImmutableArray<ServerClock> Clocks, ImmutableArray<ImmutableArray<int>> Arrivals,
    ImmutableArray<int> HealthyFor, ImmutableArray<int> DownFor, int Pauses)
    : IWorld<TimedZab>, IEndsQuietly
{
    private static readonly int Tick = ZabMoves.Kinds.Count, Pause = Tick + 1, Wake = Tick + 2;

    private static readonly int AlarmCount = Enum.GetValues<Alarm>().Length;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } = [.. ZabMoves.Kinds, "tick", "!pause", "goes on"];

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } =
    [
        .. ZabWorld.Goals, "a leader stepped down for want of a quorum", "a follower left a silent leader",
        "led while its quorum came and went", "eight periods passed",
    ];

    /// <inheritdoc/>
    public Broken? Broken { get; private init; }

    /// <inheritdoc/>
    public ulong Reached { get; private init; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Trail { get; private init; } = [];

    /// <summary>The time on the clock of the slowest server, in ticks.</summary>
    [NotInFingerprint("only a goal reads this time, and everything else depends on the time that is left")]
    public int Now { get; private init; }

    /// <summary>A crashed server stays down. A pause may end, because time stops at the longest one.</summary>
    QuietEnd IEndsQuietly.QuietEnd => new(Tick, Clocks.Length * (Math.Max(Setup.JoiningLimit, Setup.LeaderLimit) + 2),
        move => move.Kind != ZabMoves.Restart);

    /// <summary>Adds clocks to a simulated ensemble that already has a leader. Every timer starts with its full
    /// timeout.</summary>
    public static TimedZab Of(ZabWorld running, TimedSetup setup)
    {
        var n = running.Servers.Length;
        var clock = new ServerClock(0, [.. Enumerable.Range(0, AlarmCount).Select(a => setup.TicksOf((Alarm)a))],
            setup.DiskTicks, IsPaused: false, PausedFor: 0, MinPause: 0, NoQuorumFor: 0);
        var world = new TimedZab(running, setup, [.. Enumerable.Repeat(clock, n)],
            [.. Enumerable.Repeat(ImmutableArray<int>.Empty, n * n)], [.. new int[n * n]], [.. new int[n * n]],
            setup.Pauses);
        return world.WithArrivals(running, deliveredPair: -1);
    }

    /// <inheritdoc/>
    public void Moves(List<Move> moves)
    {
        var n = Clocks.Length;
        var from = moves.Count;
        Ensemble.Moves(moves);
        for (var m = moves.Count - 1; m >= from; m--)
            if (!Allows(moves[m])) moves.RemoveAt(m);
        for (var i = 0; i < n; i++)
        {
            if (MayTick(i)) moves.Add(new(Tick, i));
            if (MayResume(i)) moves.Add(new(Wake, i));
            if (Pauses == 0 || !IsUp(i)) continue;
            moves.Add(new(Pause, i));
            moves.Add(new(Pause, i, 0, Setup.LongestPause));
        }
    }

    /// <inheritdoc/>
    public TimedZab? After(Move move)
    {
        var i = move.Owner;
        if (move.Kind == Tick) return MayTick(i) ? AfterTick(i) : null;
        if (move.Kind == Wake)
        {
            if (!MayResume(i)) return null;
            var clock = Clocks[i] with { IsPaused = false, PausedFor = 0, MinPause = 0 };
            return Check(this with { Clocks = Clocks.SetItem(i, clock), Trail = [$"{i + 1} continues"] }, -1);
        }
        if (move.Kind == Pause)
        {
            if (Pauses <= 0 || !IsUp(i)) return null;
            var paused = this with
            {
                Pauses = Pauses - 1,
                Clocks = Clocks.SetItem(i, Clocks[i] with { IsPaused = true, MinPause = move.Detail }),
                Trail = [$"{i + 1} is paused{(move.Detail > 0 ? $" for {move.Detail} ticks" : "")}"],
            };
            return Check(paused, -1);
        }
        return Apply(move, static (ensemble, move) => ensemble.After(move));
    }

    /// <summary>Applies an event to the simulated ensemble. Also sets a deadline for each timer, disk write and message
    /// that the event starts.</summary>
    private TimedZab? Apply(Move move, Func<ZabWorld, Move, ZabWorld?> take)
    {
        if (!Allows(move)) return null;
        var i = move.Owner;

        // Clear the server's other timers during the event, to reveal which timers the event sets.
        var fired = move.Kind is ZabMoves.Fire or ZabMoves.TimeOut ? 1 << move.Detail : 0;
        var before = Ensemble.Servers[i];
        var cleared = Ensemble with { Servers = Ensemble.Servers.SetItem(i, before with { Alarms = fired }) };
        if (take(cleared, move) is not { } after) return null;
        var set = after.Servers[i].Alarms;
        var kept = after.Servers[i].State is null || move.Kind == ZabMoves.Restart ? 0 : before.Alarms & ~fired;
        after = after with { Servers = after.Servers.SetItem(i, after.Servers[i] with { Alarms = kept | set }) };

        var left = Clocks[i].AlarmTicks;
        for (; set != 0; set &= set - 1)
        {
            var alarm = BitOperations.TrailingZeroCount(set);
            left = left.SetItem(alarm, Setup.TicksOf((Alarm)alarm));
        }
        var clock = Clocks[i] with
        {
            AlarmTicks = left,
            DiskTicks = before.Pending.IsEmpty || move.Kind == ZabMoves.Persist ? Setup.DiskTicks : Clocks[i].DiskTicks,
        };
        var next = (this with { Ensemble = after, Clocks = Clocks.SetItem(i, clock), Trail = after.Trail })
            .WithArrivals(Ensemble, move.Kind == ZabMoves.Deliver ? move.Other * Clocks.Length + i : -1);
        return Check(next, i);
    }

    /// <inheritdoc/>
    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(Ensemble.Fingerprint(seed));
        Ensemble.Observed.AddTo(ref f);
        for (var i = 0; i < Clocks.Length; i++)
            Clocks[i].AddTo(ref f, Ensemble.Servers[i].Alarms, Ensemble.Servers[i].Pending.IsEmpty);
        foreach (var arrivals in Arrivals)
            foreach (var left in arrivals) f.Add(left);
        foreach (var ticks in HealthyFor) f.Add(ticks);
        foreach (var ticks in DownFor) f.Add(ticks);
        f.Add(Pauses);
        return f.Value;
    }

    private bool MayResume(int i) => Clocks[i].IsPaused && Clocks[i].PausedFor >= Clocks[i].MinPause;

    private bool IsUp(int i) => Ensemble.Servers[i].State is not null && !Clocks[i].IsPaused;

    /// <summary>Returns whether an event may happen now. For example, a paused server can't receive a
    /// message.</summary>
    private bool Allows(Move move) => move.Kind switch
    {
        ZabMoves.Restart or ZabMoves.Crash => !Clocks[move.Owner].IsPaused,
        ZabMoves.Connect => IsUp(move.Owner) && IsUp(move.Other),
        ZabMoves.Persist => IsUp(move.Owner) && move.Detail == Ensemble.Servers[move.Owner].Pending.Count,
        ZabMoves.Fire or ZabMoves.TimeOut => IsUp(move.Owner) && Clocks[move.Owner].AlarmTicks[move.Detail] == 0,
        ZabMoves.Break => true,
        _ => IsUp(move.Owner),
    };

    private bool MayTick(int i)
    {
        if (Clocks[i].Ahead > 0) return false;
        if (Clocks[i].IsPaused) return Clocks[i].PausedFor < Setup.LongestPause;
        if (Ensemble.Servers[i].State is null) return true;
        if (!Ensemble.Servers[i].Pending.IsEmpty && Clocks[i].DiskTicks == 0) return false;
        for (var alarms = Ensemble.Servers[i].Alarms; alarms != 0; alarms &= alarms - 1)
            if (Clocks[i].AlarmTicks[BitOperations.TrailingZeroCount(alarms)] == 0) return false;
        for (var j = 0; j < Clocks.Length; j++)
        {
            if (j == i) continue;
            if (Arrivals[j * Clocks.Length + i] is [0, ..]) return false;
            if (IsUp(j) && Ensemble.Links.CanConnect(i, j)) return false;
        }
        return true;
    }

    /// <summary>Advances the clock of one server by a tick. All other clocks must tick before this clock can tick
    /// again.</summary>
    private TimedZab AfterTick(int i)
    {
        var n = Clocks.Length;
        var (arrivals, steady, gone) = (Arrivals, HealthyFor, DownFor);
        for (var j = 0; j < n; j++)
        {
            if (j == i) continue;
            if (!arrivals[j * n + i].IsEmpty)
                arrivals = arrivals.SetItem(j * n + i, [.. arrivals[j * n + i].Select(left => Math.Max(0, left - 1))]);
            if (IsHealthyPair(i, j))
                steady = steady.SetItem(i * n + j, Math.Min(steady[i * n + j] + 1, Setup.ContactTicks));
            if (IsUp(i) && !IsUp(j))
                gone = gone.SetItem(j * n + i, Math.Min(gone[j * n + i] + 1, Setup.JoiningLimit + 1));
        }
        var own = Clocks[i];
        own = own with
        {
            Ahead = 1,
            AlarmTicks = [.. own.AlarmTicks.Select(left => Math.Max(0, left - 1))],
            DiskTicks = Math.Max(0, own.DiskTicks - 1),
            PausedFor = own.IsPaused ? own.PausedFor + 1 : 0,
            NoQuorumFor = IsUp(i) && Ensemble.Servers[i].State!.IsEstablished && !HasQuorum(i)
                ? Math.Min(own.NoQuorumFor + 1, Setup.LeaderLimit + 1)
                : 0,
        };
        var clocks = Clocks.SetItem(i, own);
        var all = clocks.All(c => c.Ahead > 0);
        if (all) clocks = [.. clocks.Select(c => c with { Ahead = 0 })];
        var next = this with
        {
            Clocks = clocks,
            Arrivals = arrivals,
            HealthyFor = steady,
            DownFor = gone,
            Now = all ? Now + 1 : Now,
            Trail = [$"the clock of {i + 1} ticks"],
        };
        return Check(next, -1);
    }

    /// <summary>Gives each newly sent message a deadline for its arrival. Removes the deadlines of messages that have
    /// arrived or were lost.</summary>
    private TimedZab WithArrivals(ZabWorld before, int deliveredPair)
    {
        var n = Clocks.Length;
        var arrivals = Arrivals;
        for (var from = 0; from < n; from++)
            for (var to = 0; to < n; to++)
            {
                var pair = from * n + to;
                if (from == to) continue;
                var isSameLink = ReferenceEquals(before.Links.Between(from, to), Ensemble.Links.Between(from, to));
                if (isSameLink && arrivals[pair].Length == Ensemble.Links.Queue(from, to).Count) continue;
                var (left, count) = (arrivals[pair], Ensemble.Links.Queue(from, to).Count);
                if (pair == deliveredPair && !left.IsEmpty) left = left.RemoveAt(0);
                if (count < left.Length) left = left[..count];
                if (count > left.Length)
                    left = left.AddRange(Enumerable.Repeat(Setup.MessageTicks, count - left.Length));
                if (left != arrivals[pair]) arrivals = arrivals.SetItem(pair, left);
            }
        return this with { Arrivals = arrivals };
    }
}

/// <summary>A simulated server's clock. It counts down the ticks until the server's timers fire and its disk writes
/// finish.</summary>
/// <param name="Ahead">1 if this clock is a tick ahead of the slowest clock, and otherwise 0.</param>
/// <param name="AlarmTicks">The number of ticks until each alarm fires, if it is set.</param>
/// <param name="DiskTicks">The number of ticks that the writes in flight may still take.</param>
/// <param name="IsPaused">Whether the server is paused.</param>
/// <param name="PausedFor">The number of ticks since the pause began.</param>
/// <param name="MinPause">The minimum length of the current pause, in ticks.</param>
/// <param name="NoQuorumFor">The number of ticks for which the server has been an established leader without a
/// quorum.</param>
public sealed record ServerClock(int Ahead, ImmutableArray<int> AlarmTicks, int DiskTicks, bool IsPaused, int PausedFor,
    int MinPause, int NoQuorumFor)
{
    /// <summary>Adds a server's clock and deadlines to the hash of the simulation's state. Omits deadlines that can't
    /// affect the rest of the run.</summary>
    /// <remarks>The omitted deadlines belong to timers that aren't set, and to a disk without pending writes.</remarks>
    public void AddTo(ref Fingerprint f, int alarms, bool isIdle)
    {
        f.Add(Ahead);
        for (var a = 0; a < AlarmTicks.Length; a++) f.Add((alarms >> a & 1) == 0 ? -1 : AlarmTicks[a]);
        f.Add(isIdle ? -1 : DiskTicks);
        f.Add(IsPaused ? PausedFor : -1);
        f.Add(MinPause);
        f.Add(NoQuorumFor);
    }
}
