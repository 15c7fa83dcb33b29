using Examples.Consensus;

namespace Reference.Systematic.Checking;

[Trait("Tier", "Full")]
public class RaftTests
{
    [Fact]
    public void Raft_has_all_its_properties()
    {
        var explored = new Raft().Explore(TextWriter.Null);
        Assert.Equal((true, 2094), (explored.Fixpoint, explored.States));
    }

    [Fact]
    public void A_leader_that_answers_reads_at_once_is_not_linearizable() =>
        Assert.Equal("LINEARIZABLE", new HastyRaft().Explore(TextWriter.Null).Violation?.Broken.Invariant);

    [Fact]
    public void A_vote_for_an_older_log_loses_a_committed_entry() =>
        Assert.Equal("LEADER-COMPLETENESS", new Lenient().Explore(TextWriter.Null).Violation?.Broken.Invariant);

    private sealed class Lenient : Raft
    {
        protected override bool MayVote(Server s, int candidate, RequestVote m) =>
            base.MayVote(s with { Log = [] }, candidate, m);
    }
}
