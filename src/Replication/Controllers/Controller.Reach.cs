using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>
/// The rules for partial network partitions, in which brokers reach ZooKeeper but not each other. The controller probes
/// every broker. A failed probe doesn't show which side is cut off, so the controller blames a broker only if another
/// broker still answers, and otherwise suspects itself.
/// </summary>
public partial class Controller
{
    /// <summary>
    /// The number of consecutive probe rounds for which a fault must last before the controller acts.
    /// </summary>
    internal const int PatientRounds = 3;

    /// <summary>The rounds that a broker must miss before the controller gives way for it. By then, the followers of a
    /// dead leader have reported it.</summary>
    private const int YieldRounds = 8;

    private const int HeadStartMs = 500;

    /// <summary>
    /// Starts the first probe round. This can't wait for a response, because a controller that is cut off gets none.
    /// </summary>
    private Step OnProbingStarted(ControllerState s) => s.Phase == ControllerPhase.Active
        ? Done(s, new SetAlarm(new ProbeRoundEnds(), settings.ProbeRoundMs))
        : Ignore(s, "this broker is not the active controller");

    private Step OnProbeAnswered(ControllerState s, ProbeAnswered m)
    {
        if (m.BrokerEpoch == BrokerEpoch.Unknown)
            return Done(s with { Reach = s.Reach with { Controller = [m.Broker] } });
        if (!IsCurrent(s, m.Broker, m.BrokerEpoch)) return Ignore(s, "this registration of the broker has ended");

        var complaints = m.Unreached.IsEmpty
            ? s.Reach.Complaints.Remove(m.Broker)
            : s.Reach.Complaints.SetItem(m.Broker, m.Unreached);
        if (m.Broker == settings.Me) return Done(s with { Reach = s.Reach with { Complaints = complaints } });

        var reach = s.Reach with
        {
            Complaints = complaints,
            Heard = s.Reach.Heard.Add(m.Broker),
            Missed = IsFailing(s, m.Broker) || IsStalling(m.Broker, m.Unreached)
                ? s.Reach.Missed
                : s.Reach.Missed.Remove(m.Broker),
            Refusing = BrokerSet.Empty,
            YieldedEpoch = 0,
            YieldedFor = s.Reach.YieldedFor.Remove(m.Broker),
        };
        var heard = s with { Reach = reach };
        if (Silent(s).Except(Silent(heard)).Contains(m.Broker)) heard = RecheckSilentLeaders(heard);
        return s.Reach.Refusing.Remove(m.Broker).Aggregate(Done(heard),
            (step, dead) => step.Then(s => OnConnectionRefused(s, new(dead, s.Brokers[dead].Epoch))));
    }

    /// <summary>A silent leader may have kept its partitions only because too few other replicas answered.</summary>
    [Rule("CTRL-REACH-4")]
    private static ControllerState RecheckSilentLeaders(ControllerState s) =>
        Silent(s).Aggregate(s, (s, silent) => RecheckReplicas(s, silent, view => view));

    /// <summary>
    /// A broker has refused a probe's connection. The controller treats it as dead only after another broker has
    /// answered. If all brokers refuse, and one refuses again, the controller resigns, because it may be cut off
    /// itself.
    /// </summary>
    private Step OnProbeRefused(ControllerState s, ProbeRefused m)
    {
        if (m.BrokerEpoch == BrokerEpoch.Unknown)
            return MayEvict(s, m.Broker)
                ? OnConnectionRefused(s, new(m.Broker, m.BrokerEpoch))
                : Ignore(s, "this broker hasn't reached the controller before");
        if (!IsCurrent(s, m.Broker, m.BrokerEpoch)) return Ignore(s, "this registration of the broker has ended");
        if (s.Doubted.Contains(m.Broker) || !NeedsWitness(s, m.Broker))
            return OnConnectionRefused(s, new(m.Broker, m.BrokerEpoch));
        if (!s.Reach.Refusing.Contains(m.Broker))
            return Done(s with { Reach = s.Reach with { Refusing = s.Reach.Refusing.Add(m.Broker) } },
                new ProbeBrokers());
        return Others(s).IsSubsetOf(s.Reach.Refusing.Union(s.Doubted))
            ? GiveWay(s)
            : Ignore(s, "no other broker has answered yet");
    }

