using Reference.Checking;
using Reference.Replication.Logins;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Logins;

/// <param name="Mechanism">The one mechanism that the broker offers.</param>
/// <param name="Ticks">How often the clock advances in a run.</param>
internal sealed record LoginSetup(string Mechanism, int Ticks = 3)
{
    /// <summary>The setting <c>connections.max.reauth.ms</c>, in ticks.</summary>
    public const long Lifetime = 2;

    public ImmutableArray<string> CheckedIds { get; init; } = [];

    public bool Narrates { get; init; }

    public override string ToString() =>
        $"logins with {Mechanism}: an honest and a hostile client, at most {Words.Count(Ticks, "clock tick")}";
}

/// <summary>Two clients log in at a broker, with real tokens. Alice follows the protocol. Mallory sends any frame at
/// any time, has her own secret and the guest's, and overhears Alice's SCRAM exchange.</summary>
/// <remarks>The operator may delete Mallory's password, and her bearer token expires at time 1.</remarks>
internal sealed partial record LoginWorld : IWorld<LoginWorld>
{
    private const int Tick = 0, Revoke = 1, Reconnect = 2, Versions = 3, Handshake = 4, Begin = 5, Answer = 6,
        Replay = 7, Request = 8;

    private const int Alice = 1, Mallory = 2;
    private const ulong Served = 1, Renewed = 2, Expired = 4, Refused = 8;

    [NotInFingerprint("the same in every state of a run")]
    private readonly LoginSetup _setup;

    [NotInFingerprint("the same in every state of a run")]
    private Login _core;

    [NotInFingerprint("text for people")]
    private ImmutableArray<LoginEffect> _effects = [];

    [NotInFingerprint("text for people")]
    private int _sender;

    private Link _alice = new(), _mallory = new();
    private string? _overheard;
    private bool _isRevoked;
    private long _now;

    public LoginWorld(LoginSetup setup, Rules rules) => (_setup, _core) = (setup, CoreOf(setup, rules));

    private enum Progress
    {
        Connected,
        Ready,
        Accepted,
        Challenged,
    }

    public static IReadOnlyList<string> Kinds { get; } =
        ["tick", "revoke", "reconnect", "ask for versions", "handshake", "first token", "answer", "replay", "request"];

    public static IReadOnlyList<string> Goals { get; } =
        ["a request passes", "a client renews its login", "a login expires", "a wrong secret is refused"];

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken => Breach?.Broken;

    [NotInFingerprint("it says how a state was reached, not what may come next")]
    public ulong Reached { get; private init; }

    [NotInFingerprint("text for people")]
    public IReadOnlyList<string> Trail { get; private init; } = [];

    [NotInFingerprint("a run ends when an invariant is broken")]
    private Breach? Breach { get; init; }

    private bool IsScram => _setup.Mechanism == LoginAccounts.Scram.Name;

    private bool IsBearer => _setup.Mechanism == Mechanisms.Bearer;

    private LoginAccounts Accounts => new(HasMallory: !_isRevoked);

    public void Moves(List<Move> moves)
    {
        if (_now < _setup.Ticks) moves.Add(new(Tick, 0));
        if (!_isRevoked && !IsBearer) moves.Add(new(Revoke, 0));
        AddAlice(moves);
        AddMallory(moves);
    }

    public LoginWorld? After(Move move) => this.ListMoves().Contains(move) ? Make(move) : null;

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(_alice);
        f.Add(_mallory);
        f.Add(_overheard);
        f.Add(_isRevoked);
        f.Add(_now);
        return f.Value;
    }

    private static Login CoreOf(LoginSetup setup, Rules rules) => rules.New<Login>(
        new LoginOffer(ImmutableSortedDictionary<string, long>.Empty.Add(setup.Mechanism, LoginSetup.Lifetime)));

    /// <summary>An answer with the detail 1 repeats the client's nonce, as librdkafka before 2.6.1 does.</summary>
    private void AddAlice(List<Move> moves)
    {
        if (_alice.IsClosed) return;
        moves.Add(new(_alice.Progress switch
        {
            Progress.Connected => Versions,
            Progress.Ready => Handshake,
            Progress.Accepted => Begin,
            _ => Answer,
        }, Alice));
        if (_alice.Progress == Progress.Challenged && IsScram) moves.Add(new(Answer, Alice, 0, 1));
        if (_alice.Progress == Progress.Ready && _now < _alice.ToldUntil) moves.Add(new(Request, Alice));
    }

    /// <summary>She goes on after an error, since her frames may already be under way.</summary>
    private void AddMallory(List<Move> moves)
    {
        if (_mallory.IsClosed) moves.Add(new(Reconnect, Mallory));
        moves.AddRange(new Move(Handshake, Mallory), new(Handshake, Mallory, 0, 1), new(Request, Mallory));
        for (var at = 1; at < Attempt.All.Length; at++) moves.Add(new(Begin, Mallory, 0, at));
        if (_mallory.Asked is not null) moves.Add(new(Answer, Mallory));
        if (_overheard is not null) moves.Add(new(Replay, Mallory));
    }

    private LoginWorld Make(Move move)
    {
        var world = this with { _effects = [], Breach = null };
        if (_setup.Narrates) world = world with { Trail = [CauseOf(move).Choice.Text] };
        return move.Kind switch
        {
            Tick => world with { _now = _now + 1 },
            Revoke => world with { _isRevoked = true },
            Reconnect => world with { _mallory = new() },
            _ => world.Send(move),
        };
    }

    private Link LinkOf(int client) => client == Alice ? _alice : _mallory;

    /// <summary>A connection: the broker's state, what the client has heard, and what it has really done.</summary>
    private sealed partial record Link : IFingerprinted
    {
        public LoginState Broker { get; init; } = LoginState.Initial;

        public Progress Progress { get; init; }

        /// <summary>The challenge that waits for an answer, and the place of its attempt in the list.</summary>
        public string? Asked { get; init; }

        public int Tried { get; init; }

        public long ToldUntil { get; init; }

        public bool IsClosed { get; init; }

        public bool HasFailed { get; init; }

        public ImmutableArray<Use> Uses { get; init; } = [];

        public string? ActedAs { get; init; }
    }

    /// <summary>The last use of a user's valid secret, and the time until which it may count.</summary>
    private sealed partial record Use(string User, long Until) : IFingerprinted;
}
