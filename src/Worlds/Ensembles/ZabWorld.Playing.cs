using Reference.Checking;
using Reference.Models;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>This part of the ensemble simulation supports interactive use: a user picks each event by hand. The user
/// may crash servers more often than an automatic run would.</summary>
public sealed partial record ZabWorld : IPlayable<ZabWorld>
{
    /// <summary>The ways in which a user can crash a simulated server: kill its process, cut its power, or erase its
    /// disk. The server stays down until the user restarts it.</summary>
    internal const int Killed = 3, PowerCut = 4, Wiped = 5;

    /// <summary>A user can fast-forward the exchange of messages between a simulated leader and a follower. With
    /// <c>UntilIdle</c>, the exchange runs until both servers have nothing left to do. With <c>UntilPromised</c>, it
    /// runs until the follower has accepted the leader's epoch.</summary>
    private const int UntilIdle = 1, UntilPromised = 2;

    /// <summary>The maximum number of message deliveries and disk writes that are combined into one step. Without a
    /// limit, servers with an injected bug could exchange messages forever.</summary>
    private const int LongestShortcut = 100;

    /// <inheritdoc/>
    public ZabWorld? Play(Move move)
    {
        if (!IsWellFormed(move)) return null;
        var allowed = Allowing(move);
        var setup = allowed.Setup with
        {
            AnyLeader = true,
            AlreadyBroken = Broken is null ? [] : [.. StillBroken().Select(b => b.Broken.Invariant)],
        };
        if ((allowed with { Setup = setup, Broken = null, BrokenAt = null }).Take(move) is not { } after) return null;
        // Turn = -1 lets any server act next. Otherwise, the same server would act first in every random run that
        // starts from this state.
        after = after with { Setup = allowed.Setup, Turn = -1 };
        return after.Broken is null && (Broken is not null || IsUserCrash(move)) ? after.Recheck() : after;
    }

    /// <inheritdoc/>
    public Verdict? Explain() => Broken?.Invariant switch
    {
        null => null,
        ZabJudge.Invariant => new ZabVerdicts(BrokenAt!, Servers).Refused(Setup),
        var invariant => new ZabVerdicts(BrokenAt!, Servers).Of(invariant),
    };

    /// <summary>Checks the invariants against the current state only, and returns a copy of the simulation with the
    /// result. Violations that were found in earlier states are forgotten.</summary>
    internal ZabWorld Recheck()
    {
        var (broken, seen) = StillBroken().FirstOrDefault();
        return this with { Broken = broken, BrokenAt = seen };
    }

    internal static bool IsShortcut(Move move) => move is { Kind: ZabMoves.Deliver, Detail: > 0 };

    private static bool IsUserCrash(Move move) => move is { Kind: ZabMoves.Crash, Other: >= Killed };

    /// <summary>Returns whether all fields of <c>move</c> are in their valid ranges. The web page reads moves from its
    /// URL, which a user may have mistyped.</summary>
    internal bool IsWellFormed(Move move)
    {
        if ((uint)move.Owner >= Servers.Length || move.Other < 0 || move.Detail < 0) return false;
        var hasPeer = move.Other < Servers.Length && move.Other != move.Owner;
        return move.Kind switch
        {
            ZabMoves.Deliver => hasPeer && move.Detail <= UntilPromised,
            ZabMoves.Connect or ZabMoves.Follow => hasPeer && move.Detail == 0,
            ZabMoves.Break => hasPeer && move.Owner < move.Other && move.Detail <= KeepsBoth,
            ZabMoves.Propose => move.Other == 0 && move.Detail <= Setup.Changes.Length,
            ZabMoves.Persist => move is { Other: 0, Detail: > 0 },
            ZabMoves.Fire or ZabMoves.TimeOut => move is { Other: 0, Detail: <= (int)Alarm.LeaderSilent },
            ZabMoves.Crash => move is { Other: < ZabMoves.EmptyDisk } or { Other: <= Wiped, Detail: 0 },
            _ => (uint)move.Kind < Kinds.Count && move is { Other: 0, Detail: 0 },
        };
    }

    /// <summary>Returns a copy of the simulation that allows the given event. If necessary, the copy has a higher limit
    /// on writes, faults or elections.</summary>
    private ZabWorld Allowing(Move move) => move.Kind switch
    {
        ZabMoves.Propose when Proposals == 0 =>
            this with { Proposals = 1, Setup = Setup with { Proposals = Setup.Proposals + 1 } },
        ZabMoves.Break when Breaks == 0 => this with { Breaks = 1 },
        ZabMoves.TimeOut when TimeOuts == 0 && move.Detail != (int)Alarm.ElectionSettles => this with { TimeOuts = 1 },
        ZabMoves.Appoint when Round >= Setup.Rounds => this with { Setup = Setup with { Rounds = Round + 1 } },
        ZabMoves.Follow when !ZabMoves.Follows(Servers[move.Owner], move.Other) =>
            this with { Servers = Servers.SetItem(move.Owner, Servers[move.Owner] with { Joined = false }) },
        _ => this,
    };