    /// <summary>
    /// Returns whether a standby broker may depose a controller that refuses its connection. It must have reached that
    /// controller since it last deleted <c>/controller</c>, or a cut-off broker could depose every controller.
    /// </summary>
    [Rule("CTRL-REACH-1")]
    protected virtual bool MayEvict(ControllerState s, BrokerId controller) => s.Reach.Controller.Contains(controller);

    /// <summary>
    /// Returns whether the controller needs an answer from a third broker before it treats a broker that refuses
    /// connections as dead.
    /// </summary>
    [Rule("CTRL-REACH-2")]
    protected virtual bool NeedsWitness(ControllerState s, BrokerId refusing) =>
        Others(s).Contains(refusing) && Others(s).Count > 1 && !HasNoRival(s);

    /// <summary>
    /// Returns whether this broker resigned as controller and then won the very next election. No other broker used its
    /// head start, so the others are presumably dead.
    /// </summary>
    private static bool HasNoRival(ControllerState s) =>
        s.Reach.YieldedEpoch > 0 && s.Epoch == s.Reach.YieldedEpoch + 1;

    /// <summary>Counts the round against the brokers that haven't answered or, if too few have, against the controller
    /// itself.</summary>
    [Rule("CTRL-REACH-3")]
    protected virtual Step OnProbeRoundEnds(ControllerState s)
    {
        if (s.Phase != ControllerPhase.Active) return Ignore(s, "this broker is not the active controller");
        var next = new SetAlarm(new ProbeRoundEnds(), settings.ProbeRoundMs);
        if (ReachesEnough(s)) return GiveWayOrCountRound(s, next);
        if (s.Reach.LonelyRounds + 1 >= PatientRounds) return GiveWay(s);

        var lonely = NextRound(s) with { LonelyRounds = s.Reach.LonelyRounds + 1 };
        return Done(s with { Reach = lonely }, next);
    }

    /// <summary>
    /// Returns whether the controller and the brokers that have answered in this probe round make up at least half of
    /// the cluster, or all other brokers appear to be dead.
    /// </summary>
    [Rule("CTRL-REACH-3")]
    protected virtual bool ReachesEnough(ControllerState s) =>
        2 * (Others(s).Count(s.Reach.Heard.Contains) + 1) >= Others(s).Count + 1
        || (HasNoRival(s) && Others(s).IsSubsetOf(s.Doubted));

    /// <summary>
    /// The controller resigns, because it may be cut off. It deletes <c>/controller</c>, and delays its own candidacy
    /// so that another broker can win.
    /// </summary>
    [Rule("CTRL-REACH-3")]
    private Step GiveWay(ControllerState s) =>
        GiveWay(s, new() { YieldedEpoch = s.Epoch, YieldedFor = s.Reach.YieldedFor },
            "it reaches too few of the other brokers, so it may be cut off itself");

    private Step GiveWay(ControllerState s, Reach remembered, string why) =>
        Commit(s, new RemoveController(), [new RemoveEntry(MetadataKey.Controller)])
            .Then(s => StepDown(s, why))
            .Then(s => StandLast(s with { Reach = remembered }));

    private static Step StandLast(ControllerState s) =>
        Done(s with { Reach = s.Reach with { IsYielding = true } }, new SetAlarm(new StandAgain(), HeadStartMs));

