using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Checks that a leader, an ISR member or the controller is replaced when the probes justify it, and not
/// before.</summary>
internal sealed partial class ProbeWorld
{
    private const int HelplessPatience = 5;

    /// <summary>Whether a request for the preferred replica is under way that the controller may grant.</summary>
    private bool _mayPrefer;

    /// <summary>For how many rounds in a row the controller has been allowed to resign under CTRL-REACH-8, and for how
    /// many it has been obliged to.</summary>
    private (int Possible, int Certain) _helplessRounds;

    /// <summary>The brokers whose lasting faults have made this controller resign. It is listed for its own links.
    /// </summary>
    private BrokerSet _resignedFor = [];

    /// <summary>Whether it has resigned under CTRL-REACH-8. Until all faults end, it needn't do so again.</summary>
    private bool _wasHelpless;

    protected override void CheckStored(PartitionState? before, PartitionState after)
    {
        if (before is null) return;
        var (old, isDeserted) = (before.Leader, _desertedRounds >= Patience);
        var isPassedOver = (MayBeSilent(old) || isDeserted) && !IsSilent(after.Leader)
            && CanTakeOver(before, Replicas.Where(id => !IsSilent(id)));
        var hasFailed = old == BrokerId.None || Unusable.Contains(old) || isPassedOver;
        Require("CTRL-REACH-4", "a leader is replaced only if it is dead, if a reachable preferred replica takes "
            + "over, or if it was unreachable for three rounds and the others can commit without it",
            after.Leader == old || hasFailed || (_mayPrefer && after.Leader == Replicas[0]));

        var rest = before.Isr.Except(Unusable);
        BrokerSet stranded =
            [.. rest.Remove(after.Leader).Where(id => Reports(id, old) && Reports(id, after.Leader))];
        Require("CTRL-REACH-2", "a replica leaves the ISR only if it is dead, or unreachable when the leader changes",
            rest.Except(after.Isr).All(id => after.Leader != old
                && (MayBeSilent(id) || stranded.Contains(id) || (id == old && isDeserted))));
        if (after.Leader != old && !hasFailed && !rest.Any(MayBeSilent))
            Require("CTRL-REACH-7", "followers that reach neither leader leave the ISR, if enough members remain",
                after.Isr.Equals(rest.Count - stranded.Count >= MinInSync ? rest.Except(stranded) : rest));
        Reach(DropsStranded, !hasFailed && stranded.Any(id => !after.Isr.Contains(id)));
        Reach(isDeserted ? ReplacesDeserted : ReplacesSilent, isPassedOver && !Unusable.Contains(old));
        _desertedRounds = 0;
    }

    private void CheckLeader()
    {
        // The followers' reports count at the end of each round.
        var (leader, isDeserted) = (Stored!.Leader, _desertedRounds >= Patience && _heard.IsEmpty);
        Require("CTRL-REACH-2", "a replica that is offline or confirmed dead neither leads nor stays in the ISR",
            leader == BrokerId.None || !Stored.Isr.Any(Unusable.Contains));
        Require("CTRL-REACH-5", "a leader that was unreachable for three rounds is replaced, if the others can commit",
            !(IsSilent(leader) || isDeserted) || !CanTakeOver(Stored, Replicas.Where(id => !MayBeSilent(id))));
    }

    private void CheckRefusal(BrokerId id, bool resigns)
    {
        var needsWitness = _others.Count > 1 && !_hasNoRival && !_dead.Contains(id);
        Require("CTRL-REACH-3", "a controller resigns exactly when all other brokers refuse it, one of them twice",
            resigns == (needsWitness && _refusing.Contains(id) && _refusing.Union(_dead).Equals(_others)));
        if (needsWitness) _refusing = _refusing.Add(id);
        else _dead = _dead.Add(id);
        _hasNoRival |= resigns;
    }

    private void CheckResignation(bool resigns)
    {
        var (possible, certain) = (ReasonsToResign(MayBeSilent, includesCandidates: true), ReasonsToResign(IsSilent));
        _helplessRounds = _lonelyRounds > 0 ? default
            : (possible.IsSubsetOf(_resignedFor) ? 0 : _helplessRounds.Possible + 1,
                certain.IsEmpty || _wasHelpless ? 0 : _helplessRounds.Certain + 1);
        Require("CTRL-REACH-3", "a controller resigns after three rounds in which it reached less than half of the "
            + "cluster, and no earlier", _lonelyRounds == 0 || resigns == _lonelyRounds >= Patience);
        Require("CTRL-REACH-8", "a controller resigns after five rounds without a link to a needed leader or to most "
            + "brokers, but only once for each, and for no other reason", _lonelyRounds > 0
            || (resigns ? _helplessRounds.Possible >= HelplessPatience : _helplessRounds.Certain < HelplessPatience));
        if (!certain.Contains(Me)) _resignedFor = _resignedFor.Remove(Me);
        if (!resigns) return;

        Reach(_lonelyRounds > 0 ? ResignsAlone : ResignsHelpless);
        _hasNoRival = _lonelyRounds > 0;
        if (_lonelyRounds == 0) (_resignedFor, _wasHelpless) = (_resignedFor.Union(certain), true);
    }

    /// <summary>Returns the leaders that their followers reach but the controller doesn't, and the controller itself if
    /// its links to most brokers fail although some of those answer probes.</summary>
    /// <param name="isSilent">Whether a broker counts as silent.</param>
    /// <param name="includesCandidates">Whether any candidate counts as a leader while the partition has none.</param>
    private BrokerSet ReasonsToResign(Func<BrokerId, bool> isSilent, bool includesCandidates = false)
    {
        var state = Stored!;
        var leaders = state.Leader == BrokerId.None && includesCandidates ? state.Isr.Union(state.Elr) : [state.Leader];
        BrokerSet needed = [.. leaders.Where(leader => isSilent(leader) && !_heard.Contains(leader)
            && Replicas.Any(id => _heard.Contains(id) && !Reports(id, leader)))];
        var working = _heard.Count(id => !LosesRequests(id)
            && !(state.Leader == Me && Reports(id, Me)) && !(state.Leader == id && Reports(Me, id)));
        return working < _heard.Count && 2 * (working + 1) < Brokers.Count ? needed.Add(Me) : needed;
    }
}
