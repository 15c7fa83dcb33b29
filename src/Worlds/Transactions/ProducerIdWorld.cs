using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Replication.Transactions;

namespace Reference.Worlds.Transactions;

/// <summary>Simulates brokers that give out producer ids, and the znode in which they reserve them. A write's response
/// may be lost, whether or not the write has succeeded, a broker may restart, and the cluster may be stopped and
/// restored from a backup that lacks the latest reservation. Each reservation takes a millisecond.</summary>
internal sealed partial record ProducerIdWorld : IWorld<ProducerIdWorld>
{
    private const int Ask = 0, Serve = 1, LoseResponse = 2, Restart = 3, Restore = 4;
    private const int Brokers = 2, Ids = 6, BlockSize = 2, FaultLimit = 2;
    private const ulong Given = 1, Overtaken = 2;

    [Rule("TXN-INV-14")]
    private static readonly Property IdsAreUnique = new("TXN-INV-14", "no two producers get the same producer id");

    private static readonly Property ProducersGetIds = new("REPL-IDEM-7",
        "a broker gives out the ids that it has reserved, and asks for the next block when it has none left");

    [NotInFingerprint("the same in every state of a run")]
    private ProducerIdAllocator _allocator;
    private ImmutableArray<Broker> _brokers = [.. new Broker[Brokers]];
    private ImmutableSortedSet<long> _given = [];
    private Znode _znode = new(-1, 0, 0), _backup = new(-1, 0, 0);
    private bool _isRestored;
    private int _nowMs, _faults;

    public ProducerIdWorld(Rules rules) => _allocator = rules.New<ProducerIdAllocator>(BlockSize);

    public static IReadOnlyList<string> Kinds { get; } = ["ask", "serve", "!lose a response", "!restart", "!restore"];

    public static IReadOnlyList<string> Goals { get; } = ["an id is given", "another broker reserves first"];

    public static string About => $"producer ids: {Brokers} brokers give out {Ids} ids from blocks of "
        + $"{BlockSize}, {FaultLimit} restarts, restores or lost responses";

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken { get; private init; }

    [NotInFingerprint("it says how a state was reached, not what may come next")]
    public ulong Reached { get; private init; }

    [NotInFingerprint("text for people")]
    public IReadOnlyList<string> Trail { get; private init; } = [];

    public void Moves(List<Move> moves)
    {
        if (_faults < FaultLimit && _znode != _backup) moves.Add(new(Restore, 0));
        foreach (var (at, broker) in _brokers.Index())
        {
            if (broker.Request is not null) moves.Add(new(Serve, at));
            else if (_given.Count + _brokers.Count(b => b.Request is not null) < Ids) moves.Add(new(Ask, at));
            if (_faults == FaultLimit) continue;
            moves.Add(new(Restart, at));
            if (broker.Request is WriteReservation)
                moves.AddRange(new Move(LoseResponse, at), new Move(LoseResponse, at, 0, 1));
        }
    }

    public ProducerIdWorld? After(Move move)
    {
        List<Move> possible = [];
        Moves(possible);
        if (!possible.Contains(move)) return null;
        var (at, faulty) = (move.Owner, this with { _faults = _faults + 1 });
        return (move.Kind, _brokers[at].Request) switch
        {
            (Ask, _) => Take(at, new ProducerIdWanted()),
            (Restart, _) => faulty with { _brokers = _brokers.SetItem(at, default), Trail = ["restarts"] },
            (Restore, _) => faulty with
            {
                _brokers = [.. new Broker[Brokers]],
                _znode = _backup,
                _isRestored = true,
                Trail = ["the ensemble is restored"],
            },
            (LoseResponse, WriteReservation w) =>
                (move.Detail == 1 ? faulty.Writing(w) : faulty).Take(at, new ReservationFailed(w.FirstId, w.LastId)),
            (_, WriteReservation w) when w.Version == _znode.Version =>
                Writing(w).Take(at, new ReservationWritten(w.FirstId, w.LastId)),
            (_, WriteReservation w) =>
                (this with { Reached = Reached | Overtaken }).Take(at, new ReservationFailed(w.FirstId, w.LastId)),
            _ => Take(at, new ReservationRead(_znode.LastId, _znode.Version)
            {
                MsSinceLastReservation = _isRestored ? _nowMs - _znode.WrittenMs : 0,
            }),
        };
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.AddAll(_brokers);
        foreach (var id in _given) f.Add(id);
        f.Add(_znode);
        f.Add(_backup);
        f.Add(_isRestored);
        f.Add(_nowMs);
        f.Add(_faults);
        return f.Value;
    }

    private ProducerIdWorld Writing(WriteReservation write) => write.Version != _znode.Version ? this : this with
    {
        _znode = new(write.LastId, write.Version + 1, _nowMs + 1),
        _backup = _znode,
        _isRestored = false,
        _nowMs = _nowMs + 1,
    };

    private ProducerIdWorld Take(int at, ProducerIdInput input)
    {
        var step = _allocator.Take(_brokers[at].Block, input);
        var effect = step.Effects.FirstOrDefault();
        var left = input is ReservationWritten block ? new(block.FirstId, block.LastId + 1) : _brokers[at].Reserved;
        var isProgress = effect switch
        {
            GiveProducerId give => give.Id == left.Next && left.Next < left.End,
            WriteReservation w => input is ReservationRead read && w.Version == read.Version
                && (read.MsSinceLastReservation > 0 || w.FirstId == read.LastId + 1)
                && w.LastId + 1 - w.FirstId == BlockSize,
            _ => effect is ReadReservation && input is not ReservationRead && left.Next == left.End,
        };
        var next = this with
        {
            _brokers = _brokers.SetItem(at, effect is GiveProducerId
                ? new(step.State, null, left with { Next = left.Next + 1 }) : new(step.State, effect, left)),
            Trail = [$"{input}", $"{effect}"],
            Broken = isProgress ? null : ProducersGetIds.Broken(Harm.Skipped, $"it has {left}, yet: {effect}").Broken,
        };
        return effect is not GiveProducerId { Id: var id } ? next : next with
        {
            _given = _given.Add(id),
            Reached = Reached | Given,
            Broken = _given.Contains(id) ? IdsAreUnique.Broken(Harm.Duplicated, $"{id} is given twice").Broken
                : next.Broken,
        };
    }

    private readonly partial record struct Znode(long LastId, int Version, int WrittenMs) : IFingerprinted;

    /// <param name="Reserved">The ids that the ensemble has granted to the broker, and that no producer has.</param>
    private readonly partial record struct Broker(
        ProducerIdBlock Block, ProducerIdEffect? Request, ProducerIdBlock Reserved) : IFingerprinted;
}
