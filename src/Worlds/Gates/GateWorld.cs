using System.Text;
using Org.BouncyCastle.Crypto.Digests;
using Reference.Checking;
using Reference.Coordination;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Gates;

/// <summary>Two users log in to an ensemble server that requires SASL. Each knows only her own password. Ann keeps to
/// the protocol, while Eve overhears her, and sends any of her messages at any time.</summary>
/// <remarks>The gate and DIGEST-MD5 are the real code. The nonces are numbers, since the gate only needs them to
/// differ.</remarks>
internal sealed partial record GateWorld : IWorld<GateWorld>
{
    private const int Begin = 0, Prove = 1, Write = 2, ActAsAnn = 3, Guess = 4, Invent = 5, Repeat = 6, Digest = 7,
        Reconnect = 8;

    private const int Ann = 0, Eve = 1;
    private const ulong Served = 1, Refused = 2;

    private static readonly string[] Users = ["ann", "eve"];
    private static readonly DigestMd5 Mechanism = new(Md5);
    private static readonly Request AnyWrite = new DeleteRequest("/a", -1);

    private static readonly GateSettings Settings = new()
    {
        Passwords = Users.ToImmutableSortedDictionary(user => user, PasswordOf, StringComparer.Ordinal),
        RequiredSchemes = ["sasl"],
    };

    [NotInFingerprint("the same in every state of a run")]
    private readonly ImmutableArray<string> _checkedIds;

    [NotInFingerprint("the same in every state of a run")]
    private SessionGate _gate;

    [NotInFingerprint("text for people")]
    private string _outcome = "";

    private ImmutableArray<Client> _clients;
    private Blob _overheard;
    private int _nonces, _reconnectsLeft;

    /// <param name="rules">Creates the gate.</param>
    /// <param name="reconnects">How often Eve may open a new connection.</param>
    /// <param name="checkedIds">The properties to check. An empty list means all.</param>
    public GateWorld(Rules rules, int reconnects, ImmutableArray<string> checkedIds)
    {
        (_gate, _reconnectsLeft, _checkedIds) = (rules.New<SessionGate>(Settings, Mechanism), reconnects, checkedIds);
        _clients = [NewClient(), NewClient()];
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "begin a login", "prove the password", "write", "ask to act as another", "guess a password", "invent a user",
        "repeat a response", "invent a digest identity", "reconnect",
    ];

    public static IReadOnlyList<string> Goals { get; } = ["a client is served", "a client is refused"];

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken => Breach?.Broken;

    [NotInFingerprint("it says how a state was reached, not what may come next")]
    public ulong Reached { get; private init; }

    [NotInFingerprint("text for people")]
    public IReadOnlyList<string> Trail { get; private init; } = [];

    [NotInFingerprint("a run ends when an invariant is broken")]
    private Breach? Breach { get; init; }

    public void Moves(List<Move> moves)
    {
        var (ann, eve) = (_clients[Ann], _clients[Eve]);
        moves.Add(new(ann.HasProved ? Write : ann.Challenge.IsNone ? Begin : Prove, Ann));
        moves.AddRange(new Move(Begin, Eve), new(Write, Eve), new(Digest, Eve));
        if (!eve.Challenge.IsNone)
            moves.AddRange(new Move(Prove, Eve), new(ActAsAnn, Eve), new(Guess, Eve), new(Invent, Eve));
        if (!_overheard.IsNone) moves.Add(new(Repeat, Eve));
        if (_reconnectsLeft > 0) moves.Add(new(Reconnect, Eve));
    }

    public GateWorld? After(Move move)
    {
        if (!this.ListMoves().Contains(move)) return null;
        var world = this with { Breach = null, _outcome = "", Trail = [CauseOf(move).Choice.Text] };
        return move.Kind == Reconnect
            ? world with { _clients = _clients.SetItem(Eve, NewClient()), _reconnectsLeft = _reconnectsLeft - 1 }
            : world.Send(move.Owner, move.Kind);
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.AddAll(_clients);
        f.Add(_overheard);
        f.Add(_nonces);
        f.Add(_reconnectsLeft);
        return f.Value;
    }

    private static string PasswordOf(string user) => $"secret of {user}";

    private static Blob BlobOf(string text) => Blob.Wrap(Encoding.UTF8.GetBytes(text));

    private static byte[] Md5(byte[] bytes)
    {
        var md5 = new MD5Digest();
        var hash = new byte[md5.GetDigestSize()];
        md5.BlockUpdate(bytes);
        md5.DoFinal(hash);
        return hash;
    }

    private Client NewClient() => new(_gate.Start("10.0.0.1", subject: null), []);

    private GateWorld Send(int who, int kind)
    {
        var client = _clients[who];
        var token = TokenOf(who, kind);
        var step = kind switch
        {
            Write => _gate.Take(client.Gate, AnyWrite),
            Digest => _gate.Take(client.Gate, new AuthRequest("digest", BlobOf("ann:anything"))),
            _ => _gate.TakeSasl(client.Gate, token, BlobOf($"{_nonces}")),
        };

        // A connection's first SASL request gets the challenge, whatever it holds.
        var isChallenged = kind is not (Write or Digest) && client.Challenge.IsNone && !step.Token.IsNone;
        var isInOrder = kind == Digest || kind == (client.HasProved ? Write : client.Challenge.IsNone ? Begin : Prove);
        client = client with
        {
            Gate = step.State,
            Challenge = isChallenged ? step.Token : client.Challenge,
            Known = [.. client.Known.Union((step.Passed as AuthRequest)?.Outcome?.Proven ?? [])],
            HasProved = client.HasProved || kind is Prove or ActAsAnn,
            HasErred = client.HasErred || !isInOrder,
        };
        var world = this with
        {
            _clients = _clients.SetItem(who, client),
            _overheard = who == Ann && kind == Prove ? token : _overheard,
            _nonces = isChallenged ? _nonces + 1 : _nonces,
            _outcome = OutcomeOf(step, isChallenged),
            Reached = Reached | (step.Passed == AnyWrite ? Served : 0) | (step.State.IsRefused ? Refused : 0),
        };
        return world.Check(who, kind, step.Passed);
    }

    private Blob TokenOf(int who, int kind) => kind switch
    {
        Prove => Answer(who, Users[who], PasswordOf(Users[who])),
        ActAsAnn => Answer(who, Users[who], PasswordOf(Users[who]), actsAs: Users[Ann]),
        Guess => Answer(who, Users[Ann], "a guess"),
        Invent => Answer(who, "nobody", password: ""),
        Repeat => _overheard,
        _ => Blob.None,
    };

    private Blob Answer(int who, string user, string password, string? actsAs = null) =>
        Mechanism.Answer(_clients[who].Challenge, user, password, BlobOf(Users[who]), actsAs)!.Value.Response;

    /// <summary>One connection.</summary>
    /// <param name="Gate">What the gate remembers of it.</param>
    /// <param name="Known">The identities that the service was told.</param>
    internal sealed partial record Client(GateState Gate, ImmutableArray<Identity> Known) : IFingerprinted
    {
        public Blob Challenge { get; init; }

        /// <summary>Whether the client has answered its challenge with its own password.</summary>
        public bool HasProved { get; init; }

        /// <summary>Whether it has sent anything but the protocol's next message.</summary>
        public bool HasErred { get; init; }
    }
}