    /// <summary>A controller that can't command a needed leader resigns, but only once for each, because there may be
    /// no broker that reaches all leaders. Likewise, it resigns only once because of its own links.</summary>
    [Rule("CTRL-REACH-8"), Rule("CTRL-REACH-9")]
    private Step GiveWayOrCountRound(ControllerState s, SetAlarm next)
    {
        var needed = NeededLeaders(s, Silent(s).Except(s.Reach.Heard).Except(s.Reach.YieldedFor));
        var (yieldedFor, suspectsItself) = (s.Reach.YieldedFor, SuspectsOwnLinks(s));
        if (suspectsItself && !yieldedFor.Contains(settings.Me)) needed = needed.Add(settings.Me);
        var rounds = needed.IsEmpty ? 0 : s.Reach.HelplessRounds + 1;
        if (PatientRounds + rounds >= YieldRounds)
            return GiveWay(s, new() { YieldedFor = yieldedFor.Union(needed) }, needed.Contains(settings.Me)
                ? "its requests or fetches fail with most brokers, although probes work. Check the MTU of its links"
                : $"it can't reach or replace the leaders on brokers {needed}, although their followers reach them");

        if (!suspectsItself && s.Outboxes.Values.All(outbox => outbox is { InFlight: null, Failures: 0 }))
            yieldedFor = yieldedFor.Remove(settings.Me);
        return CountRound(s).Then(s =>
            Done(s with { Reach = s.Reach with { HelplessRounds = rounds, YieldedFor = yieldedFor } }, next));
    }

    /// <summary>Returns whether the controller's links to most brokers fail, although some answer its probes. Those are
    /// small, so they get through a link that loses large packets.</summary>
    [Rule("CTRL-REACH-9")]
    protected virtual bool SuspectsOwnLinks(ControllerState s)
    {
        var heard = Others(s).Where(s.Reach.Heard.Contains).ToList();
        var working = heard.Count(broker =>
            !IsFailing(s, broker) && !CannotFetch(s, broker, settings.Me) && !CannotFetch(s, settings.Me, broker));
        return working < heard.Count && 2 * (working + 1) < Others(s).Count + 1;
    }

    /// <summary>Returns the silent brokers that still lead a partition, or would lead one that has no leader, and that
    /// a follower of it doesn't report. Apache Kafka's followers report nobody, so they don't count.</summary>
    private BrokerSet NeededLeaders(ControllerState s, BrokerSet silent)
    {
        var needed = BrokerSet.Empty;
        if (silent.IsEmpty) return needed;
        var trusting = s with { Doubted = s.Doubted.Except(silent) };
        foreach (var (id, view) in s.Partitions)
        {
            if (view.State is not { } state || s.Topics[id.Topic].Deleting) continue;
            var leader = state.Leader != BrokerId.None ? state.Leader : ElectLeader(trusting, id, view);
            if (silent.Contains(leader)
                && view.Replicas.Any(r => s.Reach.Heard.Contains(r) && !IsKafka(s, r) && !Complains(s, r, leader)))
                needed = needed.Add(leader);
        }
        return needed;
    }

    private Step OnStandAgain(ControllerState s)
    {
        var standing = s with { Reach = s.Reach with { IsYielding = false } };
        return s.Phase == ControllerPhase.Electing ? WatchController(standing) : Done(standing);
    }

    /// <summary>
    /// Ends a probe round. Counts it for each broker that hasn't answered, and for each partition whose followers can't
    /// reach the leader. At <see cref="PatientRounds"/>, the affected partitions get a leader check.
    /// </summary>
    private Step CountRound(ControllerState s)
    {
        var next = NextRound(s);
        s = s with { Reach = s.Reach with { Complaints = next.Complaints } };
        // A broker is to blame only if another one has done better.
        var missed = next.Missed.Keys.ToImmutableSortedDictionary(broker => broker,
            broker => (s.Reach.Heard.Contains(broker) ? Responsive(s) : s.Reach.Heard).IsEmpty ? 0
                : Math.Min(s.Reach.Missed.GetValueOrDefault(broker) + 1, PatientRounds));
        var isAccused = IsAccused(s);
        var stuck = s.Partitions
            .Where(p => p.Value.State is { } state && (!state.Elr.IsEmpty || s.Reach.Stuck.ContainsKey(p.Key)
                    || (isAccused && state.Leader == settings.Me))
                && IsStuck(s, p.Key, p.Value))
            .ToImmutableSortedDictionary(
                p => p.Key, p => (p.Value.State!.LeaderEpoch.Value, RoundsStuck(s, p.Key, p.Value) + 1));
        var due = stuck.Where(p => p.Value.Item2 >= PatientRounds).Select(p => p.Key).ToImmutableArray();
        var counted = s with
        {
            Reach = next with { Missed = missed, Stuck = stuck },
            ToCheck = s.ToCheck.Union(due),
        };
        if (Silent(s).Any(s.Reach.Heard.Except(Silent(counted)).Contains)) counted = RecheckSilentLeaders(counted);
        var silent = Silent(counted).Except(Silent(s)).Except(s.Doubted);
        counted = silent.Aggregate(counted, (s, broker) => RecheckReplicas(s, broker, view => view));
        counted = AskFullReplicasAgain(counted);
        return silent.IsEmpty && due.IsEmpty ? Done(counted) : Done(counted, new ReportUnreached(silent, due.Length));
    }

