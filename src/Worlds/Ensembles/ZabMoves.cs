using System.Numerics;
using Reference.Checking;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>The numbers of faults and proposals that may still happen in a run.</summary>
/// <remarks>In a simulation without elections, <paramref name="Round"/> counts the leaders that have been appointed.
/// <paramref name="Leader"/> is the index of the latest one, or −1 if there is none. With a limit on won elections,
/// <paramref name="Round"/> counts those.</remarks>
public readonly record struct ZabBudgets(int Crashes, int Breaks, int Proposals, int Snapshots, int Round = 0,
    int Leader = -1, int TimeOuts = ZabSetup.Unbounded, int LostDisks = 0)
{
    /// <summary>All values of this struct, packed into a single integer.</summary>
    public int Packed =>
        Crashes | Breaks << 4 | Proposals << 8 | Snapshots << 14 | Round << 18 | TimeOuts << 22
        | (Leader + 1) << 26 | LostDisks << 29;

    /// <summary>Creates the struct from the integer that <c>Packed</c> returned.</summary>
    public static ZabBudgets Of(int packed) =>
        new(packed & 15, packed >> 4 & 15, packed >> 8 & 63, packed >> 14 & 15, packed >> 18 & 15,
            (packed >> 26 & 7) - 1, packed >> 22 & 15, packed >> 29 & 3);
}

/// <summary>Provides read and write access to the state of a simulated ensemble. Random simulation and exhaustive
/// search store this state differently. This interface lets both use the same code to carry out events.</summary>
public interface IZabFrame
{
    /// <summary>The limits of the simulation.</summary>
    ZabSetup Setup { get; }

    /// <summary>How many more faults and proposals are allowed in this simulated run.</summary>
    ZabBudgets Budgets { get; set; }

    /// <summary>The index of the server that must take the next step, or −1 if any server can take the next
    /// step.</summary>
    /// <remarks>See <see cref="ZabMoves.Take"/>.</remarks>
    int Turn { get; set; }

    /// <summary>Whether the current event, which happens at one server, has affected any other server.</summary>
    bool AffectsOthers { get; set; }

    ZabServer Server(int i);

    /// <summary>Returns the simulated connection between two servers.</summary>
    Link Link(int a, int b);

    /// <summary>Delivers the next packet from one server to another.</summary>
    void Deliver(int to, int from);

    /// <summary>Predicts how server <c>to</c> will react to the next packet from server <c>from</c>. Returns true if
    /// the server will start a disk write, and will do nothing that other servers could notice.</summary>
    bool OnlyWrites(int to, int from);

    /// <summary>Carries out an event that concerns only one server.</summary>
    void Do(int i, LocalMove move, int number);

    /// <summary>Sets the flag that says whether server <c>i</c> has joined the newest leader. The flag is for
    /// simulations that appoint leaders instead of electing them.</summary>
    void SetJoined(int i, bool joined);

    /// <summary>Carries out an event on the connection between two servers.</summary>
    void OnLink(int a, int b, LinkMove move, int detail);
}

/// <summary>An event on the connection between two servers, for example that the connection breaks.</summary>
public enum LinkMove
{
    /// <summary>The connection opens.</summary>
    Connect,

    /// <summary>The connection breaks. Packets in flight may be lost, or may still arrive.</summary>
    /// <remarks>Bit 0 of the event's <c>detail</c> says whether packets to the server with the lower id still arrive.
    /// Bit 1 says the same for the other server.</remarks>
    Break,

    /// <summary>The server at one end of the connection crashes. Messages that this server has sent may still
    /// arrive.</summary>
    /// <remarks>Bit 0 of the event's <c>detail</c> says which end of the connection crashes. Bit 1 says whether the
    /// messages still arrive.</remarks>
    Crash,
}

