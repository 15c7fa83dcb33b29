using Reference.Checking;
using Reference.Worlds.Catalog;
using Reference.Worlds.Services;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Worlds;

/// <summary>Tests that sessions expire at the right time. The servers are simulated, and so are their clocks.</summary>
public class TimedSessionTests
{
    [Fact, Trait("Rule", "COORD-TIME-1"), Trait("Rule", "COORD-TIME-2"), Trait("Tier", "Full")]
    public void Active_sessions_stay_and_dead_sessions_expire_in_time()
    {
        var result = SimulatedRuns.Run("timed-session", () => LivenessWorlds.TimedSession(),
            seed: 1, runs: 300, stepsPerRun: 1500);
        Assert.True(result.Found is null, result.ToString());
        Assert.DoesNotContain(result.Reached, goal => goal.Value == 0);
    }

    [Fact, Trait("Rule", "COORD-TIME-2")]
    public void The_time_of_a_client_that_dies_while_connecting_counts_from_the_answer() =>
        Assert.Null(SimulatedRuns.Run("timed-session", () => LivenessWorlds.TimedSession(),
            seed: 15514131, runs: 20, stepsPerRun: 250).Found);

    [Theory, InlineData("C8", "COORD-TIME-1"), InlineData("keeps the dead", "COORD-TIME-2")]
    [Trait("Rule", "COORD-TIME-1"), Trait("Rule", "COORD-TIME-2")]
    public void The_check_finds_wrong_deadlines_of_sessions(string which, string invariant)
    {
        var result = SimulatedRuns.Run("timed-session",
            () => LivenessWorlds.TimedSession(
                settings => which == "C8"
                    ? new SessionClockSurvivesLeader(settings)
                    : new NeverExpiresSessions(settings),
                invariants: [invariant]),
            seed: 1, runs: 300, stepsPerRun: 1500);
        Assert.Equal(invariant, result.Found?.Broken.Invariant);
    }

    [Theory, InlineData(1, 1, 0, 13, 26_257), InlineData(1, 1, 0, 32, 78_564)]
    [Trait("Rule", "COORD-TIME-1"), Trait("Rule", "COORD-TIME-2")]
    [Trait("Tier", "Full")]
    public void No_state_of_a_small_world_with_clocks_breaks_an_invariant(
        int clients, int elections, int deaths, int horizon, long states)
    {
        var explored = Explorer.Run(
            new WorldModel<TimedSessions>(() => Small(timeoutTicks: 4, clients, elections, deaths, horizon)));
        Assert.True(explored.Fixpoint, explored.ToString());
        Assert.Equal(states, explored.States);
    }

    [Fact, Trait("Tier", "Nightly")]
    public void No_state_of_a_world_with_clocks_and_two_clients_breaks_an_invariant() =>
        No_state_of_a_small_world_with_clocks_breaks_an_invariant(2, elections: 0, deaths: 1, horizon: 11, 750_819);

    [Fact, Trait("Rule", "COORD-TIME-1")]
    public void A_timeout_below_the_minimum_expires_an_active_session()
    {
        var explored = Explorer.Run(new WorldModel<TimedSessions>(
            () => Small(timeoutTicks: 3, clients: 1, elections: 0, deaths: 0, horizon: 9)));
        Assert.Equal("COORD-TIME-1", explored.Violation?.Broken.Invariant);
    }

    private static TimedSessions Small(int timeoutTicks, int clients, int elections, int deaths, int horizon) =>
        LivenessWorlds.TimedSession(servers: 2, clients: clients, timeoutTicks: timeoutTicks, messageTicks: 0,
            elections: elections, deaths: deaths, maxTicks: horizon);
}
