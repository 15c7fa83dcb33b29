using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Specifications.Events;

namespace Reference.Specifications.Clusters;

/// <summary>Brokers restart as ours or as legacy ones, and ours update <c>/brokers/known</c> from outdated metadata.
/// </summary>
internal sealed class RosterWorld : RandomWorld<RosterWorld>, IWorld<RosterWorld>
{
    private const string Upgraded = "a legacy broker is upgraded";

    private static readonly ImmutableArray<RandomEvent<RosterWorld>> Events =
    [
        new("a broker starts", w => w.StartBroker()),
        new("a broker updates the roster", w => w.Update(), w => w.Ours.Count > 0),
    ];

    /// <summary>All registrations so far. The index of each is its broker epoch.</summary>
    private ImmutableArray<(BrokerId Id, bool IsLegacy)> _registrations = [];

    /// <summary>The latest broker epoch of each broker that an update has seen, and in which it has made one.</summary>
    private ImmutableDictionary<BrokerId, int> _seen = [], _updated = [];

    private StoredRoster _stored = StoredRoster.Empty;

    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    public static IReadOnlyList<string> Goals { get; } = [Upgraded];

    private List<(BrokerId Id, int Epoch)> Ours =>
        [.. LiveAfter(_registrations.Length).Where(broker => !_registrations[broker.Epoch].IsLegacy)];

    protected override void Start() => StartBroker();

    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    protected override void Take(Move move) => Events.Take(this, move);

    private IEnumerable<(BrokerId Id, int Epoch)> LiveAfter(int registrations) =>
        _registrations[..registrations].Select((broker, epoch) => (broker.Id, epoch)).Reverse().DistinctBy(b => b.Id);

    private void StartBroker()
    {
        var (id, isLegacy) = (Dice.AnyIn(RandomTopics.Brokers), Dice.OneIn(3));
        Note(() => $"broker {id} registers as {(isLegacy ? "a legacy broker" : "ours")}");
        _registrations = _registrations.Add((id, isLegacy));
    }

    private void Update()
    {
        var ((me, epoch), wasLegacy) = (Dice.AnyIn(Ours), _stored.Roster.Legacy);
        var metadata = LiveAfter(Math.Max(0, _registrations.Length - Dice.Below(4))).ToList();
        _stored = _stored.UpdatedBy(me, new(epoch), metadata.Select(b => (b.Id, new BrokerEpoch(b.Epoch))));
        var stored = _stored;
        Note(() => $"broker {me}, which knows the epochs {string.Join(' ', metadata)}, stores {stored.Roster}");
        _updated = _updated.SetItem(me, epoch);
        foreach (var broker in metadata.Append((Id: me, Epoch: epoch)))
            _seen = _seen.SetItem(broker.Id, Math.Max(broker.Epoch, _seen.GetValueOrDefault(broker.Id)));

        Require("CTRL-REG-11", "the roster lists the brokers that have been seen, and no others",
            stored.Roster.Known.Equals(BrokerSet.Of(_seen.Keys)));
        Require("CTRL-REG-11", "a broker is legacy exactly until its latest known process has updated the roster",
            stored.Roster.Legacy.Equals(
                BrokerSet.Of(_seen.Keys.Where(id => _updated.GetValueOrDefault(id, -1) < _seen[id]))));
        Reach(Upgraded, wasLegacy.Contains(me));
    }
}