/// <summary>Lists the events that can happen in a simulated ensemble, and carries them out.</summary>
public static class ZabMoves
{
    /// <summary>The kinds of event that can happen in a simulated ensemble. Each constant is an index into
    /// <c>Kinds</c>.</summary>
    public const int Deliver = 0, Persist = 1, Connect = 2, Propose = 3, Fire = 4, TimeOut = 5, Crash = 6, Restart = 7,
        Break = 8, Snap = 9, SnapDone = 10, Appoint = 11, Follow = 12;

    /// <summary>The value of <c>Move.Other</c> for a simulated crash that also erases the server's disk.</summary>
    internal const int EmptyDisk = 2;

    /// <summary>The names of the kinds of event. The names of faults begin with '!'.</summary>
    public static readonly IReadOnlyList<string> Kinds =
    [
        "deliver", "persist", "connect", "propose", "ring", "!time out", "!crash", "restart", "!break", "!snapshot",
        "snapshot done", "name", "follow",
    ];

    /// <summary>A simulated run is limited in its number of epochs, crashes and so on. This list gives each limit a
    /// name for use in reports.</summary>
    public static readonly IReadOnlyList<string> Limits =
        ["rounds", "epochs", "proposals", "crashes", "breaks", "time-outs", "lost disks", "wins"];

    private const int LongestQueue = 12;

    /// <summary>Checks whether a simulated run must end because a server has exceeded the maximum election round or
    /// epoch. Returns the index of the exceeded limit in <c>Limits</c>, or null if the run continues.</summary>
    public static int? LimitOf<TFrame>(ref TFrame f) where TFrame : struct, IZabFrame
    {
        var setup = f.Setup;
        if (setup.Scope == ZabScope.Detailed) return null;
        if (setup.Wins > 0 && f.Budgets.Round > setup.Wins) return 7;
        for (var i = 0; i < setup.Servers; i++)
        {
            if (f.Server(i).State is not { } state) continue;
            if (f.Server(i).Round > setup.Rounds) return 0;
            if (state.Durable.AcceptedEpoch > setup.Epochs) return 1;
        }
        return null;
    }

    /// <summary>Returns whether a server's step can matter to other servers, for example because the server sent a
    /// message or stopped leading.</summary>
    /// <remarks>A finished write without effects affects no other server, because a crash could also have kept the
    /// write. The parameter <paramref name="changedHistory"/> says whether the step changed the checker's
    /// history.</remarks>
    public static bool AffectsOthers(LocalStep local, bool changedHistory)
    {
        if (local.Core is not var (before, input, step) || !local.Links.IsEmpty) return true;
        if (before.Leading is null != step.State.Leading is null) return true; // another server may join a leader
        return changedHistory && !(input is Persisted && step.Effects.IsEmpty);
    }

    /// <summary>Returns true if a server started a disk write in response to an event, and did nothing that other
    /// servers could notice.</summary>
    public static bool OnlyWrites(ZabServer before, LocalStep local) =>
        local.Next.Pending.Count > before.Pending.Count && !AffectsOthers(local, changedHistory: false);

    /// <summary>Finds all events that can happen now, and adds these events to the given list.</summary>
    public static void Moves<TFrame>(ref TFrame f, List<Move> moves) where TFrame : struct, IZabFrame
    {
        if (LimitOf(ref f) is not null) return;
        var setup = f.Setup;
        var budgets = f.Budgets;
        for (var i = 0; i < setup.Servers; i++)
        {
            if (f.Turn >= 0 && f.Turn != i) continue;
            var server = f.Server(i);
            if (server.State is not { } state)
            {
                moves.Add(new(Restart, i));
                continue;
            }
            for (var j = 0; j < setup.Servers; j++)
            {
                if (j == i) continue;
                var link = f.Link(i, j);
                if (!link.Queue(Links.End(i, j)).IsEmpty) moves.Add(new(Deliver, i, j));
                if (j < i || f.Server(j).State is null) continue;
                if (link.CanConnect && EitherDials(ref f, i, j)) moves.Add(new(Connect, i, j));
                else if (budgets.Breaks > 0 && !IsReducedOracle(setup) && link.CanBreak)
                    AddBreaks(setup, link, i, j, moves);
            }
            AddWrites(server, i, moves);
            AddAlarms(ref f, server, i, moves);
            if (budgets.Proposals > 0 && state.IsEstablished) AddProposals(setup, state, i, moves);
            if (server.Snapshot is not null) moves.Add(new(SnapDone, i));
            else if (budgets.Snapshots > 0 && state.Delivered > state.Durable.History.Base) moves.Add(new(Snap, i));
            var mayCrash = !setup.CrashesOnlyLeaders || state is { Leading: not null, Phase: >= Phase.Synchronization };
            if (budgets.Crashes > 0 && mayCrash) AddCrashes(setup, server, i, moves);
            var mayLoseDisk = !setup.LosesOnlyWrittenDisks || server.Disk.History.Last > Zxid.Zero;
            if (budgets.LostDisks > 0 && mayLoseDisk) moves.Add(new(Crash, i, EmptyDisk));
            if (setup.Scope == ZabScope.Oracle && (state.Phase == Phase.Election || setup.Reduced))
                AddAppointments(ref f, server, i, moves);
        }
    }

