using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Gates;

/// <summary>Shows the simulation to a user, and lets the user choose its events.</summary>
internal sealed partial record GateWorld : IPlayable<GateWorld>, IComparableWorld<GateWorld>
{
    private const int ServerNode = 1;

    ulong IComparableWorld<GateWorld>.StateHash => Fingerprint(0);

    public Picture Draw() => new(
    [
        new("the server", "Z", NodeRole.Store, "requires SASL"),
        .. _clients.Select((client, who) =>
            new NodePicture(NameOf(who), NameOf(who)[..1], NodeRole.Client, StandingOf(client))),
    ], []);

    public string Dump() => string.Join('\n', _clients.Select((client, who) => $"{NameOf(who)} {StandingOf(client)}"));

    public IEnumerable<Move> Offer() => Unlimited().ListMoves();

    public GateWorld? Play(Move move) => (move.Kind == Reconnect ? Unlimited() : this).After(move);

    public Choice Describe(Move move) => CauseOf(move).Choice;

    public Verdict? Explain() => Breach?.Verdict;

    public IEnumerable<RunEvent> Tell(GateWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    public Cause CauseOf(Move move)
    {
        var (does, how) = move.Kind switch
        {
            Begin => ("begins a login", ""),
            Prove => ("answers the challenge", " with her password"),
            Write => ("sends a write", ""),
            ActAsAnn => ("asks to act as Ann", ", and proves her own password"),
            Guess => ("answers as Ann", ", with a wrong password"),
            Invent => ("answers as an unknown user", ", with an empty password"),
            Repeat => ("repeats Ann's response", ", which she has overheard"),
            Digest => ("invents a password", " for the scheme digest"),
            _ => ("opens a new connection", ""),
        };
        return Cause.At(NodeOf(move.Owner), NameOf(move.Owner), does, how);
    }

    GateWorld IComparableWorld<GateWorld>.WithoutBugs() => this with { _gate = new(Settings, Mechanism) };

    GateWorld? IComparableWorld<GateWorld>.Force(Move move) => Play(move);

    IEnumerable<DiagramRow> IComparableWorld<GateWorld>.ChangesSince(GateWorld before) =>
        _outcome == "" ? [] : [new(ServerNode, _outcome)];

    private static string NameOf(int who) => Words.Capital(Users[who]);

    private static int NodeOf(int who) => ServerNode + 1 + who;

    private static string StandingOf(Client client) => client.Gate switch
    {
        { IsRefused: true } => "was refused",
        { IsAdmitted: true } => $"is admitted as {Words.List(client.Known.Select(Text))}",
        { Sasl: SaslStage.Challenged } => "has a challenge",
        _ => "is connected",
    };

    private static string OutcomeOf(GateStep step, bool isChallenged) => step.Passed switch
    {
        null => "drops the request",
        AuthRequest when isChallenged => "sends a new nonce",
        AuthRequest { Outcome.Proven: [var identity, ..] } => $"grants {Text(identity)}",
        AuthRequest { Outcome: null } => "hands the password on",
        AuthRequest => "refuses the client",
        _ => "serves the write",
    };

    private static string Text(Identity identity) => $"{identity.Scheme}:{Coordination.Access.UserOf(identity.Id)}";

    private GateWorld Unlimited() => _reconnectsLeft > 0 ? this : this with { _reconnectsLeft = 1 };
}
