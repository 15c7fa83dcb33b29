using Reference.Replication.Replicas;

namespace Reference.Systematic.Replication.Replicas;

public class ReplicaPhaseTests
{
    [Fact, Trait("Rule", "REPL-PHASE-1")]
    public void The_phase_table_lists_every_transition_of_a_replica()
    {
        foreach (var phase in Enum.GetValues<ReplicaPhase>())
        {
            Assert.Equal(ReplicaPhase.Leading, ReplicaPhases.After(phase, ReplicaTrigger.Elected));
            Assert.Equal(ReplicaPhase.Truncating, ReplicaPhases.After(phase, ReplicaTrigger.LeaderNamed));
            Assert.Equal(ReplicaPhase.Leaderless, ReplicaPhases.After(phase, ReplicaTrigger.LeaderMissing));
            Assert.Equal(ReplicaPhase.Offline, ReplicaPhases.After(phase, ReplicaTrigger.Stopped));
        }
        Assert.Equal(ReplicaPhase.Fetching, ReplicaPhases.After(ReplicaPhase.Truncating, ReplicaTrigger.LogsAgree));
        Assert.Equal(ReplicaPhase.Truncating, ReplicaPhases.After(ReplicaPhase.Fetching, ReplicaTrigger.LogsDiverge));
    }

    [Theory, Trait("Rule", "REPL-PHASE-1")]
    [InlineData(ReplicaPhase.Leading, ReplicaTrigger.LogsAgree)]
    [InlineData(ReplicaPhase.Leading, ReplicaTrigger.LogsDiverge)]
    [InlineData(ReplicaPhase.Offline, ReplicaTrigger.LogsAgree)]
    public void A_transition_that_the_phase_table_lacks_throws(ReplicaPhase phase, ReplicaTrigger trigger) =>
        Assert.Throws<InvalidOperationException>(() => ReplicaPhases.After(phase, trigger));
}