    /// <summary>Returns true if the simulation is simplified in both of the following ways. It appoints leaders instead
    /// of holding elections ("oracle"). It also leaves out events that duplicate other events ("reduced"): for example,
    /// it breaks no connections, because a timeout has the same effect.</summary>
    internal static bool IsReducedOracle(ZabSetup setup) => setup is { Scope: ZabScope.Oracle, Reduced: true };

    private static bool EitherDials<TFrame>(ref TFrame f, int i, int j) where TFrame : struct, IZabFrame =>
        f.Setup is not { AllowsChanges: true, Scope: ZabScope.Detailed }
        || f.Setup.Peers[i].ContactsOf(f.Server(i).State!).ContainsKey(new(j + 1))
        || f.Setup.Peers[j].ContactsOf(f.Server(j).State!).ContainsKey(new(i + 1));

    private static void AddBreaks(ZabSetup setup, Link link, int i, int j, List<Move> moves)
    {
        // If no packet is in flight in a direction, it doesn't matter whether packets survive.
        var (some0, some1) = (!setup.Reduced || !link.To0.IsEmpty, !setup.Reduced || !link.To1.IsEmpty);
        for (var keep = 0; keep < 4; keep++)
            if ((some0 || (keep & 1) != 0) && (some1 || (keep & 2) != 0)) moves.Add(new(Break, i, j, keep));
    }

    private static void AddProposals(ZabSetup setup, NodeState leader, int i, List<Move> moves)
    {
        moves.Add(new(Propose, i));
        for (var change = 0; change < setup.Changes.Length; change++)
            if (setup.Wanted(i, leader, change) is not null) moves.Add(new(Propose, i, 0, change + 1));
    }

    private static void AddWrites(ZabServer server, int i, List<Move> moves)
    {
        if (server.Pending.Count > 0) moves.Add(new(Persist, i, 0, 1));
        if (server.Pending.Count > 1) moves.Add(new(Persist, i, 0, server.Pending.Count));
    }

    private static void AddAlarms<TFrame>(ref TFrame f, ZabServer server, int i, List<Move> moves)
        where TFrame : struct, IZabFrame
    {
        var setup = f.Setup;
        if (setup.Scope != ZabScope.Detailed)
        {
            // With appointed leaders and reductions, a follower times out only when it is given a new role.
            if (server.TimeOut is not { } timeOut || (IsReducedOracle(setup) && server.State!.Leading is null)) return;
            if (setup.Scope == ZabScope.Oracle || timeOut == Alarm.ElectionSettles
                || (server.Round < setup.Rounds && f.Budgets.TimeOuts > 0))
                moves.Add(new(TimeOut, i, 0, (int)timeOut));
            return;
        }
        for (var alarms = server.Alarms; alarms != 0; alarms &= alarms - 1)
        {
            var alarm = (Alarm)BitOperations.TrailingZeroCount(alarms);
            var harmless = alarm is Alarm.ElectionResend or Alarm.ElectionSettles or Alarm.Heartbeat;
            if (!harmless || HasRoomToSend(ref f, i)) moves.Add(new(harmless ? Fire : TimeOut, i, 0, (int)alarm));
        }
    }

