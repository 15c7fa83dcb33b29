using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Describes a simulated election in words.</summary>
public sealed partial record ElectionWorld : INarrator<ElectionWorld>
{
    /// <inheritdoc/>
    public ImmutableArray<string> Facts => [.. Servers.Select((s, i) => $"Server {i + 1} {StatusOf(s.State)}.")];

    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(ElectionWorld before, Move move, int number)
    {
        foreach (var (part, after) in before.WithUrgentDeliveries(move))
        {
            foreach (var runEvent in after.EventsOf(before, part, number)) yield return runEvent;
            before = after;
        }
    }

    private IEnumerable<RunEvent> EventsOf(ElectionWorld before, Move move, int number)
    {
        var node = move.Owner + 1;
        var (was, now) = (StatusOf(before.Servers[move.Owner].State), StatusOf(Servers[move.Owner].State));
        var correct = before with
        {
            Setup = new(Size, Setup.Crashes, 0, 0, 0, s => HasRounds ? new FastLeaderElection(s) : new Peer(s)),
        };
        var expected = StatusOf(correct.Apply(move).Servers[move.Owner].State);

        var cause = RunEvent.OfTrail([before.Describe(move)], node, number).Single();
        yield return move.Kind >= Stop ? cause with { Kind = RunEventKind.Fault } : cause;
        if (now != was) yield return new(number, RunEventKind.Note, node, 0, now, []);
        if (now != expected)
            yield return new(
                number, RunEventKind.Difference, node, 0, $"RULE BROKEN HERE: a correct server {expected}", []);
    }

    private string Describe(Packet packet, int from, int to) => (packet as Packet.Carries)?.Message switch
    {
        Notification { Standing: Standing.Looking } vote => $"{from}→{to} {ZabText.Of(vote)}{InRound(vote.Round)}",
        Message message => $"{from}→{to} {ZabText.Of(message)}",
        _ => $"notices that its old connection to {from} is closed",
    };

    private string Describe(Move move) => move.Kind switch
    {
        Deliver => Describe(Links.Queue(move.Other, move.Owner)[0], move.Other + 1, move.Owner + 1),
        Connect => $"connects to {move.Other + 1}",
        Settle => "stops waiting for better votes",
        Repeat => "all servers time out, and repeat their votes",
        Stop => "CRASHES, and stays down",
        Vanish when Freezes => "FREEZES, and its connections stay open",
        Vanish => $"LOSES POWER; only {move.Other + 1} will notice",
        Restart => "CRASHES, and restarts",
        _ => "CRASHES, and restarts with an empty disk",
    };

    private string InRound(int round) => HasRounds ? $" in round {round}" : "";

    private string StatusOf(NodeState? server) => server switch
    {
        null => "is down",
        { Leading: not null } => "wins the election",
        { HasVote: false } => "has lost its data, so it can neither vote nor lead",
        { Vote.IsBlank: true } => "votes for nobody",
        _ => $"votes for {server.Vote.Candidate}{InRound(server.Round)}",
    };
}
