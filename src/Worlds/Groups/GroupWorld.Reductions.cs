using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;

namespace Reference.Worlds.Groups;

/// <summary>What the explorer needn't tell apart. The reasons are in spec/exploration.md.</summary>
public sealed partial record GroupWorld
{
    /// <summary>Null in a world without reductions.</summary>
    private GroupCache? _cache;

    /// <summary>Whether the last move led to a state that can do nothing that the one before it couldn't.</summary>
    private bool _isCovered;

    private bool IsOver => _isCovered || Group?.Generation > _setup.Generations;

    internal static GroupWorld ForExplorer(GroupSetup setup, bool reduced, ulong seed = 0) =>
        new(setup with { Narrates = false }) { _cache = reduced ? new(seed, setup.Members) : null };

    private bool Covers(Move move, GroupWorld next) => _cache is not null && move.Kind switch
    {
        Read or Commit => next._commits == 0 && ReferenceEquals(next._coordinator, _coordinator)
            && ReferenceEquals(next._seen, _seen),
        Crash => _members[move.Owner].State is { Phase: ConsumerPhase.Outside, Member: "" },
        _ => false,
    };

    /// <summary>Leaves out what no core, move or property can read any more.</summary>
    private void AddLiveParts(ref Fingerprint f, GroupCache cache)
    {
        var readsLog = _failovers > 0 || _coordinator.State.Phase != CoordinatorPhase.Active;
        f.Add(readsLog ? cache[_coordinator].EarlyHash : cache[_coordinator].LateHash);
        foreach (var member in _members)
            f.Add(!member.IsUp ? 0 : _commits > 0 ? cache[member].EarlyHash : cache[member].LateHash);
    }
}
