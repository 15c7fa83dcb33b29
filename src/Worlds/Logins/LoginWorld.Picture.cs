using Reference.Checking;
using Reference.Replication.Logins;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Logins;

/// <summary>Shows the simulation to a user, and lets the user choose its events.</summary>
internal sealed partial record LoginWorld : IPlayable<LoginWorld>, IComparableWorld<LoginWorld>
{
    private const int BrokerNode = 1;

    ulong IComparableWorld<LoginWorld>.StateHash => Fingerprint(0);

    public Picture Draw() => new(
    [
        new("the broker", "B", NodeRole.Leader, $"offers {_setup.Mechanism}")
        {
            Disk = [.. Attempt.All.Select(attempt => attempt.User).Distinct().Where(Accounts.Has)
                .Select(user => new Block(BlockKind.Other, user))],
        },
        new("Alice", "A", NodeRole.Client, StatusOf(_alice.Broker)),
        new("Mallory", "M", NodeRole.Client, StatusOf(_mallory.Broker)),
    ], [])
    {
        Caption = $"The time is {_now}. A login lasts at most {LoginSetup.Lifetime} ticks."
            + (IsBearer ? $" The token of {Attempt.Mallory} expires at time {TokenEndOf(Attempt.Mallory)}." : ""),
    };

    public string Dump() => $"Alice's connection: {_alice.Broker}\nMallory's connection: {_mallory.Broker}";

    public IEnumerable<Move> Offer() => this.ListMoves().Union([new(Tick, 0)]);

    public LoginWorld? Play(Move move) => Offer().Contains(move) ? Make(move) : null;

    public Choice Describe(Move move) => CauseOf(move).Choice;

    public Verdict? Explain() => Breach?.Verdict;

    public IEnumerable<RunEvent> Tell(LoginWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    public Cause CauseOf(Move move) => move.Kind switch
    {
        Tick => new(new(ChoiceKind.Act, BrokerNode, $"The clock advances to time {_now + 1}"),
            new DiagramRow(BrokerNode, $"reaches time {_now + 1}")),
        Revoke => Cause.At(BrokerNode, "the broker", $"learns that the user {Attempt.Mallory} is deleted"),
        Reconnect => Cause.At(NodeOf(Mallory), "Mallory", "opens a new connection"),
        Versions => Sends(move, "ApiVersions"),
        Handshake => Sends(move, $"a handshake for {MechanismOf(move)}"),
        Begin => Sends(move, Text(Attempt.All[move.Detail])),
        Answer when !IsScram => Sends(move, "an empty token"),
        Answer => Sends(move, !Attempt.All[LinkOf(move.Owner).Tried].HasSecret ? "a proof from a guessed password"
            : move.Detail == 1 ? "her proof, with her nonce repeated" : "her proof"),
        Replay => Sends(move, "the proof that she overheard"),
        _ => Sends(move, "a request"),
    };

    LoginWorld IComparableWorld<LoginWorld>.WithoutBugs() => this with { _core = CoreOf(_setup, Rules.Correct) };

    LoginWorld? IComparableWorld<LoginWorld>.Force(Move move) => Play(move);

    IEnumerable<DiagramRow> IComparableWorld<LoginWorld>.ChangesSince(LoginWorld before) =>
        _effects.Where(effect => effect is not Audit).Select(effect => effect switch
        {
            Pass e => new DiagramRow(BrokerNode, $"runs the request as {e.User}"),
            Dismiss => new(BrokerNode, $"refuses {NameOf(_sender)}, and closes her connection"),
            Welcome => new(NodeOf(_sender), $"you are {NameAndEnd(LinkOf(_sender).Broker)}", BrokerNode),
            _ => new(NodeOf(_sender), Text(effect), BrokerNode),
        });

    private static int NodeOf(int client) => BrokerNode + client;

    private static string NameOf(int client) => client == Alice ? "Alice" : "Mallory";

    private static Cause Sends(Move move, string frame) => new(
        new(ChoiceKind.Act, NodeOf(move.Owner), $"{NameOf(move.Owner)} sends {frame}"),
        new DiagramRow(BrokerNode, frame, NodeOf(move.Owner)));

    private static string StatusOf(LoginState s) => s.Phase switch
    {
        LoginPhase.Greeting => "isn't logged in",
        LoginPhase.Exchanging => s.User is null ? "logs in" : "renews her login",
        LoginPhase.LoggedIn => $"is {NameAndEnd(s)}",
        _ => "is refused",
    };

    private static string NameAndEnd(LoginState s) =>
        s.ExpiresAtMs == LoginState.Never ? $"{s.User} for ever" : $"{s.User} until time {s.ExpiresAtMs}";

    private static string Text(LoginEffect effect) => effect switch
    {
        TellVersions => "the versions",
        AcceptHandshake => "go on",
        Challenge e => ScramChallenge.Parse(e.Token) is { } asked ? $"prove it for the nonce {asked.Nonce}" : "wrong",
        _ => "accepted",
    };

    private string Text(Attempt attempt) =>
        (IsScram ? "the name" : (IsBearer, attempt.HasSecret) switch
        {
            (true, true) => "the token of",
            (true, false) => "a forged token of",
            (false, true) => "the password of",
            _ => "a guess at the password of",
        })
        + $" {attempt.User}" + (attempt.ActsAs is "" ? "" : $", to act as {attempt.ActsAs}");
}
