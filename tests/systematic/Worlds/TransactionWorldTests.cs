using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Checking.Playing;
using Reference.Replication.Groups;
using Reference.Replication.Transactions;
using Reference.Worlds.Catalog;
using Reference.Worlds.Playground;
using Reference.Worlds.Transactions;

namespace Reference.Systematic.Worlds;

public sealed class TransactionWorldTests
{
    private static readonly Bounds OneThread = new(Workers: 1);

    [Theory, InlineData("txn"), InlineData("txn39"), InlineData("txn-group"), Trait("Tier", "Full")]
    public void Random_runs_of_a_large_world_break_nothing(string name)
    {
        var result = WorldCatalog.Find(name)!.Unguarded(new(Rules.Correct, [])).Simulate(seed: 1, runs: 400);

        Assert.True(result.Found is null, $"{result.Found}");
        if (name == "txn") Assert.DoesNotContain(result.Reached, goal => goal.Value == 0);
    }

    [Theory, InlineData(Lateness.Batches), InlineData(Lateness.Ends)]
    [Trait("Rule", "TXN-END-2")]
    internal void A_late_message_hits_the_next_transaction_unless_each_has_an_epoch(Lateness late)
    {
        Assert.NotNull(Explore(TransactionWorlds.Late(late, raisesEpoch: false), Rules.Correct).Violation);
        AssertClean(Explore(TransactionWorlds.Late(late, raisesEpoch: true), Rules.Correct));
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "REPL-TXN-11")]
    public void A_late_marker_does_not_end_the_next_transaction(bool raisesEpoch) =>
        AssertClean(Explore(TransactionWorlds.Late(Lateness.Others, raisesEpoch), Rules.Correct));

    /// <summary>A partition has the marker of a new coordinator and gets a new leader. The old coordinator's marker is
    /// still on its way, and only the log can tell the leader to refuse it.</summary>
    [Fact, Trait("Rule", "REPL-TXN-8"), Trait("Rule", "TXN-INV-9")]
    public void Compaction_keeps_the_marker_from_which_a_new_leader_learns_the_coordinator_epoch()
    {
        const string UntilNewLeader = "0_2.3_0.1_2.3.1_9.3_2.3.1_2.3_1.4.0.7_4.4_6.3.0.1_1.4.0.69639_4.4_12.4";
        const string RemoveMarker = "16.4.0.1", DeliverOldMarker = "1.4.0.4103";

        var (broken, possible) = new Scenario("txn39", "").Stage()
            .Replay(MoveText.Read($"{UntilNewLeader}_{RemoveMarker}_{DeliverOldMarker}"));

        Assert.Null(broken);
        Assert.Equal(MoveText.Read($"{UntilNewLeader}_{DeliverOldMarker}").ToList(), possible.ToList());
    }

    [Fact, Trait("Rule", "REPL-TXN-8")]
    public void Compaction_with_a_new_coordinator_and_a_new_leader_breaks_nothing() => AssertClean(Explore(
        new(1, 1, 2, RaisesEpoch: false) { Faults = new() { Failovers = 1, LeaderFailovers = 1, Cleanings = 2 } },
        Rules.Correct));

    /// <summary>The worlds judge progress where nothing is left to do, which is enough only if every run gets
    /// there.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public void No_run_goes_on_forever(bool raisesEpoch)
    {
        var setup = new TransactionSetup(1, 1, 1, raisesEpoch)
        {
            Faults = new() { Failovers = 1, LateMessages = 1, Stalls = 1 },
        };
        var rests = new ProgressProperty<TransactionWorld>("REST", "the run ends", world => !HasMoves(world));

        AssertClean(FairCycles.Explore(
            new WorldModel<TransactionWorld>(() => TransactionWorld.Start(setup, Rules.Correct)), rests));
    }

    [Fact, Trait("Rule", "REPL-IDEM-7")]
    public void Producer_ids_are_unique_unless_a_broker_uses_a_block_that_it_failed_to_reserve()
    {
        AssertClean(Explore(() => new ProducerIdWorld(Rules.Correct)));
        Assert.NotNull(Explore(() => new ProducerIdWorld(Rules.Correct.With(typeof(UsesAnyBlock)))).Violation);
        Assert.NotNull(Explore(() => new ProducerIdWorld(Rules.Correct.With(typeof(TrustsBackups)))).Violation);
    }

    [Fact, Trait("Rule", "GROUP-TOPIC-1"), Trait("Rule", "GROUP-TOPIC-2"), Trait("Tier", "Full")]
    public void Offsets_follow_their_topic_unless_complete_metadata_is_taken_for_a_change()
    {
        AssertClean(Checking.ExploredWorldTests.FixpointOf("topic-ids"));
        Assert.NotNull(Explore(() => new TopicIdWorld(Rules.Correct.With(typeof(DoubtsNothing)))).Violation);
    }

    private static bool HasMoves(TransactionWorld world)
    {
        List<Move> moves = [];
        world.Moves(moves);
        return moves.Exists(move => !TransactionWorld.Kinds[move.Kind].StartsWith('!'));
    }

    private static void AssertClean(Exploration found) =>
        Assert.True(found is { Fixpoint: true, Violation: null }, $"{found}");

    private static Exploration Explore(TransactionSetup setup, Rules rules) =>
        Explore(() => TransactionWorld.Start(setup, rules));

    private static Exploration Explore<T>(Func<T> start) where T : class, IWorld<T> =>
        Explorer.Run(new WorldModel<T>(start), OneThread);

    private sealed class UsesAnyBlock(int size) : ProducerIdAllocator(size)
    {
        protected override Step<ProducerIdBlock, ProducerIdEffect> OnReservationFailed(
            ProducerIdBlock s, ReservationFailed i) => Take(s, new ReservationWritten(i.FirstId, i.LastId));
    }

    private sealed class TrustsBackups(int size) : ProducerIdAllocator(size)
    {
        protected override Step<ProducerIdBlock, ProducerIdEffect> OnReservationRead(
            ProducerIdBlock s, ReservationRead i) => base.OnReservationRead(s, i with { MsSinceLastReservation = 0 });
    }

    private sealed class DoubtsNothing : TopicTracker
    {
        protected override Step<TrackedTopics, TopicTrackerEffect> OnAllListed(TopicsListed i) =>
            base.OnAllListed(i) with { Effects = [] };
    }
}
