using Reference.Checking;
using Reference.Kernel;
using Reference.Worlds.Breaking;
using Reference.Worlds.Catalog;
using Reference.Zab;

namespace Reference.Systematic.Zab;

public class PromisesAcrossReconfig
{
    private const string PromiseReachesServer1 = "deliver 0 1 0";

    /// <summary>Server 1 misses the change from {1,2,3} to {3,4,5}. Then server 2 promises epoch 2 to it, and server 5
    /// promises the same epoch to server 4.</summary>
    private const string Moves = """
        !crash 0 1 0, !break 3 4 2, propose 2 0 0, deliver 1 2 0, deliver 1 0 0, deliver 3 4 0, persist 2 0 1,
        deliver 2 3 0, deliver 2 0 0, propose 2 0 2, deliver 3 2 0, deliver 3 2 0, persist 3 0 2, persist 1 0 1,
        !crash 4 0 0, persist 2 0 1, deliver 1 2 0, persist 1 0 1, deliver 2 3 0, deliver 2 1 0, deliver 2 1 0,
        deliver 1 2 0, deliver 3 2 0, !time out 3 0 6, persist 3 0 1, deliver 2 3 0, restart 0 0 0, persist 1 0 1,
        connect 0 1 0, connect 0 2 0, deliver 1 0 0, deliver 0 1 0, deliver 0 2 0, deliver 2 0 0, deliver 0 1 0,
        deliver 2 0 0, deliver 0 2 0, deliver 1 0 0, deliver 0 2 0, deliver 1 2 0, deliver 0 1 0, deliver 1 0 0,
        deliver 0 1 0, persist 0 0 1, deliver 1 0 0, persist 1 0 1, restart 4 0 0, connect 3 4 0, deliver 4 3 0,
        deliver 3 4 0, deliver 3 4 0, deliver 4 3 0, deliver 3 4 0, deliver 4 3 0, deliver 3 4 0, persist 3 0 1,
        deliver 4 3 0, persist 4 0 1
        """;

    [Fact, Trait("Rule", "ZAB-INV-12"), Trait("Rule", "ZAB-DISC-7")]
    public void A_leader_that_has_missed_a_reconfig_steps_down_although_the_old_majority_has_promised()
    {
        var run = RunWith(PromiseReachesServer1);
        var stage = run.Stage();
        var moves = run.MovesIn(stage);

        Assert.Null(stage.Replay(moves).Broken);
        Assert.Contains(stage.Narrate(moves).Events, e => e.Move == moves.Length && e.Node == 1
            && e.Text.Contains("a follower has a more recent history"));
    }

    [Theory, Trait("Rule", "ZAB-DISC-7")]
    [InlineData(typeof(CountsEveryPromise), "ZAB-INV-30"), InlineData(typeof(CountsWithoutModel), "ZAB-INV-10")]
    public void A_leader_that_counts_the_promise_of_a_follower_with_later_members_is_found(Type wrong, string invariant)
    {
        const string Server1EntersItsEpoch = "persist 0 0 1";
        var stage = WorldCatalog.Find("reconfig")!.Unguarded(new(Rules.Correct.With(wrong), []));

        var moves = RunWith(PromiseReachesServer1, Server1EntersItsEpoch).MovesIn(stage);

        Assert.Equal(invariant, stage.Replay(moves).Broken?.Invariant);
    }

    private static Counterexample RunWith(params string[] last) => new(1, "reconfig", null, 0, "walk", 5,
        [.. Moves.Split(',', StringSplitOptions.TrimEntries), .. last], "", "", [], []);

    private sealed class CountsWithoutModel(PeerSettings settings) : CountsEveryPromise(settings), IModelExempt;

    private class CountsEveryPromise(PeerSettings settings) : Peer(settings)
    {
        protected override bool IsAhead(NodeState s, AckEpoch m) =>
            base.IsAhead(s, m) && !s.Ballots.Values.Any(ballot => ballot.Members?.At > MembersOf(s).At);
    }
}
