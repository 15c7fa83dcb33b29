using Reference.Ensemble.Peers;
using Reference.Zab;

namespace Reference.Systematic.Hosts;

public class CandidateWatchTests
{
    private const int SyncLimit = 5;

    private static readonly NodeId Other = new(2), Candidate = new(3);

    private static readonly NodeState Voter =
        Peer.Recover(Durable.New) with { Vote = new(Candidate, 0, Zxid.Zero), Connected = [Other, Candidate] };

    private readonly CandidateWatch _watch = new(new(TickTime: 200, InitLimit: 10, SyncLimit));

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void A_server_gives_up_on_a_candidate_that_is_silent_for_syncLimit()
    {
        AssertKeepsCandidate(ticks: SyncLimit, sender: Other);
        Assert.Equal(Candidate, _watch.OnVoteRepeated(Voter));
    }

    [Fact, Trait("Rule", "ZAB-ELECT-7")]
    public void A_server_keeps_a_candidate_that_sends_messages() =>
        AssertKeepsCandidate(ticks: 2 * SyncLimit, sender: Candidate);

    [Fact]
    public void The_wait_for_a_candidate_begins_again_in_each_round()
    {
        AssertKeepsCandidate(ticks: SyncLimit, sender: Other);
        Assert.Null(_watch.OnVoteRepeated(Voter with { Round = Voter.Round + 1 }));
    }

    private void AssertKeepsCandidate(int ticks, NodeId sender)
    {
        for (var tick = 0; tick < ticks; tick++)
        {
            Assert.Null(_watch.OnVoteRepeated(Voter));
            _watch.OnReceived(sender);
        }
    }
}
