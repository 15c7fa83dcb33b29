using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerHeartbeatTests
{
    [Fact, Trait("Rule", "ZAB-BEAT-1")]
    public void A_follower_leaves_its_leader_when_the_link_breaks_and_ignores_later_messages()
    {
        var left = Server(1).After(Serving(Server(1)), new Disconnected(Three));
        Assert.Equal(Phase.Election, left.State.Phase);
        Assert.NotNull(Server(1).After(left.State, Three.Sends(new Propose(Z(9, 1), Text))).Ignored);
    }

    [Fact, Trait("Rule", "ZAB-BEAT-1")]
    public void A_follower_that_reconnects_during_discovery_gets_the_same_epoch()
    {
        var broken = Server(3).After(Leading(Server(3)), One.Sends(new CEpoch(0)), new Persisted(1),
            Two.Sends(new CEpoch(0)), new Disconnected(One));
        Assert.Equal(Two, Assert.Single(broken.State.Leading!.Learners).Id);
        var back = Server(3).After(broken.State, new Connected(One), One.Sends(new CEpoch(1)));
        Assert.Equal<Effect>([new Send(One, new NewEpoch(1))], back.Effects);
    }

    [Fact, Trait("Rule", "ZAB-BEAT-2")]
    public void A_follower_answers_only_the_pings_of_its_own_leader()
    {
        var serving = Serving(Server(1));
        Assert.Equal<Effect>([new Send(Three, new Pong()), new SetAlarm(Alarm.LeaderSilent)],
            Server(1).After(serving, Three.Sends(new Ping())).Effects);
        Assert.NotNull(Server(1).After(serving, Two.Sends(new Ping())).Ignored);
    }

    [Fact, Trait("Rule", "ZAB-BEAT-2")]
    public void A_follower_leaves_a_silent_leader()
    {
        var step = Server(1).After(Serving(Server(1)), new AlarmFired(Alarm.LeaderSilent));
        Assert.Equal(Phase.Election, step.State.Phase);
        Assert.NotNull(Server(1).After(AwaitsEpoch(Server(1)), new AlarmFired(Alarm.LeaderSilent)).Ignored);
    }

    [Fact, Trait("Rule", "ZAB-BEAT-2")]
    public void An_established_leader_pings_its_followers() =>
        Assert.Equal<Effect>([new Send(One, new Ping()), new SetAlarm(Alarm.Heartbeat)],
            Server(3).After(Established(Server(3)), new AlarmFired(Alarm.Heartbeat)).Effects);

    [Fact, Trait("Rule", "ZAB-BEAT-3")]
    public void A_leader_that_hears_no_quorum_steps_down()
    {
        var looked = Server(3).After(Established(Server(3)), new AlarmFired(Alarm.QuorumCheck));
        Assert.True(looked.State.IsEstablished);
        var heard = Server(3).After(looked.State, One.Sends(new Pong()), new AlarmFired(Alarm.QuorumCheck));
        Assert.True(heard.State.IsEstablished);
        var silent = Server(3).After(looked.State, Two.Votes(Two, 5), new AlarmFired(Alarm.QuorumCheck));
        Assert.Equal(Phase.Election, silent.State.Phase);
    }

    [Fact, Trait("Rule", "ZAB-BEAT-4")]
    public void A_server_returns_to_the_election_if_discovery_or_synchronization_takes_too_long()
    {
        Assert.Equal(Phase.Election, Server(3).After(Leading(Server(3)), new AlarmFired(Alarm.Discovery)).State.Phase);
        Assert.Equal(Phase.Election,
            Server(1).After(AwaitsEpoch(Server(1)), new AlarmFired(Alarm.Discovery)).State.Phase);
        Assert.Equal(Phase.Election,
            Server(1).After(AwaitsHistory(Server(1)), new AlarmFired(Alarm.Synchronization)).State.Phase);
        Assert.NotNull(Server(1).After(Serving(Server(1)), new AlarmFired(Alarm.Synchronization)).Ignored);
    }

    [Fact, Trait("Rule", "ZAB-BEAT-5")]
    public void A_leader_that_steps_down_stops_serving_clients_and_disconnects_its_followers()
    {
        var step = Server(3).After(Established(Server(3)), new AlarmFired(Alarm.QuorumCheck),
            new AlarmFired(Alarm.QuorumCheck));
        const string Why = "the leader hasn't heard from a quorum in time";
        Assert.Equal<Effect>([new Depose(Why), new Disconnect(One, Why)], step.Effects.Take(2));
        Assert.Equal([Two], step.State.Connected);
    }
}
