using Reference.Zab;
using static Reference.Systematic.Zab.Given;

namespace Reference.Systematic.Zab;

public class PeerElectionTests
{
    [Fact, Trait("Rule", "ZAB-ELECT-1")]
    public void A_server_votes_for_itself_first_with_its_current_epoch_and_last_zxid()
    {
        var step = Server(1).After(Peer.Recover(Disk(7, 2, Z(1, 1), Z(2, 1))), new Started(), new Connected(Two));
        Assert.Contains(
            new Send(Two, Ballot(new(One, 2, Z(2, 1)), 1, Standing.Looking) with { HasAcceptedEpoch = true }),
            step.Effects);
    }

    [Theory, Trait("Rule", "ZAB-ELECT-2")]
    [InlineData(1, 1, 5, 2, 1, 1, false)]
    [InlineData(2, 1, 1, 1, 1, 5, true)]
    [InlineData(1, 1, 2, 1, 1, 1, true)]
    [InlineData(1, 2, 1, 1, 1, 9, true)]
    public void The_better_vote_has_the_greater_epoch_then_zxid_then_id(
        int epoch, int zxidEpoch, uint counter, int ownEpoch, int ownZxidEpoch, uint ownCounter, bool better)
    {
        var own = Disk(9, ownEpoch) with { History = new(Z(ownZxidEpoch, ownCounter), []) };
        var step = Server(2).After(Looking(Server(2), own), One.Votes(One, epoch: epoch, last: Z(zxidEpoch, counter)));
        Assert.Equal(better ? One : Two, step.State.Vote.Candidate);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-2")]
    public void The_greater_id_wins_if_the_histories_are_equal() =>
        Assert.Equal(Two, Server(1).After(Looking(Server(1)), Two.Votes(Two)).State.Vote.Candidate);

    [Fact, Trait("Rule", "ZAB-ELECT-3")]
    public void A_server_repeats_its_vote_in_the_later_round_of_an_older_release() => Assert.Contains(
        new Send(One, Ballot(new(Three, 0, Zxid.Zero), 4, Standing.Looking)),
        Server(3).After(Looking(Server(3)), One.Votes(One, round: 4)).Effects);

    [Fact, Trait("Rule", "ZAB-ELECT-4")]
    public void An_electing_server_adopts_a_better_vote_and_sends_it_to_all_others()
    {
        var step = Server(1).After(Looking(Server(1)), Two.Votes(Two));
        Assert.Contains(new Send(Three, Ballot(new(Two, 0, Zxid.Zero), 1, Standing.Looking)), step.Effects);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-4")]
    public void A_follower_that_loses_its_leader_remembers_the_votes_that_it_got_meanwhile() => Assert.Equal(Two,
        Server(1).After(AwaitsEpoch(Server(1)), Two.Votes(Two), new Disconnected(Three)).State.Vote.Candidate);

    [Fact, Trait("Rule", "ZAB-ELECT-4")]
    public void An_electing_server_repeats_its_vote() =>
        Assert.Equal(3, Server(1).After(Looking(Server(1)), new AlarmFired(Alarm.ElectionResend)).Effects.Length);

    [Fact, Trait("Rule", "ZAB-ELECT-5")]
    public void A_candidate_leads_at_once_if_all_connected_servers_vote_for_it() =>
        Assert.Equal(Standing.Leading, Leading(Server(3)).Standing);

    [Fact, Trait("Rule", "ZAB-ELECT-5")]
    public void A_candidate_that_has_only_a_quorum_of_votes_waits_for_better_votes()
    {
        var waiting = Server(3).After(Looking(Server(3)), One.Votes(Three));
        Assert.Equal(Phase.Election, waiting.State.Phase);
        Assert.Contains(new SetAlarm(Alarm.ElectionSettles), waiting.Effects);
        Assert.Equal(Standing.Leading,
            Server(3).After(waiting.State, new AlarmFired(Alarm.ElectionSettles)).State.Standing);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-6")]
    public void An_electing_server_joins_a_leader_only_if_the_leader_itself_reports_that_it_leads()
    {
        var one = new Peer(new(One, [.. Enumerable.Range(1, 5).Select(i => new NodeId(i))]));
        var looking = one.After(Peer.Recover(Durable.New), new Started(), new Connected(Two), new Connected(Three),
            new Connected(new(4)), new Connected(new(5))).State;
        NodeId leader = new(5);
        var called = one.After(looking, Two.Votes(leader, 3, Standing.Following),
            Three.Votes(leader, 3, Standing.Following), new NodeId(4).Votes(leader, 3, Standing.Following));
        Assert.Equal(Phase.Election, called.State.Phase);
        var heard = one.After(called.State, leader.Votes(leader, 3, Standing.Leading));
        Assert.Equal(leader, heard.State.Leader);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-6")]
    public void An_electing_server_joins_a_leader_that_no_other_server_confirms() =>
        Assert.Equal(Three, Server(1).After(Looking(Server(1)), Three.Votes(Three, 5, Standing.Leading)).State.Leader);

    [Fact, Trait("Rule", "ZAB-ELECT-6")]
    public void A_voter_follows_its_candidate_when_the_candidate_reports_that_it_leads()
    {
        var voted = Server(1).After(Looking(Server(1)), Three.Votes(Three), Two.Votes(Three)).State;
        Assert.Equal((Phase.Election, Three), (voted.Phase, voted.Vote.Candidate));
        Assert.Equal(Three, Server(1).After(voted, Three.Votes(Three, 1, Standing.Leading)).State.Leader);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void A_server_that_is_disconnected_from_its_candidate_takes_back_its_vote()
    {
        var step = Server(1).After(Looking(Server(1)), Three.Votes(Three), new Disconnected(Three));
        Assert.Equal(One, step.State.Vote.Candidate);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-3")]
    public void A_server_begins_a_new_round_if_a_vote_for_it_names_a_zxid_that_it_has_lost()
    {
        var looking = Looking(Server(3));
        var stale = Ballot(new(Three, 1, Zxid.Zero), 2, Standing.Looking);
        var after = Server(3).After(looking, new Received(One, stale), new Received(Two, stale)).State;
        Assert.Equal((Phase.Election, 3, looking.Vote), (after.Phase, after.Round, after.Vote));
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void A_server_votes_for_a_peer_only_while_that_peer_votes_for_itself()
    {
        var looking = Looking(Server(1));
        Assert.Equal(One, Server(1).After(looking, Two.Votes(Three)).State.Vote.Candidate);
        Assert.Equal(One, Server(1).After(looking, Two.Votes(Two), Two.Votes(Three)).State.Vote.Candidate);
    }

    /// <summary>A joining server has ignored what the leader said before it had an epoch.</summary>
    [Fact, Trait("Rule", "ZAB-ELECT-3")]
    public void A_leader_names_itself_again_for_a_repeated_vote_or_a_joining_server_but_not_for_a_late_vote()
    {
        var (leader, four) = (Server(3), new NodeId(4));
        var state = leader.After(Established(leader), new Connected(four)).State;

        Assert.Empty(leader.After(state, Two.Votes(Two)).Effects);
        Assert.Equal(Two, Answered(Two.Votes(Two), Two.Votes(Two)));
        Assert.Equal(four, Answered(
            four.Sends(Ballot(new(four, 0, Zxid.Zero), 1, Standing.Joining) with { HasAcceptedEpoch = false })));

        NodeId Answered(params Input[] inputs) => ((Send)Assert.Single(leader.After(state, inputs).Effects)).To;
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void A_server_without_links_to_a_quorum_votes_for_nobody_or_even_for_an_older_history()
    {
        NodeId four = new(4), five = new(5);
        var peer = new Peer(new(Three, [One, Two, Three, four, five]));
        var leaf = peer.After(Peer.Recover(Disk(1, 1, Z(1, 1))), new Started(), new Connected(four)).State;

        Assert.True(leaf.Vote.IsBlank);
        Assert.Equal(four, peer.After(leaf, four.Votes(four)).State.Vote.Candidate);
        Assert.Equal(new(Three, 1, Z(1, 1)), peer.After(leaf, four.Votes(four), new Connected(five)).State.Vote);
        Assert.True(peer.After(leaf, new Connected(five), five.Votes(five, 1, Standing.Joining)).State.Vote.IsBlank);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-4")]
    public void A_new_leader_or_follower_announces_its_role_to_every_connected_server()
    {
        var leads = Server(3).After(Looking(Server(3)), One.Votes(Three), Two.Votes(Three));
        var vote = Ballot(new(Three, 0, Zxid.Zero), 1, Standing.Leading);
        Assert.Equal<Effect>([new Send(One, vote), new Send(Two, vote), new SetAlarm(Alarm.Discovery)], leads.Effects);

        var follows = Server(1).After(Looking(Server(1)), Three.Votes(Three), Three.Votes(Three, 1, Standing.Leading));
        Assert.Contains(new Send(Two, vote with { Standing = Standing.Following }), follows.Effects);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-6")]
    public void A_server_with_a_leader_replies_only_to_electing_servers()
    {
        var following = Serving(Server(1));
        Assert.Equal<Effect>(
            [new Send(Two, Ballot(following.Vote, 7, Standing.Following) with { HasAcceptedEpoch = true })],
            Server(1).After(following, Two.Votes(Two, 7)).Effects);
        Assert.Empty(Server(1).After(following, Two.Votes(Three, 1, Standing.Following)).Effects);
    }

    [Theory, Trait("Rule", "ZAB-ELECT-6")]
    [InlineData(2, Standing.Following)]
    [InlineData(2, Standing.Looking)]
    [InlineData(3, Standing.Looking)]
    public void A_follower_leaves_a_leader_that_reports_that_it_does_not_lead(int candidate, Standing standing)
    {
        var asking = AwaitsEpoch(Server(1));
        Assert.Equal(Phase.Discovery, Server(1).After(asking, Three.Votes(Three, 1, Standing.Leading)).State.Phase);
        Assert.Equal(Phase.Election, Server(1).After(asking, Three.Votes(new(candidate), 1, standing)).State.Phase);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-9")]
    public void A_new_leader_whose_supporter_switches_to_a_better_vote_steps_down()
    {
        var alone = Server(2).After(Peer.Recover(Durable.New), new Started(), new Connected(One), One.Votes(Two),
            new Connected(Three)).State;
        Assert.Equal(Standing.Leading, alone.Standing);
        Assert.Equal(Standing.Leading, Server(2).After(alone, Three.Votes(Three)).State.Standing);

        var left = Server(2).After(alone, Three.Votes(Three), One.Votes(Three)).State;
        Assert.Equal((Phase.Election, Three), (left.Phase, left.Vote.Candidate));
    }

    [Fact, Trait("Rule", "ZAB-ELECT-9")]
    public void An_established_leader_without_followers_joins_the_election_of_another_server()
    {
        var alone = Server(3).After(Established(Server(3)), new Disconnected(One)).State;
        var step = Server(3).After(alone, Two.Votes(Two, 4));
        Assert.Equal((Phase.Election, Three), (step.State.Phase, step.State.Vote.Candidate));
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void A_server_gives_up_on_a_candidate_that_is_silent_for_syncLimit()
    {
        var waited = Watchful.After(Looking(Watchful), Three.Votes(Three), Resend, Two.Votes(Three), Resend).State;
        Assert.Equal(Three, waited.Vote.Candidate);

        var step = Watchful.After(waited, Resend);

        Assert.Equal(Three, Assert.IsType<Disconnect>(step.Effects[0]).Peer);
        Assert.Equal(One, step.State.Vote.Candidate);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void The_timeout_for_a_silent_candidate_restarts_on_its_next_message()
    {
        var waited = Watchful.After(Looking(Watchful), Three.Votes(Three), Resend, Resend).State;

        var step = Watchful.After(waited, Three.Votes(Three), Resend, Resend);

        Assert.Equal(Three, step.State.Vote.Candidate);
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void Without_a_timeout_a_server_votes_for_a_silent_candidate_until_the_link_breaks() => Assert.Equal(Three,
        Server(1).After(Looking(Server(1)), Three.Votes(Three), Resend, Resend, Resend).State.Vote.Candidate);

    [Fact, Trait("Rule", "ZAB-ELECT-9")]
    public void A_leader_that_steps_down_forgets_the_votes_of_the_followers_that_it_disconnects()
    {
        var peer = new Peer(new(Three, [One, Two, Three, new(4), new(5)]));
        var joined = peer.After(Leading(peer), One.Sends(new CEpoch(0))).State;

        var step = peer.After(joined, Two.Votes(new(5)));

        Assert.Equal((Phase.Election, false), (step.State.Phase, step.State.Ballots.ContainsKey(One)));
    }

    [Theory, InlineData(2), InlineData(100), InlineData(200), InlineData(2000), Trait("Rule", "ZAB-ELECT-7")]
    public void A_candidate_repeats_its_vote_at_least_twice_within_a_syncLimit_of_one_tick(int tickTime) =>
        Assert.InRange(new AlarmTimes(tickTime, InitLimit: 10, SyncLimit: 1).Of(Alarm.ElectionResend), 1, tickTime / 2);

    private static Input Resend => new AlarmFired(Alarm.ElectionResend);

    /// <summary>Server 1, whose <c>syncLimit</c> of 300 ms ends during the second repetition of its vote.</summary>
    private static Peer Watchful => new(Server(1).Settings with
    {
        MaxUnansweredVotes = new AlarmTimes(TickTime: 300, InitLimit: 10, SyncLimit: 1).MaxUnansweredVotes,
    });
}
