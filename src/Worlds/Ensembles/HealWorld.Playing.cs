using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Lets a user cause faults in an ensemble, and then test whether the servers recover.</summary>
public sealed partial record HealWorld : IPlayable<HealWorld>
{
    private IEnumerable<Move> Tests =>
        Enumerable.Range(0, Schedules).Select(schedule => new Move(FaultsStop, 0, 0, schedule));

    private bool IsLate => Failure is not null && Present.Broken is null;

    /// <inheritdoc/>
    public Picture Draw() => IsLate
        ? Present.Draw() with { Caption = $"{Healing.Timeouts} election timeouts have passed without a fault." }
        : Present.Draw();

    /// <inheritdoc/>
    public IEnumerable<Move> Offer() => [.. Tests.Take(1), .. Present.Offer(), .. Tests.Skip(1)];

    /// <inheritdoc/>
    public Choice Describe(Move move) => move.Kind != FaultsStop ? Present.Describe(move)
        : new(ChoiceKind.Act, 1, "A test checks whether the servers recover without further faults"
            + (move.Detail == 0 ? "" : $" (random timing {move.Detail})"));

    /// <inheritdoc/>
    public HealWorld? Play(Move move) => !Tests.Contains(move) ? With(Present.Play(move))
        : Checked(Broken is null ? Present : Present.JudgedAgain(), move.Detail);

    /// <inheritdoc/>
    public string Dump() => Present.Dump();

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(HealWorld before, Move move, int number) => move.Kind == FaultsStop
        ? RankedEvent.Numbered(RankedEvent.WithOneDifference([.. OfRecovery()]), number)
        : Ensemble.Tell(before.Present, move, number);

    /// <inheritdoc/>
    public Verdict? Explain()
    {
        if (!IsLate) return Present.Explain();
        var (late, outsiders) = (Healing.HealLate(Ensemble, Failure!.Value.Seed), Outsiders());
        var time = $"{(late.Broken is null ? "about" : "at least")} {late.Rounds / Healing.RoundsATimeout}";
        var verb = outsiders.Count == 1 ? "stays" : "stay";
        return new("The servers don't recover in time.",
            new("All servers run, and every message arrives.",
                $"So all servers must work under one leader within {Healing.Timeouts} election timeouts."),
            new($"Yet {ZabWords.Servers(outsiders)} {verb} out for {time} election timeouts.",
                string.Join(' ', outsiders.Select(id => $"Server {id} {Obstacle(StateOf(id))}.")), outsiders[0].Value));
    }

    private IEnumerable<RankedEvent> OfRecovery()
    {
        yield return RankedEvent.Of(RunEventKind.Note, 1, "faults stop",
            Failure is null ? "and the others would recover" : null, Importance.Essential);
        foreach (var round in (Failure?.Recovery.Steps ?? []).GroupBy(step => step.Round))
        {
            yield return RankedEvent.Of(RunEventKind.Note, 1, $"round {round.Key}");
            foreach (var told in round.SelectMany(step => step.After.EventsOf(step.Before, step.Move)))
                yield return told.Event.Kind == RunEventKind.Difference ? told : new(told.Event, Importance.None);
        }
        foreach (var id in IsLate ? Outsiders() : [])
            yield return RankedEvent.Of(RunEventKind.Note, id.Value, Obstacle(StateOf(id)), "doesn't recover in time",
                Importance.High);
    }

    private NodeState? StateOf(NodeId id) => Present.Servers[id.Value - 1].State;

    /// <summary>Returns the servers that haven't recovered.</summary>
    /// <remarks>If every server is already serving clients, the method returns the servers that have applied the fewest
    /// transactions.</remarks>
    private List<NodeId> Outsiders()
    {
        var members = Present.Setup.Members;
        var leader = members.Select(StateOf).Where(s => s is { IsEstablished: true }).MaxBy(s => s!.Epoch);
        var outsiders = members.Where(id => leader is null || StateOf(id) is not { } state
            || !(ReferenceEquals(state, leader) || Liveness.ServesUnder(state, leader))).ToList();
        return outsiders.Count > 0 ? outsiders : [.. members.GroupBy(id => StateOf(id)!.Delivered).MinBy(g => g.Key)!];
    }

    private string Obstacle(NodeState? state) => state switch
    {
        null => "is down",
        { Following: not null } when StateOf(state.Vote.Candidate)?.Leading is null =>
            $"waits for server {state.Vote.Candidate}, which doesn't lead",
        { Leading.Learners.IsEmpty: true } => "believes that it leads, but no server follows it",
        { Phase: Phase.Broadcast } => "hasn't applied a new transaction",
        { Leading: not null } => "is elected, but still waits for its followers",
        { Following: not null } => $"still waits for its leader, server {state.Vote.Candidate}",
        _ => "still looks for a leader",
    };
}