    private static bool HasRoomToSend<TFrame>(ref TFrame f, int i) where TFrame : struct, IZabFrame
    {
        for (var j = 0; j < f.Setup.Servers; j++)
            if (j != i && f.Link(i, j).Queue(Links.End(j, i)).Count >= LongestQueue) return false;
        return true;
    }

    private static void AddCrashes(ZabSetup setup, ZabServer server, int i, List<Move> moves)
    {
        var pending = server.Pending.Count;
        for (var kept = 0; kept <= pending; kept = kept == pending || kept < 3 ? kept + 1 : pending)
        {
            // Without elections, a timeout has the same result as a crash that loses the server's messages.
            if (!IsReducedOracle(setup)) moves.Add(new(Crash, i, 0, kept));
            moves.Add(new(Crash, i, 1, kept));
        }
        if (server.Synced is not null) moves.Add(new(Crash, i, 1, pending + 1));
    }

    /// <summary>Lists the possible events for a server in a simulation that skips elections. The server can be
    /// appointed leader, or it can join the current leader.</summary>
    /// <remarks>After each appointment of a leader, a server can join a leader only once.</remarks>
    private static void AddAppointments<TFrame>(ref TFrame f, ZabServer server, int i, List<Move> moves)
        where TFrame : struct, IZabFrame
    {
        var budgets = f.Budgets;
        var isLeftOut = (f.Setup.FirstLeaderIsFixed && budgets.Round == 0 && i > 0)
            || (i >= f.Setup.Members.Count && server.State!.Durable.History.Members is null);
        if (budgets.Round < f.Setup.Rounds && !isLeftOut) moves.Add(new(Appoint, i));
        for (var leader = 0; leader < f.Setup.Servers; leader++)
            if (MayFollow(ref f, server, i, leader)) moves.Add(new(Follow, i, leader));
    }

    /// <summary>Returns whether a server may join the given leader now.</summary>
    /// <remarks>A server may join only the most recently appointed leader. With <see cref="ZabSetup.AnyLeader"/>, it
    /// may join any server that still leads.</remarks>
    private static bool MayFollow<TFrame>(ref TFrame f, ZabServer server, int i, int leader)
        where TFrame : struct, IZabFrame
    {
        var budgets = f.Budgets;
        if (budgets.Round == 0 || server.Joined || leader == i || f.Server(leader).State?.Leading is null) return false;
        return f.Setup.AnyLeader || (leader == budgets.Leader && f.Server(leader).Joined);
    }