    /// <summary>
    /// Returns whether a partition can't commit, while enough followers to replace its ISR report that they can't reach
    /// the leader. A follower that merely lags reports nothing. The ISR must be below <c>min.insync.replicas</c>.
    /// If this controller leads, it is enough that all followers in the ISR report it: no probe finds it silent, and
    /// without producers it never finds that they lag.
    /// </summary>
    [Rule("CTRL-REACH-5")]
    protected virtual bool IsStuck(ControllerState s, PartitionId id, PartitionView view)
    {
        if (view.State is not { } state || state.Leader == BrokerId.None) return false;
        var ready = BrokerSet.Of(view.Replicas.Where(replica => Complains(s, replica, state.Leader)));
        var isDeserted =
            state.Isr.Remove(state.Leader).IsSubsetOf(ready) && state.Leader == settings.Me && IsAccused(s);
        // A follower's request may get through while the records don't. It then rejoins the ISR again and again.
        var working = RoundsStuck(s, id, view) > 0 ? state.Isr.Except(ready) : state.Isr;
        return (isDeserted || working.Count < MinInsyncReplicas(s, id)) && CanCommit(s, id, view, ready);
    }

    /// <summary>
    /// Returns whether at least two of this broker's followers can't fetch from it. A single report doesn't show who is
    /// cut off.
    /// </summary>
    private bool IsAccused(ControllerState s) => s.Reach.Complaints.Keys.Count(b => CannotFetch(s, b, settings.Me)) > 1;

    /// <summary>The report of a former follower doesn't count here, because it may be out of date.</summary>
    private static bool CannotFetch(ControllerState s, BrokerId follower, BrokerId leader) =>
        Complains(s, follower, leader)
        && s.Partitions.Values.Any(p => p.State?.Leader == leader && p.Replicas.Contains(follower));

    /// <summary>
    /// Returns the brokers to treat as dead in a partition's next election: those that don't answer probes, and a
    /// leader that its followers can't reach. The set is empty unless the partition needs a new leader, and the other
    /// replicas can commit without these brokers.
    /// </summary>
    [Rule("CTRL-REACH-4")]
    protected virtual BrokerSet PassedOver(ControllerState s, PartitionId id, PartitionView view)
    {
        if (s.Reach is { Missed.IsEmpty: true, Stuck.IsEmpty: true }) return BrokerSet.Empty;
        var passed = RoundsStuck(s, id, view) >= PatientRounds ? Silent(s).Add(view.State!.Leader) : Silent(s);
        var keepsLeader = view.State is { } state && !passed.Union(Disabled(s, view)).Contains(state.Leader)
            && KeepsLeader(s, view, state, state.Isr.Except(view.Suspects));
        return !keepsLeader && CanCommit(s, id, view, BrokerSet.Of(view.Replicas.Except(passed)))
            ? passed
            : BrokerSet.Empty;
    }

    /// <summary>
    /// Returns whether the given replicas could run the partition alone: at least <c>min.insync.replicas</c> of them
    /// are live and can write, and one of those has all committed records.
    /// </summary>
    private bool CanCommit(ControllerState s, PartitionId id, PartitionView view, BrokerSet replicas)
    {
        var staying = BrokerSet.Of(replicas.Where(replica => IsLive(s, replica))).Except(s.ShuttingDown)
            .Except(view.Offline).Except(view.Full);
        var complete = view.State?.Isr.Union(Vouching(s, view.State.Elr).Except(view.State.Restarted))
            .Except(view.Suspects) ?? staying;
        return staying.Count >= MinInsyncReplicas(s, id) && staying.Any(complete.Contains);
    }

