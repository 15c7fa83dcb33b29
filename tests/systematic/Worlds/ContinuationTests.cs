using Reference.Checking;
using Reference.Checking.Playing;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Live;
using Reference.Worlds.Partitions;
using Reference.Worlds.Playground;

namespace Reference.Systematic.Worlds;

/// <summary>A simulation can start from the state of a real cluster. These tests check that the simulated servers match
/// the real ones. Each test case gives the real servers' roles, current epochs and last log positions in each epoch. It
/// then lists the roles and logs that the simulated servers must have.</summary>
public sealed class ContinuationTests
{
    [Theory]
    [InlineData("1.90", "Follows 1 1.90, Follows 1 1.90, Leads 1 1.90", "Follows 1.1, Follows 1.1, Leads 1.1")]
    [InlineData("4.70", "Leads 4 2.5 4.90, Follows 4 2.5 4.70, Down 4 2.5 4.10",
        "Leads 4.1 4.2 4.3, Follows 4.1 4.2, Down 4.1")]
    [InlineData("2.3", "Down 1 1.9, Leads 2 1.7 2.3, Follows 2 1.7 2.3",
        "Down 1.1 1.2, Leads 1.1 2.1, Follows 1.1 2.1")]
    [InlineData("1.7", "Down 1 1.9, Waits 1 1.7, Waits 1 1.5", "Down 1.1 1.2 1.3, Waits 1.1 1.2, Waits 1.1")]
    [InlineData("1.7", "Waits 2 1.7, Leads 2 1.7, Follows 2 1.7", "Waits 1.1, Leads 1.1, Follows 1.1")]
    [InlineData("1.7", "Silent 1 1.7, Leads 1 1.7, Follows 1 1.8", "Down 1.1, Leads 1.1 1.2, Follows 1.1 1.2")]
    [InlineData("3.1", "Down -1, Leads 3 3.1, Follows 3 3.1", "Down, Leads 3.1, Follows 3.1")]
    public void A_simulated_ensemble_has_the_real_roles_and_the_real_differences_between_logs(
        string committed, string real, string simulated)
    {
        var world = Start<ZabWorld>(Log(real, committed));

        Assert.Equal(simulated, string.Join(", ", world.Servers.Select(server => Text(server.State switch
        {
            null => CopyRole.Down,
            { IsEstablished: true } => CopyRole.Leads,
            { Leader: null } => CopyRole.Waits,
            _ => CopyRole.Follows,
        }, (server.State?.Durable ?? server.Disk).History.Entries))));
        Assert.NotEmpty(world.Observed.Log);
    }

    [Fact]
    public void A_transaction_that_is_only_in_memory_is_only_in_memory_in_the_simulation()
    {
        var log = Log("Leads 1 1.9, Follows 1 1.9, Follows 1 1.5", "1.5");
        log.Copies[1] = log.Copies[1] with { Synced = new(1, 5) };

        var world = Start<ZabWorld>(log);

        Assert.Equal([0, 1, 0], world.Servers.Select(server => server.Pending.Count));
        Assert.Single(world.Observed.Log);
    }

