using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

public class ControllerSettingsTests
{
    [Fact]
    public void The_controller_settings_have_the_documented_defaults()
    {
        var s = new ControllerSettings(new(1));

        Assert.Equal((1, 1, 1), (s.DefaultPartitions, s.DefaultReplicationFactor, s.MinInsyncReplicas));
        Assert.Equal((10_000, 300_000, 10), (s.MaxPartitions, s.LeaderImbalanceCheckMs, s.LeaderImbalancePercent));
        Assert.Equal((true, true, false), (s.DeleteTopics, s.AutoLeaderRebalance, s.UncleanLeaderElection));
    }
}
