using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Elections after all replicas have restarted. Broker 1 is the controller, and has no replica.</summary>
public class LeaderChoiceTests
{
    private static readonly BrokerId A = new(2), B = new(3), C = new(4);

    private readonly SmallCluster _cluster = new(brokers: 4);

    private PartitionState State => _cluster.StateOf("t")!;

    // A log is given as its start offset, its high watermark, its end offset, and its leader epochs as epoch@offset.
    [Theory, Trait("Rule", "CTRL-LEAD-12")]
    [InlineData("0 0 10 0@0", "0 0 100 0@0", 3)]
    [InlineData("0 0 0", "0 0 100 0@0", 3)]
    [InlineData("0 0 100 0@0", "0 0 100 0@0", 2)]
    [InlineData("0 0 90 0@0", "0 0 60 0@0 1@50", 3)]
    [InlineData("0 0 60 0@0 1@50", "0 90 90 0@0", 3)]       // a later leader has committed the records of epoch 0
    [InlineData("0 50 50 0@0", "100 100 100", 3)]           // all records are deleted
    [InlineData("0 100 100 0@0", "100 100 100", 3)]
    [InlineData("0 90 90 0@0", "40 90 90 0@40", 3)]
    public void The_restarted_replica_with_the_best_log_leads(string first, string second, int leader)
    {
        StopAll(minInSync: 2);

        Start(A, first);
        Start(B, second);
        EndWait();

        Assert.Equal(leader, State.Leader.Value);
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "CTRL-LEAD-11")]
    public void An_election_waits_for_min_insync_replicas_reports_and_then_briefly_for_the_rest(bool tailKept)
    {
        StopAll(minInSync: 2);

        Start(A, "0 0 10 0@0");
        EndWait();
        Assert.Equal(BrokerId.None, State.Leader);
        Start(B, "0 0 50 0@0", tailKept);
        Assert.Equal(BrokerId.None, State.Leader);
        Start(C, "0 0 100 0@0");

        Assert.Equal(C, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-LEAD-11")]
    public void After_a_power_failure_of_all_replicas_the_one_that_has_kept_most_leads()
    {
        StopAll(minInSync: 2);

        Start(A, "0 0 10 0@0", tailKept: false);
        Start(B, "0 0 100 0@0", tailKept: false);
        EndWait();
        Assert.Equal(BrokerId.None, State.Leader);
        Start(C, "0 0 99 0@0", tailKept: false);

        Assert.Equal(B, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-LEAD-11")]
    public void An_emptied_disk_counts_as_a_report()
    {
        StopAll(minInSync: 2);

        Start(B, "0 0 100 0@0");
        _cluster.Nodes[A].Log = LogOf("0 0 0") with { IsIncomplete = true };
        _cluster.Start(A, lost: new([Operator.T0]), reportsRestart: true);
        _cluster.Run();
        EndWait();

        Assert.Equal(B, State.Leader);
    }

    [Theory, Trait("Rule", "CTRL-LEAD-12")]
    [InlineData("0 0 10 0@0", "0 0 100 0@0", 3)]
    [InlineData("0 0 90 0@0", "0 60 60 0@0 1@50", 3)]
    [InlineData("0 0 90 0@0", "0 50 60 0@0 1@50", 2)]       // its leader has committed nothing
    [InlineData("0 50 60 0@0 1@50", "0 90 90 0@0", 2)]      // an unclean election has given these up
    [InlineData("40 90 90 0@40", "0 0 100 0@0", 2)]
    public void A_replica_outside_the_ISR_is_elected_only_if_its_log_is_ahead(string inSync, string other, int leader)
    {
        StopAll(minInSync: 1, isr: [A]);

        Start(A, inSync);
        Start(B, other);
        EndWait();

        Assert.Equal(leader, State.Leader.Value);
    }

    [Fact, Trait("Rule", "CTRL-LEAD-12")]
    public void The_high_watermark_of_a_replica_outside_the_ISR_decides_between_logs_that_fork()
    {
        StopAll(minInSync: 2, isr: [A, B]);

        Start(C, "0 60 60 0@0");
        Start(A, "0 0 55 0@0 1@50");
        Start(B, "0 0 90 0@0");

        Assert.Equal(B, State.Leader);
    }

    [Theory, Trait("Rule", "CTRL-LEAD-12")]
    [InlineData("0 0 90 0@0", 2, "0 0 60 0@0 1@50", 1, 2)]      // epoch 2 may have committed the records of epoch 0
    [InlineData("0 0 90 0@0", 2, "0 0 60 0@0 1@50", 3, 3)]
    [InlineData("0 0 50 0@0", 2, "0 0 60 0@0 1@50", 1, 3)]
    [InlineData("0 0 90 0@0", 2, "0 0 90 0@0", 3, 2)]           // equal logs follow the assignment
    [InlineData("0 0 90 0@0", 2, "0 0 60 0@0 1@50", -1, 3)]     // an earlier release may have followed epoch 3
    public void The_current_epoch_decides_between_logs_that_fork(string a, int epochOfA, string b, int epochOfB,
        int leader)
    {
        StopAll(minInSync: 2, isr: [A, B]);

        Start(A, a, currentEpoch: epochOfA);
        Start(B, b, currentEpoch: epochOfB);
        EndWait();

        Assert.Equal(leader, State.Leader.Value);
    }

    [Fact, Trait("Rule", "CTRL-ELR-1")]
    public void A_witness_stays_eligible_when_a_longer_log_from_outside_the_ISR_is_elected()
    {
        StopAll(minInSync: 2, isr: [A, B]);
        _cluster.Nodes[B].Log = LogOf("0 0 0") with { IsIncomplete = true };
        _cluster.Start(B, lost: new([Operator.T0]), reportsRestart: true);

        Start(A, "0 0 90 0@0");
        Start(C, "0 0 100 0@0");

        Assert.Equal((C, BrokerSet.Of([A]), BrokerSet.Of([A])), (State.Leader, State.Elr, State.Restarted));
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-5")]
    public void An_eligible_replica_succeeds_a_dead_leader_at_once_unless_it_has_restarted()
    {
        Create(minInSync: 3);
        Assert.True(_cluster.WriteIsr(Operator.T0, [A], [B, C]));
        _cluster.Kill(B);
        Start(B, "0 0 0");
        Assert.Equal((A, BrokerSet.Of([B])), (State.Leader, State.Restarted));

        _cluster.Kill(A);
        _cluster.EndSession(A);
        _cluster.Run();

        Assert.Equal(C, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-5")]
    public void A_restarted_replica_stays_a_candidate_beside_an_ISR_that_only_seems_alive()
    {
        Create(minInSync: 2);
        foreach (var id in (BrokerId[])[A, B, C]) _cluster.Kill(id);
        var controller = _cluster.Active;
        controller.IsPaused = true;         // Like a new controller, it sees only the new registration.
        _cluster.Nodes[A].Log = LogOf("0 0 100 0@0");
        _cluster.Start(A, reportsRestart: true);
        _cluster.Run(retry: false);
        controller.IsPaused = false;
        _cluster.Run();

        Start(B, "0 0 10 0@0");
        _cluster.EndSession(C);
        _cluster.Run();
        EndWait();

        Assert.Equal(A, State.Leader);
    }

    [Theory, InlineData("0 10 10 0@0", 3), InlineData("0 11 11 0@0 4@10", 2), Trait("Rule", "CTRL-LEAD-13")]
    public void A_better_log_that_returns_late_takes_over_unless_the_leader_has_appended(string later, int leader)
    {
        StopAll(minInSync: 1, isr: [A]);
        Start(A, "0 10 10 0@0");
        EndWait();
        Assert.Equal(A, State.Leader);
        _cluster.Nodes[A].Log = LogOf(later);

        Start(B, "0 100 100 0@0");

        Assert.Equal(leader, State.Leader.Value);
    }

    [Fact, Trait("Rule", "CTRL-REBOOT-5")]
    public void A_restarted_replica_whose_log_equals_the_leaders_needs_no_second_comparison()
    {
        StopAll(minInSync: 2);

        Start(A, "0 0 100 0@0");
        Start(B, "0 0 100 0@0");
        Start(C, "0 0 99 0@0");

        Assert.Equal((A, BrokerSet.Of([B, C]), BrokerSet.Of([C])), (State.Leader, State.Elr, State.Restarted));
    }

    [Fact, Trait("Rule", "CTRL-LEAD-4")]
    public void Unclean_ElectLeaders_ends_the_wait_for_reports_and_takes_the_best_log()
    {
        StopAll(minInSync: 3);
        Start(A, "0 0 10 0@0");
        Start(B, "0 0 100 0@0");
        EndWait();
        Assert.Equal(BrokerId.None, State.Leader);

        _cluster.Call(call => new HoldElections(call, [], All: true, Unclean: true, 30_000));
        _cluster.Run();

        Assert.Equal(B, State.Leader);
    }

    [Fact, Trait("Rule", "CTRL-LEAD-13")]
    public void A_better_log_takes_over_after_an_unclean_election_whose_leader_has_appended_nothing()
    {
        StopAll(minInSync: 2);
        Start(A, "0 10 10 0@0");
        _cluster.Call(call => new HoldElections(call, [], All: true, Unclean: true, 30_000));
        _cluster.Run();
        Assert.Equal(A, State.Leader);

        Start(B, "0 100 100 0@0");
        EndWait();

        Assert.Equal(B, State.Leader);
    }

    private void Create(int minInSync)
    {
        _cluster.StartAll();
        var settings = ImmutableDictionary<string, string?>.Empty.Add("min.insync.replicas", $"{minInSync}");
        Assert.Equal(ErrorCode.None, _cluster.Create(SmallCluster.Topic("t", settings, 2, 3, 4)).Error);
    }

    /// <summary>The controller learns of all deaths together, so the ISR stays as it is.</summary>
    private void StopAll(int minInSync, BrokerSet? isr = null)
    {
        Create(minInSync);
        if (isr is not null) Assert.True(_cluster.WriteIsr(Operator.T0, isr, []));
        _cluster.Run();
        foreach (var id in (BrokerId[])[A, B, C]) _cluster.Kill(id);
        foreach (var id in (BrokerId[])[A, B, C]) _cluster.EndSession(id);
        _cluster.Run();
        Assert.Equal((BrokerId.None, isr?.Count ?? 3), (State.Leader, State.Isr.Count));
    }

    private void Start(BrokerId id, string log, bool tailKept = true, int currentEpoch = -1)
    {
        _cluster.Nodes[id].Log = LogOf(log) with { CurrentEpoch = new(currentEpoch) };
        _cluster.Start(id, tailKept, reportsRestart: true);
        _cluster.Run();
    }

    private void EndWait()
    {
        _cluster.FireAlarms();
        _cluster.Run();
    }

    private static LogExtent LogOf(string text)
    {
        var n = Array.ConvertAll(text.Split(' ', '@'), int.Parse);
        var epochs = n[3..].Chunk(2).Aggregate(LeaderEpochs.Empty, (all, next) => all.Enter(new(next[0]), next[1]));
        return new(n[0], n[2], epochs, LostBelow: 0, IsIncomplete: false, LeaderEpoch.None) { Committed = n[1] };
    }
}
