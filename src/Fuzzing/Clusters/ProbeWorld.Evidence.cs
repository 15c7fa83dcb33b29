using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Clusters;

/// <summary>What the brokers' answers have shown to the controller in its current term. It comes from the inputs alone,
/// never from the controller's state.</summary>
internal sealed partial class ProbeWorld
{
    private const int Patience = 3;

    /// <summary>The brokers that have answered in this round, those that have refused a connection since any other
    /// answered, and those whose refusal is confirmed.</summary>
    private BrokerSet _heard = [], _refusing = [], _dead = [];

    /// <summary>The replica that has reported an offline log directory, if any.</summary>
    private BrokerSet _offline = [];

    /// <summary>The leaders that each broker has last said it can't fetch from.</summary>
    private ImmutableDictionary<BrokerId, BrokerSet> _reports = [];

    /// <summary>How many requests in a row each broker has left unanswered.</summary>
    private ImmutableDictionary<BrokerId, int> _failures = [];

    /// <summary>For each broker that missed the last round, how many it has missed in a row: while another broker
    /// answered probes (Witnessed), and while the controller also reached half of the cluster and another broker had
    /// no fault (Clear). The controller may act on the first count, and must act on the second.</summary>
    private ImmutableDictionary<BrokerId, (int Witnessed, int Clear)> _missed = [];

    /// <summary>For how many rounds in a row the followers have reported their leader, and for how many the controller
    /// has reached less than half of the cluster.</summary>
    private int _desertedRounds, _lonelyRounds;

    /// <summary>Whether this broker has resigned for lack of answers, nobody took over, and nobody has answered since.
    /// </summary>
    private bool _hasNoRival;

    private BrokerSet Unusable => _dead.Union(_offline);

    private bool MayBeSilent(BrokerId id) => _missed.GetValueOrDefault(id).Witnessed >= Patience;

    private bool IsSilent(BrokerId id) => _missed.GetValueOrDefault(id).Clear >= Patience;

    private bool Reports(BrokerId follower, BrokerId leader) =>
        follower != leader && _reports.GetValueOrDefault(follower, []).Contains(leader);

    private bool IsReachedByAll(BrokerId id) => !_missed.ContainsKey(id) && !Replicas.Any(other => Reports(other, id));

    private bool LosesRequests(BrokerId id) => _failures.GetValueOrDefault(id) >= 2;

    private bool Works(BrokerId id) => _heard.Contains(id) && !LosesRequests(id) && !_reports[id].Contains(id);

    protected override void Check(Input input, ControllerStep step)
    {
        switch (step.Before.Phase == ControllerPhase.Active ? input : null)
        {
            case ProbeAnswered answer: NoteAnswer(answer.Broker, answer.Unreached); break;
            case ProbeRefused refusal: CheckRefusal(refusal.Broker, step.Resigns); break;
            case Answered m:
                (_failures, _dead) = (_failures.Remove(m.Broker), _dead.Remove(m.Broker));
                if (!m.Partitions.IsEmpty) _offline = [m.Broker];
                break;
            case Unanswered(var id, _): _failures = _failures.SetItem(id, _failures.GetValueOrDefault(id) + 1); break;
            case AlarmFired { Alarm: ProbeRoundEnds }: EndRound(step.Resigns); break;
        }
        if (step.Resigns)
        {
            (_heard, _refusing, _dead, _offline, _reports, _failures, _missed) = ([], [], [], [], [], [], []);
            (_desertedRounds, _lonelyRounds, _helplessRounds) = (0, 0, default);
        }
        if (step.Activates) Give(new ProbingStarted());
    }

    private void NoteAnswer(BrokerId id, BrokerSet unreached)
    {
        _reports = _reports.SetItem(id, unreached);
        if (id == Me) return;
        (_heard, _dead, _refusing, _hasNoRival) = (_heard.Add(id), _dead.Union(_refusing.Remove(id)), [], false);
        _resignedFor = _resignedFor.Remove(id);
        if (Works(id)) _missed = _missed.Remove(id);
    }

    private void EndRound(bool resigns)
    {
        var isLonely = 2 * (_heard.Count + 1) < Brokers.Count && !(_hasNoRival && _dead.Equals(_others));
        _lonelyRounds = isLonely ? _lonelyRounds + 1 : 0;
        CheckResignation(resigns);
        _reports = _reports.RemoveRange(_others.Except(_heard));
        _desertedRounds = !isLonely && IsDeserted(Stored!) ? _desertedRounds + 1 : 0;
        _missed = _others.Where(id => !Works(id)).ToImmutableDictionary(id => id, id =>
            (_heard.Remove(id).IsEmpty ? 0 : _missed.GetValueOrDefault(id).Witnessed + 1,
                isLonely || !_others.Any(Works) ? 0 : _missed.GetValueOrDefault(id).Clear + 1));
        _heard = [];
    }

    /// <summary>Whether followers that could run the partition report its leader, which can't commit without them.
    /// </summary>
    private bool IsDeserted(PartitionState state)
    {
        BrokerSet reporting = [.. Replicas.Where(id => Reports(id, state.Leader))];
        var stillInSync = _desertedRounds > 0 ? state.Isr.Except(reporting) : state.Isr;
        return CanTakeOver(state, reporting) && (stillInSync.Count < MinInSync
            || (state.Leader == Me && reporting.Count > 1 && state.Isr.Remove(Me).IsSubsetOf(reporting)));
    }

    private bool CanTakeOver(PartitionState state, IEnumerable<BrokerId> replicas) =>
        BrokerSet.Of(replicas).Except(Unusable).Remove(state.Leader) is var live
        && live.Count >= MinInSync && live.Any(state.Isr.Union(state.Elr).Contains);
}
