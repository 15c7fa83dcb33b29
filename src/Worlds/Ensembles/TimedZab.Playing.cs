using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Lets a user choose the events in a simulation of a ZAB ensemble that models time.</summary>
public sealed partial record TimedZab : IPlayable<TimedZab>
{
    private TimedZab WithAPauseLeft => this with { Pauses = Math.Max(1, Pauses) };

    /// <inheritdoc/>
    public Picture Draw()
    {
        var picture = Ensemble.Draw();
        return picture with
        {
            Nodes = [.. picture.Nodes.Select((n, i) => Clocks[i].IsPaused ? n with { Status = "is paused" } : n)],
            Caption = $"Time: {Ticks(Now)}. {picture.Caption}",
        };
    }

    /// <inheritdoc/>
    public IEnumerable<Move> Offer() => Ensemble.Offer()
        .Where(move => IsSupported(move) && Allows(move))
        .Concat(ClockMoves())
        .OrderBy(move => move.Kind is ZabMoves.Propose or ZabMoves.Snap);

    /// <inheritdoc/>
    public Choice Describe(Move move)
    {
        // This simulation fires a timer only at its deadline, so a timeout is an ordinary event rather than a fault.
        if (move.Kind == ZabMoves.TimeOut) return Ensemble.Describe(move) with { Kind = ChoiceKind.Act };
        if (move.Kind < Tick) return Ensemble.Describe(move);
        var (node, kind) = (move.Owner + 1, move.Kind == Pause ? ChoiceKind.OtherFault : ChoiceKind.Act);
        return new(kind, node, $"Server {node} {ActionOf(move)}") { IsRoutine = move.Kind == Tick };
    }

    /// <inheritdoc/>
    public TimedZab? Play(Move move)
    {
        if (Ensemble.IsWellFormed(move))
            return IsSupported(move) ? Apply(move, static (ensemble, move) => ensemble.Play(move)) : null;
        if (!ClockMoves().Contains(move)) return null;
        var world = move.Kind == Pause ? WithAPauseLeft : this;
        return (Ensemble.Broken is null ? world : world with { Ensemble = Ensemble.Recheck() }).After(move);
    }

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(TimedZab before, Move move, int number) => move.Kind < Tick
        ? Ensemble.Tell(before.Ensemble, move, number)
        : [new(number, RunEventKind.Note, move.Owner + 1, 0, Trail[0], []) { Brief = ActionOf(move) }];

    /// <inheritdoc/>
    public Verdict? Explain() => Broken?.Invariant switch
    {
        "ZAB-TIME-1" => NeedlessDeparture(),
        "ZAB-TIME-2" => LeadsAlone(),
        "ZAB-TIME-3" => FollowsADeadLeader(),
        _ => Ensemble.Explain(),
    };

    /// <inheritdoc/>
    public string Dump() => string.Join('\n', Clocks
        .Select((clock, i) => $"timers of server {i + 1}: " + Words.List(Enumerable.Range(0, AlarmCount)
            .Where(a => (Ensemble.Servers[i].Alarms >> a & 1) != 0)
            .Select(a => $"{(Alarm)a} in {Ticks(clock.AlarmTicks[a])}")))
        .Prepend(Ensemble.Dump()));

    /// <summary>Returns whether this timed simulation supports the given event. Two events are unsupported: losing a
    /// disk, and delivering several messages in one step.</summary>
    private static bool IsSupported(Move move) =>
        !ZabWorld.IsShortcut(move) && move is not { Kind: ZabMoves.Crash, Other: ZabWorld.Wiped };

    private List<Move> ClockMoves()
    {
        List<Move> moves = [];
        WithAPauseLeft.Moves(moves);
        return [.. moves.Where(move => move.Kind >= Tick).Distinct()];
    }

    private static string ActionOf(Move move)
    {
        if (move.Kind == Tick) return "waits for one tick";
        if (move.Kind == Wake) return "continues after its pause";
        return move.Detail == 0 ? "is paused" : $"is paused for {Ticks(move.Detail)}";
    }

    private Verdict NeedlessDeparture()
    {
        var (node, before, _, _) = Ensemble.Steps[^1].Latest!.Value;
        var (leader, steady) = (before.Vote.Candidate, $"This has been true for at least {Ticks(Setup.ContactTicks)}.");
        return before.IsEstablished
            ? new("A healthy leader steps down.", new($"A majority runs, and is connected to server {node}.", steady),
                new($"Yet server {node} steps down.", "Clients must wait for a needless election.", node.Value))
            : new("A follower leaves a healthy leader.",
                new($"Server {leader} leads, and is connected to server {node}.", steady, leader.Value),
                new($"Yet server {node} leaves its leader.", "Its clients lose their connections.", node.Value));
    }

    private Verdict LeadsAlone()
    {
        var (i, clock) = Clocks.Index().MaxBy(c => c.Item.NoQuorumFor);
        return new("A leader continues without a majority.",
            new($"A leader without a majority must step down within {Ticks(Setup.LeaderLimit)}."),
            new($"Yet server {i + 1} still leads after {Ticks(clock.NoQuorumFor)}.",
                "It can't commit any request, so its clients wait.", i + 1));
    }

    private Verdict FollowsADeadLeader()
    {
        var i = Enumerable.Range(0, Clocks.Length)
            .First(j => WaitOf(j) is { } wait && !Timeliness.FollowersLeaveADeadLeader.Holds(wait.Wait));
        var (leader, waited) = WaitOf(i)!.Value;
        return new("A follower waits too long for a dead leader.",
            new($"Server {leader + 1} has been silent for {Ticks(waited.Ticks)}.",
                $"Its followers must leave it within {Ticks(waited.MaxTicks)}.", leader + 1),
            new($"Yet server {i + 1} still follows it.", $"So server {i + 1} can't help to elect a leader.", i + 1));
    }

    private static string Ticks(int count) => Words.Count(count, "tick");
}