    /// <summary>Carries out an event. Returns false if the event can't happen now.</summary>
    /// <remarks>A reduction applies to simulations without elections. If a follower handles a message or finishes a
    /// write without affecting other servers, the same follower takes the next step (<see cref="IZabFrame.Turn"/>).
    /// This hides no bug, because the other servers' steps could equally have come first. The decision depends on the
    /// step's actual effects, so it is also valid with injected bugs. Leaders are excluded, because they receive
    /// acknowledgements during the steps of other servers.</remarks>
    public static bool Take<TFrame>(ref TFrame f, Move move) where TFrame : struct, IZabFrame
    {
        var (i, other) = (move.Owner, move.Other);
        var server = f.Server(i);
        if (move.Kind != Restart && server.State is null) return false;
        var budgets = f.Budgets;
        (f.Turn, f.AffectsOthers) = (-1, false);
        switch (move.Kind)
        {
            case Deliver when !f.Link(i, other).Queue(Links.End(i, other)).IsEmpty:
                f.Deliver(i, other);
                break;
            case Persist when server.Pending.Count >= move.Detail:
                f.Do(i, LocalMove.Persist, move.Detail);
                break;
            case Connect when f.Server(other).State is not null && f.Link(i, other).CanConnect
                && EitherDials(ref f, i, other):
                f.OnLink(i, other, LinkMove.Connect, 0);
                break;
            case Propose when budgets.Proposals > 0 && server.State!.IsEstablished
                && (move.Detail == 0 || f.Setup.Wanted(i, server.State, move.Detail - 1) is not null):
                f.Budgets = budgets with { Proposals = budgets.Proposals - 1 };
                if (move.Detail > 0) f.Do(i, LocalMove.Change, move.Detail - 1);
                else f.Do(i, LocalMove.Propose, f.Setup.Proposals - budgets.Proposals + 1);
                break;
            case Fire or TimeOut when f.Setup.Scope == ZabScope.Detailed
                ? (server.Alarms >> move.Detail & 1) != 0
                : server.TimeOut == (Alarm)move.Detail
                    && (budgets.TimeOuts > 0 || move.Detail == (int)Alarm.ElectionSettles):
                if (budgets.TimeOuts != ZabSetup.Unbounded && move.Detail != (int)Alarm.ElectionSettles)
                    f.Budgets = budgets with { TimeOuts = budgets.TimeOuts - 1 };
                f.Do(i, LocalMove.Alarm, move.Detail);
                break;
            case Crash when other != EmptyDisk && budgets.Crashes > 0
                && move.Detail <= server.Pending.Count + (server.Synced is null ? 0 : 1):
                f.Budgets = budgets with { Crashes = budgets.Crashes - 1 };
                for (var peer = 0; peer < f.Setup.Servers; peer++)
                    if (peer != i) f.OnLink(i, peer, LinkMove.Crash, Links.End(i, peer) | other << 1);
                f.Do(i, LocalMove.Crash, move.Detail);
                if (f.Setup.RestartsAtOnce) f.Do(i, LocalMove.Start, 0);
                break;
            case Crash when other == EmptyDisk && budgets.LostDisks > 0:
                f.Budgets = budgets with { LostDisks = budgets.LostDisks - 1 };
                for (var peer = 0; peer < f.Setup.Servers; peer++)
                    if (peer != i) f.OnLink(i, peer, LinkMove.Crash, Links.End(i, peer) | 2);
                f.Do(i, LocalMove.LoseDisk, 0);
                if (f.Setup.RestartsAtOnce) f.Do(i, LocalMove.Start, 0);
                break;
            case Restart when server.State is null:
                f.Do(i, LocalMove.Start, 0);
                break;
            case Break when budgets.Breaks > 0 && f.Server(other).State is not null && f.Link(i, other).CanBreak:
                f.Budgets = budgets with { Breaks = budgets.Breaks - 1 };
                f.OnLink(i, other, LinkMove.Break, move.Detail);
                break;
            case Snap when budgets.Snapshots > 0 && server.Snapshot is null:
                f.Budgets = budgets with { Snapshots = budgets.Snapshots - 1 };
                f.Do(i, LocalMove.Snapshot, 0);
                break;
            case SnapDone when server.Snapshot is not null:
                f.Do(i, LocalMove.SnapshotDone, 0);
                break;
            case Appoint when f.Setup.Scope == ZabScope.Oracle && budgets.Round < f.Setup.Rounds
                && (server.State!.Phase == Phase.Election || f.Setup.Reduced):
                ReturnToElection(ref f, i);
                if (f.Server(i).State!.Phase != Phase.Election) break; // an injected bug may ignore the timeout
                f.Budgets = budgets with { Round = budgets.Round + 1, Leader = i };
                for (var each = 0; each < f.Setup.Servers; each++)
                    f.SetJoined(each, each == i || AwaitsEpochOf(f.Server(each), i));
                f.Do(i, LocalMove.Appoint, i);
                break;
            case Follow when f.Setup.Scope == ZabScope.Oracle
                && (server.State!.Phase == Phase.Election || f.Setup.Reduced) && MayFollow(ref f, server, i, other):
                ReturnToElection(ref f, i);
                if (f.Server(i).State!.Phase != Phase.Election) break;
                f.SetJoined(i, true);
                f.Do(i, LocalMove.Appoint, other);
                break;
            default:
                return false;
        }
        if (f.Setup.Wins > 0 && !IsLeader(server) && IsLeader(f.Server(i)))
            f.Budgets = f.Budgets with { Round = budgets.Round + 1 };
        if (IsReducedOracle(f.Setup) && move.Kind is Deliver or Persist && !f.AffectsOthers && !IsLeader(f.Server(i)))
            f.Turn = i;
        else if (f.Setup is { Reduced: true, Scope: not ZabScope.Detailed }) Settle(ref f);
        return true;
    }

