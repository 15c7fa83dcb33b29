using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>This part of the ensemble simulation builds the menu from which a user picks the next event, such as a
/// message delivery or a crash. Each menu item is a sentence that describes one event.</summary>
public sealed partial record ZabWorld
{
    /// <summary>These constants say which messages in flight still arrive when the connection between two simulated
    /// servers breaks. For example, <c>KeepsLower</c> keeps only the messages to the server with the lower
    /// id.</summary>
    private const int KeepsLower = 1, KeepsHigher = 2, KeepsBoth = 3;

    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        List<Move> listed = [], further = [];
        Moves(listed);
        WithoutLimits().Moves(further);
        return listed.Union(further.Where(IsUseful)).Union(Shortcuts()).Union(UserFaults())
            .OrderBy(move => (Rank(move), move.Owner));
    }

    /// <inheritdoc/>
    public Choice Describe(Move move)
    {
        var (node, peer) = (move.Owner + 1, move.Other + 1);
        var choice = move.Kind switch
        {
            ZabMoves.Deliver when move.Detail == 0 => DescribeArrival(move),
            ZabMoves.Deliver when move.Detail == UntilIdle =>
                new(ChoiceKind.Act, node, $"Servers {node} and {peer} finish all their messages and writes"),
            ZabMoves.Break => DescribeBreak(move),
            _ => new(KindOf(move), node, $"Server {node} {ActionOf(move)}{DetailsOf(move)}"),
        };
        return choice with { IsRoutine = IsRoutine(move) };
    }

    private ZabWorld WithoutLimits() => this with
    {
        Setup = Setup with { Rounds = int.MaxValue, Epochs = int.MaxValue, AnyLeader = true },
        Servers = [.. Servers.Select(server => server with { Joined = false })],
        Proposals = 1,
        TimeOuts = ZabSetup.Unbounded,
        Turn = -1,
    };

    private bool IsUseful(Move move) => move.Kind switch
    {
        ZabMoves.Follow => !ZabMoves.Follows(Servers[move.Owner], move.Other),
        ZabMoves.Appoint => Servers[move.Owner].State!.Leading is null && CanBeElected(move.Owner),
        _ => true,
    };

    private bool CanBeElected(int i) =>
        Servers[i].State is { HasVote: true } state
        && Setup.Peers[i].MembersOf(state).HasQuorum(state.Connected.Add(new(i + 1)));

    private IEnumerable<Move> Shortcuts()
    {
        var frame = new Frame(this);
        foreach (var (a, b) in Pairs)
        {
            Move promise = new(ZabMoves.Deliver, a, b, UntilPromised), all = promise with { Detail = UntilIdle };
            var areInTouch = !Links.Queue(a, b).IsEmpty || !Links.Queue(b, a).IsEmpty
                || ZabMoves.Follows(Servers[a], b) || ZabMoves.Follows(Servers[b], a);
            if (Setup.Scope == ZabScope.Oracle && NextOf(promise, frame) is not null) yield return promise;
            if (a < b && areInTouch && NextOf(all, frame) is not null) yield return all;
        }
    }

    private IEnumerable<Move> UserFaults()
    {
        for (var i = 0; i < Servers.Length; i++)
        {
            if (Servers[i].State is null) continue;
            yield return new(ZabMoves.Crash, i, PowerCut);
            yield return new(ZabMoves.Crash, i, Killed);
            if (SurvivesEmptyDisk) yield return new(ZabMoves.Crash, i, Wiped);
        }
        foreach (var (a, b) in Pairs.Where(p => p.From < p.To && Links.CanBreak(p.From, p.To)))
        {
            if (InFlight(a, b).Any()) yield return new(ZabMoves.Break, a, b, KeepsLower);
            if (InFlight(b, a).Any()) yield return new(ZabMoves.Break, a, b, KeepsHigher);
            yield return new(ZabMoves.Break, a, b, KeepsBoth);
        }
    }

    /// <summary>Returns the sort key of an event in the list from which a user chooses the next step. Routine events,
    /// such as message deliveries, come before faults.</summary>
    private int Rank(Move move) => move.Kind switch
    {
        ZabMoves.Deliver when move.Detail == UntilIdle => 2,
        ZabMoves.Deliver or ZabMoves.Persist or ZabMoves.SnapDone or ZabMoves.Restart => 0,
        ZabMoves.Connect or ZabMoves.Follow or ZabMoves.Propose => 1,
        ZabMoves.Fire or ZabMoves.TimeOut when IsStale(move) => 7,
        ZabMoves.Crash when move.Other == PowerCut => Servers[move.Owner].Pending.IsEmpty ? 5 : 4,
        ZabMoves.Crash or ZabMoves.Break or ZabMoves.TimeOut => 6,
        _ => 3,
    };

    /// <summary>Returns whether a timer is left over from an earlier phase of the protocol. A server ignores such a
    /// timer.</summary>
    private bool IsStale(Move alarm) => (Alarm)alarm.Detail switch
    {
        Alarm.ElectionResend => Servers[alarm.Owner].State!.Phase != Phase.Election,
        Alarm.Discovery => Servers[alarm.Owner].State!.Phase != Phase.Discovery,
        Alarm.Heartbeat => !Servers[alarm.Owner].State!.IsEstablished,
        Alarm.Synchronization when Servers[alarm.Owner].State is { IsBackingOff: true, Phase: Phase.Broadcast } =>
            false,
        var timeOut => Servers[alarm.Owner].TimeOut != timeOut,
    };

    private static ChoiceKind KindOf(Move move) => move switch
    {
        { Kind: ZabMoves.Restart } => ChoiceKind.Restart,
        { Kind: ZabMoves.Crash, Other: Killed } => ChoiceKind.Stop,
        { Kind: ZabMoves.Crash, Other: PowerCut } => ChoiceKind.CutPower,
        { Kind: ZabMoves.Crash, Other: Wiped } => ChoiceKind.EmptyDisk,
        { Kind: ZabMoves.Crash } or { Kind: ZabMoves.TimeOut, Detail: not (int)Alarm.ElectionSettles } =>
            ChoiceKind.OtherFault,
        _ => ChoiceKind.Act,
    };

    /// <summary>Returns a short phrase for what a server does in a simulated event, such as "crashes" or "begins a
    /// snapshot". Returns null for events that have no phrase, such as a broken connection and most message
    /// deliveries.</summary>
    private string? ActionOf(Move move) => move.Kind switch
    {
        ZabMoves.Deliver when move.Detail == UntilPromised => "answers its new leader",
        ZabMoves.Persist => $"writes {ZabText.Of(Servers[move.Owner].Pending.Take(move.Detail))} to disk",
        ZabMoves.Connect => $"connects to server {move.Other + 1}",
        ZabMoves.Propose when move.Detail > 0 =>
            $"is asked to change the voters to {string.Join(", ", Setup.Changes[move.Detail - 1])}",
        ZabMoves.Propose => "gets a client's request",
        ZabMoves.Fire or ZabMoves.TimeOut when IsStale(move) => "ignores an old timer",
        ZabMoves.Fire or ZabMoves.TimeOut when move.Detail == (int)Alarm.Synchronization
            && Servers[move.Owner].State is { Phase: Phase.Broadcast } => ZabText.Of(Alarm.Backoff),
        ZabMoves.TimeOut when move.Detail == (int)Alarm.QuorumCheck && Setup.Scope != ZabScope.Detailed =>
            "hears from no follower",
        ZabMoves.Fire or ZabMoves.TimeOut => ZabText.Of((Alarm)move.Detail),
        ZabMoves.Crash when move.Other == Killed => "is stopped",
        ZabMoves.Crash when move.Other == PowerCut => "loses power",
        ZabMoves.Crash when move.Other == Wiped => "loses its disk",
        ZabMoves.Crash => Setup.RestartsAtOnce ? "crashes and restarts" : "crashes",
        ZabMoves.Restart => "starts",
        ZabMoves.Snap => "begins a snapshot",
        ZabMoves.SnapDone => "finishes its snapshot",
        ZabMoves.Appoint => CanBeElected(move.Owner) ? "is elected" : "tries to become leader",
        ZabMoves.Follow => $"joins server {move.Other + 1}",
        _ => null,
    };

    /// <summary>Returns details to append to an event's description, such as which data a crash destroys. The details
    /// help a user to tell similar events apart.</summary>
    private string DetailsOf(Move move)
    {
        if (move.Kind is ZabMoves.Fire or ZabMoves.TimeOut && IsStale(move))
            return $" for {ZabText.Purpose((Alarm)move.Detail)}";
        if (move.Kind != ZabMoves.Crash || IsUserCrash(move)) return "";
        var messages = move.Other == 0 ? ". Its messages in flight are lost" : "";
        return LossOf(move) is { } loss ? $", and {loss}{messages}" : messages;
    }

    /// <summary>Says which data a server loses in a crash. Returns null if the server loses no data.</summary>
    private string? LossOf(Move crash)
    {
        var (pending, kept) = (Servers[crash.Owner].Pending, KeptWrites(crash));
        if (crash.Other is ZabMoves.EmptyDisk or Wiped)
            return Setup.RestoresDisks ? "is restored from a backup" : "forgets everything";
        if (kept > pending.Count) return "forgets all unsynced data";
        return kept == pending.Count ? null : $"forgets {ZabText.Of(pending.Skip(kept))}";
    }

    private Choice DescribeArrival(Move move)
    {
        var (node, peer) = (move.Owner + 1, move.Other + 1);
        var packet = Links.Queue(move.Other, move.Owner)[0];
        if (packet is not Packet.Carries { Message: Message message })
            return new(ChoiceKind.Act, node, $"Server {node} {LinkText(packet, peer)}");
        var sender = ZabMoves.Follows(Servers[move.Owner], move.Other) ? "" : $" from server {peer}";
        return new(ChoiceKind.Deliver, node, $"{ZabText.Of(message)}{sender} reaches server {node}", peer);
    }

    private static string LinkText(Packet packet, int peer) =>
        packet is Packet.Up ? $"can now reach server {peer}" : $"loses touch with server {peer}";

    private Choice DescribeBreak(Move move)
    {
        var breaks = $"The connection between servers {move.Owner + 1} and {move.Other + 1} breaks";
        if (move.Detail == KeepsBoth) return new(ChoiceKind.OtherFault, move.Owner + 1, breaks);
        if (move.Detail == 0) return new(ChoiceKind.OtherFault, move.Owner + 1, $"{breaks}, and loses all messages");
        var (from, to) = move.Detail == KeepsLower ? (move.Owner, move.Other) : (move.Other, move.Owner);
        return InFlight(from, to).FirstOrDefault() is { } first
            ? new(ChoiceKind.Drop, to + 1, $"{breaks} before {ZabText.Of(first)} reaches server {to + 1}", from + 1)
            : new(ChoiceKind.OtherFault, to + 1, $"{breaks}, but server {from + 1} still gets its messages");
    }

    private bool IsRoutine(Move move) => move.Kind switch
    {
        ZabMoves.Deliver when IsShortcut(move) => move.Detail == UntilPromised,
        ZabMoves.Deliver => Links.Queue(move.Other, move.Owner)[0]
            is not Packet.Carries { Message: Propose or Ack or Commit or NewLeader or AckNewLeader or Trunc or Snap },
        ZabMoves.Persist => Servers[move.Owner].Pending.Take(move.Detail).All(write =>
            write is AcceptEpoch or GainVote
            || (write is EnterEpoch && Servers[move.Owner].State!.Leading is not null)),
        ZabMoves.Appoint => Round == 0,
        ZabMoves.TimeOut => IsStale(move),
        ZabMoves.Connect or ZabMoves.Follow or ZabMoves.Fire or ZabMoves.Restart => true,
        _ => false,
    };
}