    private ZabWorld? Take(Move move) =>
        IsShortcut(move) ? AfterShortcut(move) : IsUserCrash(move) ? AfterUserCrash(move) : After(move);

    private ZabWorld? AfterShortcut(Move shortcut)
    {
        var (frame, events) = (new Frame(this), 0);
        for (; events < LongestShortcut && !frame.IsBroken && NextOf(shortcut, frame) is { } move; events++)
            ZabMoves.Take(ref frame, move);
        return events == 0 ? null : frame.World();
    }

    /// <summary>A shortcut is an event that combines several message deliveries and disk writes. This method returns
    /// the shortcut's next delivery or write, or null if none is left.</summary>
    private static Move? NextOf(Move shortcut, in Frame frame)
    {
        var (a, b) = (shortcut.Owner, shortcut.Other);
        if (frame.Server(a).State is not { } state || frame.Server(b).State is null) return null;
        if (shortcut.Detail == UntilPromised
            && (state.Phase != Phase.Discovery || !ZabMoves.Follows(frame.Server(a), b)))
            return null;
        foreach (var (server, peer) in (ReadOnlySpan<(int, int)>)[(a, b), (b, a)])
        {
            if (frame.Server(server).Pending.Count is > 0 and var all) return new(ZabMoves.Persist, server, 0, all);
            if (!frame.Link(a, b).Queue(Links.End(server, peer)).IsEmpty) return new(ZabMoves.Deliver, server, peer);
        }
        return null;
    }

    private ZabWorld? AfterUserCrash(Move move)
    {
        var i = move.Owner;
        if (Servers[i].State is null || (move.Other == Wiped && !SurvivesEmptyDisk)) return null;
        var frame = new Frame(this with { Links = Links.Crash(i, keep: move.Other == Killed), Turn = -1 });
        frame.Do(i, move.Other == Wiped ? LocalMove.LoseDisk : LocalMove.Crash, KeptWrites(move));
        if (Setup is { Reduced: true, Scope: not ZabScope.Detailed }) ZabMoves.Settle(ref frame);
        var after = frame.World();
        if (move.Other == Wiped) return after with { LostDisks = 0 };
        var disks = after.Observed.Disks.SetItem(new(i + 1), after.Servers[i].Disk);
        return after with { Observed = after.Observed with { Disks = disks } };
    }

    /// <summary>Whether ZAB can currently tolerate the loss of one disk. The ensemble needs at least three servers, and
    /// every server that lost its disk earlier must have recovered.</summary>
    private bool SurvivesEmptyDisk =>
        Servers.Length > 2 && Setup.Members.Count > 1 && Servers.All(server => server.Disk.HasVote);

    /// <summary>Returns how many of a server's pending disk writes survive the given crash. A power failure can destroy
    /// all pending writes and also older data that was never flushed. The method signals this extra loss with an
    /// impossible result: for example, it returns 4 when only 3 writes are pending.</summary>
    private int KeptWrites(Move crash) => crash.Other switch
    {
        Killed => Servers[crash.Owner].Pending.Count,
        PowerCut when Servers[crash.Owner].Synced is not null => Servers[crash.Owner].Pending.Count + 1,
        _ => crash.Detail,
    };

    /// <summary>Returns the invariants that the current state of the ensemble violates.</summary>
    private IEnumerable<(Broken Broken, EnsembleHistory Seen)> StillBroken()
    {
        for (var i = 0; i < Servers.Length; i++)
        {
            var state = Servers[i].State ?? Peer.Recover(Servers[i].Disk);
            var idle = Observed with { Latest = (new(i + 1), state, new Started(), new(state, [])), Deliveries = [] };
            var violated = EnsembleHistory.Invariants.Where(c => !c.Holds(idle)).Select(c => (c.Rule, c.Claim))
                .Concat(NodeState.Invariants.Where(c => !c.Holds(state)).Select(c => (c.Rule, c.Claim)));
            foreach (var (rule, claim) in violated)
                if (Setup.Checks(rule)) yield return (new(rule, claim, "an earlier step broke it"), idle);
        }
    }
}
