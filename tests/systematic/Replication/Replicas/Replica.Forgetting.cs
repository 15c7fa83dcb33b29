using Reference.Models;
using Reference.Replication.Replicas;
using static Reference.Systematic.Replication.Replicas.Given;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaForgettingTests
{
    private static readonly Horizon First = new(20, Version: 1), Second = new(20, Version: 2);

    [Theory, InlineData(5, false), InlineData(6, true), Trait("Rule", "REPL-FORGET-1")]
    public void A_follower_copies_the_log_anew_only_at_a_gap_below_the_horizon(long horizon, bool copiesAnew)
    {
        var follower = Follower();

        var step = follower.Take(Gap(follower, new(horizon, 1)));

        Assert.Equal(copiesAnew ? 0 : 7, step.State.Log.End);
        Assert.Equal(copiesAnew, step.Effects.Contains(new TruncateFully(0)));
    }

    [Fact, Trait("Rule", "REPL-FORGET-1")]
    public void A_copy_passes_gaps_until_the_leader_forgets_more_or_is_replaced()
    {
        var copying = Copying(First);

        Assert.Equal(4, copying.After(Gap(copying, First)).Log.End);
        Assert.Equal(0, copying.After(Gap(copying, Second)).Log.End);
        Assert.Equal(4, EndAfterNewEpoch(leader: 2));
        Assert.Equal(0, EndAfterNewEpoch(leader: 3));

        long EndAfterNewEpoch(int leader) => copying.After(
            new LeaderAndIsrReceived(State(leader, 4, [new(2), new(3)]), All, 1000),
            new EpochEndAnswered(new(4), new(1), ReplicaError.None, new(new(1), 30)),
            Gap(copying, First) with { LeaderEpoch = new(4) }).Log.End;
    }

    [Fact, Trait("Rule", "REPL-FORGET-1")]
    public void Under_a_leader_without_a_horizon_each_gap_after_a_complete_copy_begins_another()
    {
        var complete = Copying(Horizon.Unknown).After(Fetched(2, 2) with { Horizon = Horizon.Unknown });

        Assert.Equal(0, complete.After(Gap(complete, Horizon.Unknown)).Log.End);
    }

    [Fact, Trait("Rule", "REPL-FORGET-1"), Trait("Rule", "REPL-INV-30")]
    public void The_proved_models_allow_a_copy_that_begins_anew_twice_and_meets_an_error()
    {
        var state = Follower();
        Take(Gap(state, First));
        Take(Gap(state, First));
        Take(Gap(state, Second));
        Take(Fetched(0, 0) with { Error = ReplicaError.FencedLeaderEpoch, Horizon = Horizon.Unknown });
        Take(Gap(state, Second));

        Assert.Equal(2, state.Log.End);

        void Take(ReplicaInput input)
        {
            var step = state.Take(input);
            Assert.Null(PartitionJudge.Refuses(Rules, state, input, step));
            Assert.Null(CompactionJudge.Refuses(state, input, step));
            state = step.State;
        }
    }

    [Theory, Trait("Rule", "REPL-FORGET-2")]
    [InlineData(5, 1000, true, true), InlineData(4, 1000, false, false)]
    [InlineData(4, 2000, false, true), InlineData(4, 2000, true, false)]
    public void A_leader_waits_for_a_follower_that_is_behind_only_if_it_fetches_or_is_legacy(
        long end, long nowMs, bool isLegacy, bool mayForget)
    {
        var leader = Leader(isr: [new(1), new(2)]).After(Fetch(2, 5), Fetch(3, end));

        Assert.Equal(mayForget, Rules.MayForgetBelow(leader, 5, isLegacy ? [new(3)] : [], nowMs));
    }

    [Theory, InlineData(3, false), InlineData(4, true), Trait("Rule", "REPL-FORGET-2")]
    public void A_follower_forgets_nothing_beside_a_legacy_replica(int legacy, bool mayForget) =>
        Assert.Equal(mayForget, Rules.MayForgetBelow(Follower(), 5, [new(legacy)], 0));

    private static ReplicaState Copying(Horizon horizon)
    {
        var emptied = Follower().After(Gap(Follower(), horizon));
        return emptied.After(Gap(emptied, horizon));
    }

    /// <summary>A response in which one offset is missing, and then one record follows.</summary>
    private static FetchAnswered Gap(ReplicaState s, Horizon horizon) =>
        Fetched(s.Log.End, 30, new Batch(new(1), s.Log.End + 1, s.Log.End + 1)) with
        {
            FirstGap = s.Log.End,
            Horizon = horizon,
        };
}
