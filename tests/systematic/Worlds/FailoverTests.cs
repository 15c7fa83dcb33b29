using Reference.Checking;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Systematic.Worlds;

public class FailoverTests
{
    private static readonly ImmutableArray<string> OnlyProgress = ["ZAB-LIVE-5"], OnlyModels = ["ZAB-INV-30"];

    [Theory, Trait("Rule", "ZAB-LIVE-5")]
    [InlineData(typeof(NeverPings), "Pings")]
    [InlineData(typeof(WaitsForSilentLeader), "PostponesForAReason")]
    [InlineData(typeof(NeverAnswersVoters), "AnnouncesChanges")]
    [InlineData(typeof(CommitsOnlyOnItsOwnWrite), "CommitsAtOnce")]
    [Trait("Tier", "Full")]
    public void The_failover_deadline_and_the_proved_model_each_detect_a_liveness_bug(Type wrong, string duty)
    {
        var rules = Rules.Correct.With(wrong);

        var late = FailoverWorlds.Small.Explore(new(rules, OnlyProgress), 0, new()).Violation!;
        var refused = FailoverWorlds.Small.Explore(new(rules, OnlyModels), 0, new()).Violation!;

        Assert.Equal("ZAB-LIVE-5", late.Broken.Invariant);
        Assert.Contains($"the guard {duty} ", refused.Broken.Facts);
    }

    [Fact, Trait("Tier", "Full")]
    public void An_order_dependent_liveness_bug_is_found_with_and_without_state_space_reduction()
    {
        var world = ComparedWorld.All.Single(w => w.Name == "zab-failover");
        var rules = Rules.Correct.With(typeof(CommitsOnlyOnItsOwnWrite));

        foreach (var reduced in new[] { true, false })
            Assert.Equal("ZAB-LIVE-5", world.Explore(rules, OnlyProgress, reduced, new()).Violation?.Broken.Invariant);
    }

    public class NeverPings(PeerSettings settings) : Peer(settings)
    {
        protected override Step OnHeartbeat(NodeState s) => new(s, [new SetAlarm(Alarm.Heartbeat)]);
    }

    public class WaitsForSilentLeader(PeerSettings settings) : Peer(settings)
    {
        protected override Step OnLeaderSilent(NodeState s) => new(s, [new SetAlarm(Alarm.LeaderSilent)]);
    }

    public class NeverAnswersVoters(PeerSettings settings) : Peer(settings)
    {
        protected override Step OnNotification(NodeState s, NodeId from, Notification m) =>
            s.Phase == Phase.Broadcast && m.Standing == Standing.Looking
                ? base.OnNotification(s, from, m) with { Effects = [] }
                : base.OnNotification(s, from, m);

        protected override Step OnConnected(NodeState s, NodeId peer) =>
            s.Phase == Phase.Broadcast ? base.OnConnected(s, peer) with { Effects = [] } : base.OnConnected(s, peer);
    }

    public class CommitsOnlyOnItsOwnWrite(PeerSettings settings) : Peer(settings)
    {
        protected override Step OnAck(NodeState s, NodeId from, Ack m) =>
            new(base.OnAck(s, from, m).State with { Committed = s.Committed, Delivered = s.Delivered }, []);
    }
}
