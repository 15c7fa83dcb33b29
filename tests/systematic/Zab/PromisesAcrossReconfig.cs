using Reference.Checking;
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

    private static readonly Counterexample Run = new(1, "reconfig", null, 0, "walk", 5,
        [.. Moves.Split(',', StringSplitOptions.TrimEntries), PromiseReachesServer1], "", "", [], []);

    [Fact, Trait("Rule", "ZAB-INV-12"), Trait("Rule", "ZAB-DISC-7")]
    public void A_leader_that_has_missed_a_reconfig_steps_down_although_the_old_majority_has_promised()
    {
        var stage = Run.Stage();
        var moves = Run.MovesIn(stage);

        Assert.Null(stage.Replay(moves).Broken);
        Assert.Contains(stage.Narrate(moves).Events, e => e.Move == moves.Length && e.Node == 1
            && e.Text.Contains("a follower has a more recent history"));
    }

    [Fact, Trait("Rule", "ZAB-INV-30"), Trait("Rule", "ZAB-DISC-7")]
    public void The_proved_model_refuses_a_leader_that_counts_the_promise_of_a_follower_with_later_members()
    {
        var stage = WorldCatalog.Find("reconfig")!.Unguarded(new(Rules.Correct.With(typeof(CountsEveryPromise)), []));

        Assert.Equal("ZAB-INV-30", stage.Replay(Run.MovesIn(stage)).Broken?.Invariant);
    }

    private sealed class CountsEveryPromise(PeerSettings settings) : Peer(settings)
    {
        protected override bool IsAhead(NodeState s, AckEpoch m) =>
            base.IsAhead(s, m) && !s.Ballots.Values.Any(ballot => ballot.Members?.At > MembersOf(s).At);
    }
}