    [Theory]
    [InlineData(2, "123", "0.70", "Follows 0 0.70, Leads 0 0.90, Follows 0 0.80",
        "Fetching 0, Leading 0 0 0, Fetching 0 0")]
    [InlineData(3, "23", "5.80", "Down 4 4.60, Follows 5 4.50 5.80, Leads 5 4.50 5.80",
        "Offline 4 4, Fetching 4 5, Leading 4 5")]
    [InlineData(1, "123", "0.70", "Down 0 0.60, Follows 0 0.70, Follows 0 0.70",
        "Offline 0 0, Truncating 0 0, Truncating 0 0")]
    [InlineData(1, "12", "0.50", "Leads 1 0.50, Follows 1 0.50, Waits 1 0.60",
        "Leading 0, Fetching 0, Truncating 0 0")]
    [InlineData(1, "1", "0.5", "Leads 0 0.5", "Leading 0")]
    public void A_simulated_partition_has_the_real_leader_and_ISR_and_the_real_differences_between_logs(
        int leader, string isr, string committed, string real, string simulated)
    {
        var status = new PartitionStatus(1, leader, [], [.. isr.Select(id => id - '0')], [], Math.Min(2, isr.Length));

        var world = Start<IsrWorld>(Log(real, committed, status));

        Assert.Equal((leader, isr), (world.Stored.Leader.Value, string.Concat(world.Stored.Isr)));
        var brokers = Enumerable.Range(0, world.Setup.Brokers).Select(world.Broker)
            .Select(broker => Text(broker.State.Phase, broker.Records.Select(record => record.Epoch)));
        Assert.Equal(simulated, string.Join(", ", brokers));
    }

    [Theory]
    [InlineData("ZAB-SYNC-9", false)]
    [InlineData("REPL-ACK-3", true)]
    public void A_search_from_a_real_cluster_state_finds_a_violation_if_a_rule_is_off(string rule, bool isPartition)
    {
        var log = Log("Down 1 1.7, Leads 1 1.9, Follows 1 1.9", "1.9",
            isPartition ? new(1, 2, [], [2, 3], [], 2) : null);
        var scenario = new Scenario(new Continuation(log).Start.Name).Toggle(rule);

        var found = RunSearch.Find(scenario, ["broken"], _ => { });

        Assert.NotNull(Moment.First(scenario.Stage()).After(found.Moves!.Value).Verdict);
    }

    [Fact]
    public void The_link_says_what_the_simulation_leaves_out()
    {
        var link = new Continuation(Log("Silent 1 1.7, Leads 1 1.9, Follows 1 1.9", "1.9")).Link("");

        var note = Address.Parameters(link)["note"];

        Assert.Contains("keeps only transaction 1.7 and transaction 1.9", note);
        Assert.Contains("Server 1 didn't respond, so it is down here.", note);
    }

    [Theory]
    [InlineData("live-")]
    [InlineData("live-1.0")]
    [InlineData("live-2.0-0.0.1.0.0")]
    [InlineData("live-1.2-0.1.1.0.3.1")]
    [InlineData("live-1.2-0.1.2.0.0.2.1")]
    public void A_mistyped_name_is_rejected(string name) =>
        Assert.Throws<InvalidDataException>(() => new Scenario(name).Stage());

    /// <summary>Creates a simulation that starts from the given replicated log, and returns its initial state. Also
    /// checks that random runs from this state break no invariant.</summary>
    private static TWorld Start<TWorld>(ReplicatedLog log) where TWorld : class, IWorld<TWorld>
    {
        var stage = new Scenario(Address.Parse(new Continuation(log).Link("")).World).Stage();
        Assert.Null(stage.Simulate(seed: 1, runs: 50).Found);
        return ((Stage<TWorld>)stage).Start();
    }

    private static ReplicatedLog Log(string servers, string committed, PartitionStatus? status = null) =>
        new(status is null ? ReplicatedLog.EnsembleName : "orders-0", [.. servers.Split(", ").Select((server, i) =>
        {
            var words = server.Split(' ');
            LogPosition[] ends = [.. words[2..].Select(Position)];
            var known = ends.Any(end => !Position(committed).IsAfter(end)) ? Position(committed) : LogPosition.None;
            return new LogCopy(i + 1, Enum.Parse<CopyRole>(words[0]), int.Parse(words[1]), ends,
                ends.LastOrDefault(LogPosition.None), known, Term: status);
        })]);

    private static LogPosition Position(string text) => new(int.Parse(text[..1]), long.Parse(text[2..]));

    private static string Text<T>(Enum role, IEnumerable<T> entries) => $"{role} {string.Join(' ', entries)}".Trim();
}