    /// <summary>
    /// Returns whether the controller and a partition's other replicas reach its preferred replica, as far as is known.
    /// Its place in the ISR shows only that it reaches the leader.
    /// </summary>
    [Rule("CTRL-REACH-6")]
    protected virtual bool IsPreferredReached(ControllerState s, PartitionView view) =>
        !s.Reach.Missed.ContainsKey(view.Replicas[0]) && !view.Replicas.Any(r => Complains(s, r, view.Replicas[0]));

    /// <summary>
    /// When one live leader hands over to another, drops the followers that can fetch from neither. The new leader
    /// doesn't know for how long they have lagged, and would wait for them all over again.
    /// </summary>
    [Rule("CTRL-REACH-7")]
    private BrokerSet WithoutStranded(ControllerState s, PartitionId id, BrokerSet isr, BrokerId old, BrokerId leader)
    {
        if (s.Reach.Complaints.IsEmpty || leader == old || !IsLive(s, old)) return isr;
        var rest = isr;
        foreach (var follower in isr.Remove(leader))
            if (Complains(s, follower, old) && Complains(s, follower, leader)) rest = rest.Remove(follower);
        return rest.Count >= MinInsyncReplicas(s, id) ? rest : isr;
    }

    private ControllerState DoubtingPassedOver(ControllerState s, PartitionId id, PartitionView view) =>
        PassedOver(s, id, view).Union(Disabled(s, view)) is { IsEmpty: false } passed
            ? s with { Doubted = s.Doubted.Union(passed) }
            : s;

    private static bool Complains(ControllerState s, BrokerId follower, BrokerId leader) =>
        follower != leader && s.Reach.Complaints.TryGetValue(follower, out var named) && named.Contains(leader);

    private Reach NextRound(ControllerState s) => new()
    {
        Refusing = s.Reach.Refusing,
        YieldedEpoch = s.Reach.YieldedEpoch,
        YieldedFor = s.Reach.YieldedFor,
        Missed = Others(s).Except(Responsive(s)).ToImmutableSortedDictionary(broker => broker, _ => 0),
        Complaints = s.Reach.Complaints.RemoveRange(s.Reach.Complaints.Keys.Except(s.Reach.Heard.Add(settings.Me))),
    };

    private static int RoundsStuck(ControllerState s, PartitionId id, PartitionView view) =>
        s.Reach.Stuck.TryGetValue(id, out var stuck) && stuck.Epoch == view.State?.LeaderEpoch.Value ? stuck.Rounds : 0;

    /// <summary>Returns the brokers that have answered a probe in this round, and whose requests aren't failing. One
    /// that answers only probes never learns that it leads.</summary>
    [Rule("CTRL-REACH-4")]
    private static BrokerSet Responsive(ControllerState s) => BrokerSet.Of(s.Reach.Heard.Where(broker =>
        !IsFailing(s, broker) && !IsStalling(broker, s.Reach.Complaints.GetValueOrDefault(broker, []))));

    /// <summary>A broker names itself if its requests to the ensemble stall. As a leader, it then can't shrink an ISR.
    /// </summary>
    [Rule("CTRL-REACH-10")]
    private static bool IsStalling(BrokerId broker, BrokerSet named) => named.Contains(broker);

    private static bool IsFailing(ControllerState s, BrokerId broker) =>
        s.Outboxes.GetValueOrDefault(broker) is { IsFailing: true };

    private static BrokerSet Silent(ControllerState s) =>
        BrokerSet.Of(s.Reach.Missed.Where(missed => missed.Value >= PatientRounds).Select(missed => missed.Key));

    /// <summary>
    /// Returns the brokers that should answer probes: all other registered brokers that aren't shutting down.
    /// </summary>
    private BrokerSet Others(ControllerState s) =>
        BrokerSet.Of(s.Brokers.Keys).Remove(settings.Me).Except(s.ShuttingDown);

    private static bool IsCurrent(ControllerState s, BrokerId broker, BrokerEpoch epoch) =>
        s.Phase == ControllerPhase.Active && s.Brokers.GetValueOrDefault(broker)?.Epoch == epoch;
}
