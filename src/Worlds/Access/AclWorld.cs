using Reference.Checking;
using Reference.Replication.Access;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Access;

/// <summary>Writers change the ACLs in the ensemble, while a broker follows them. Brokers only read, so one stands for
/// all.</summary>
/// <remarks>The broker reads one znode at a time. It may restart, and its new session may reach a server that lags
/// behind. Notes may expire unread. A writer may crash, or lose the response to a write that has or hasn't taken
/// effect.</remarks>
internal sealed partial record AclWorld : IWorld<AclWorld>
{
    private const int Edit = 0, Hear = 1, CountNotes = 2, ReadZnode = 3, CatchUp = 4, Ask = 5, LoseResponse = 6,
        CrashWriter = 7, Restart = 8, Reconnect = 9, Expire = 10;

    private const int AsFollower = 0, WithoutId = 1, WithId = 2;
    private const ulong Overtaken = 1, Unknown = 2, HeldBack = 4, Gap = 8, Served = 16;

    [NotInFingerprint("the same in every state of a run")]
    private readonly AclSetup _setup;

    [NotInFingerprint("the same in every state of a run")]
    private Cores _cores;

    [NotInFingerprint("text for people")]
    private ImmutableArray<DiagramRow> _said = [];

    private ImmutableArray<AclEnsemble> _history;
    private ImmutableArray<Writer> _writers;
    private Broker _broker = new();
    private int _expiredNotes, _faults;

    private AclWorld(AclSetup setup, Rules rules)
    {
        (_setup, _cores, _faults) = (setup, Cores.Of(rules), setup.Faults);
        _history = [AclEnsemble.Of(setup.First)];
        _writers = [.. setup.Scripts.Select(_ => new Writer(0))];
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "edit", "watch fires", "read notes", "read a znode", "server catches up", "client asks", "!lose a response",
        "!writer crashes", "!broker restarts", "!new session", "!notes expire",
    ];

    public static IReadOnlyList<string> Goals { get; } =
    [
        "another writer is faster", "the outcome of an edit is unknown", "the broker holds back what it has read",
        "the broker misses a note", "a client is served",
    ];

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken => Breach?.Broken;

    [NotInFingerprint("it says how a state was reached, not what may come next")]
    public ulong Reached { get; private init; }

    [NotInFingerprint("text for people")]
    public IReadOnlyList<string> Trail { get; private init; } = [];

    [NotInFingerprint("a run ends when an invariant is broken")]
    private Breach? Breach { get; init; }

    private AclEnsemble Latest => _history[^1];

    /// <summary>What the broker's server of the ensemble shows.</summary>
    private AclEnsemble Visible => _history[_broker.LagsAt ?? _history.Length - 1];

    public static AclWorld Start(AclSetup setup, Rules rules) =>
        new AclWorld(setup, rules).Take(new EnsembleConnected());

    public void Moves(List<Move> moves)
    {
        AddWork(moves);
        if (_setup.HasClient && _broker.IsOpen)
            moves.AddRange(new Move(Ask, 0, 0, AsFollower), new(Ask, 0, 0, WithoutId), new(Ask, 0, 0, WithId));
        if (_faults == 0) return;
        foreach (var (at, writer) in _writers.Index().Where(one => one.Item.Pending is [WriteZnodes, ..]))
        {
            moves.AddRange(new Move(CrashWriter, at), new Move(LoseResponse, at));
            if (Latest.After((WriteZnodes)writer.Pending[0]) is not null) moves.Add(new(LoseResponse, at, 0, 1));
        }
        moves.Add(new(Restart, 0));
        for (var lag = 0; lag < _history.Length; lag++) moves.Add(new(Reconnect, 0, 0, lag));
        if (_expiredNotes < Latest.Notes.Length) moves.Add(new(Expire, 0));
    }

    public AclWorld? After(Move move)
    {
        if (!this.ListMoves().Contains(move)) return null;
        var world = this with
        {
            _faults = move.Kind >= LoseResponse ? _faults - 1 : _faults,
            _said = [],
            Breach = null,
            Trail = _setup.Narrates ? [CauseOf(move).Choice.Text] : [],
        };
        return world.Make(move).CheckBroker();
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.AddAll(_history);
        f.AddAll(_writers);
        f.Add(_broker);
        f.Add(_expiredNotes);
        f.Add(_faults);
        return f.Value;
    }

    private void AddWork(List<Move> moves)
    {
        foreach (var (at, writer) in _writers.Index())
            if (writer.Number < _setup.Scripts[at].Length) moves.Add(new(Edit, at));
        if (_broker.Watched < Visible.Notes.Length) moves.Add(new(Hear, 0));
        if (_broker.Pending is ReadNotes) moves.Add(new(CountNotes, 0));
        for (var at = 0; at < Unread.Count; at++) moves.Add(new(ReadZnode, 0, 0, at));
        if (_broker.LagsAt is not null) moves.Add(new(CatchUp, 0));
    }

    private AclWorld Make(Move move) => move.Kind switch
    {
        Edit => Work(move.Owner),
        Hear => (this with { _broker = _broker with { Watched = null } }).Take(new NotesChanged()),
        CountNotes => ReadTheNotes((ReadNotes)_broker.Pending!),
        ReadZnode => ReadOneZnode(Unread[move.Detail]),
        CatchUp => this with { _broker = _broker with { LagsAt = null } },
        Ask => Judge(move.Detail),
        LoseResponse => (move.Detail == 1 ? Store(move.Owner) : this).Take(move.Owner, new EditUnanswered(), []),
        CrashWriter => With(move.Owner, new(_writers[move.Owner].Number + 1)),
        Restart => (this with { _broker = new() { Floor = _history.Length - 1 } }).Take(new EnsembleConnected()),
        Reconnect => BeginSession(move.Detail),
        _ => this with { _expiredNotes = Latest.Notes.Length },
    };

    private sealed record Cores(AclCache Cache, AclEditor Editor, Authorizer Authorizer)
    {
        public static Cores Of(Rules rules) =>
            new(rules.New<AclCache>(), rules.New<AclEditor>(), rules.New<Authorizer>(new AuthorizerSettings([])));
    }
}