    /// <summary>Immediately executes every pending event that has the same result no matter when it happens. An
    /// exhaustive search then has fewer states to visit.</summary>
    /// <remarks>All disk contents remain reachable (spec/exploration.md). Connections always open immediately. Without
    /// elections, servers also immediately notice closed connections, and receive CEPOCH, acknowledgements and DIFF.
    /// With elections, a server immediately notices only the end of a connection that it has closed itself.</remarks>
    public static void Settle<TFrame>(ref TFrame f) where TFrame : struct, IZabFrame
    {
        var servers = f.Setup.Servers;
        for (var again = true; again;)
        {
            again = false;
            for (var a = 0; a < servers; a++)
            {
                for (var b = 0; b < a; b++)
                {
                    again |= Settle(ref f, a, b) | Settle(ref f, b, a);
                    if (f.Server(a).State is null || f.Server(b).State is null || !f.Link(a, b).CanConnect) continue;
                    f.OnLink(a, b, LinkMove.Connect, 0);
                    f.Deliver(a, b);
                    f.Deliver(b, a);
                    again = true;
                }
            }
        }
    }

    private static bool Settle<TFrame>(ref TFrame f, int to, int from) where TFrame : struct, IZabFrame
    {
        var any = false;
        for (; ArrivesAtOnce(ref f, to, from); any = true) f.Deliver(to, from);
        return any;
    }

    private static bool IsLeader(ZabServer server) => server.State is { Leading: not null };

    /// <summary>Returns whether a server already follows the given leader.</summary>
    internal static bool Follows(ZabServer server, int leader) =>
        server.State is { Following: not null } state && state.Vote.Candidate.Value == leader + 1;

    /// <summary>Such a follower has joined a leader that is appointed again. One from its last term must still be free
    /// to join, or it could never miss that term's last proposals.</summary>
    private static bool AwaitsEpochOf(ZabServer server, int leader) =>
        Follows(server, leader) && server.State!.Following!.Stage == FollowerStage.Asking;

    /// <summary>If server <c>i</c> is a leader or a follower, fires its timeout so that the server returns to the
    /// election phase.</summary>
    private static void ReturnToElection<TFrame>(ref TFrame f, int i) where TFrame : struct, IZabFrame
    {
        if (f.Server(i) is not { State.Phase: not Phase.Election, TimeOut: { } timeOut }) return;
        f.Do(i, LocalMove.Alarm, (int)timeOut);
        Settle(ref f);
    }

    /// <summary>Returns whether the next packet between two servers can be delivered as part of the current simulation
    /// step, instead of in a step of its own.</summary>
    private static bool ArrivesAtOnce<TFrame>(ref TFrame f, int node, int peer) where TFrame : struct, IZabFrame
    {
        if (f.Server(node).State is not { } state) return false;
        var queue = f.Link(node, peer).Queue(Links.End(node, peer));
        if (queue.IsEmpty) return false;
        if (f.Setup.Scope == ZabScope.Oracle)
        {
            if (queue[0] is Packet.Down) return true;
            return queue[0] is Packet.Carries { Message: CEpoch or AckEpoch or AckNewLeader or Ack or Diff }
                && (state.Leading is not null || !f.OnlyWrites(node, peer));
        }
        return queue[0] is Packet.Down && !state.Connected.Contains(new NodeId(peer + 1));
    }
}
