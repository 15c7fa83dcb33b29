using Reference.Coordination;

namespace Reference.Systematic.Coordination;

public class SettingsTests
{
    [Fact]
    public void The_default_settings_match_the_documentation()
    {
        var s = new Settings(new(1));

        Assert.Equal((4_000, 40_000, 1_000), (s.MinSessionTimeoutMs, s.MaxSessionTimeoutMs, s.HeartbeatMs));
        Assert.Equal((60_000, 10_000, 0), (s.ContainerCheckMs, s.MaxDeletionsPerCheck, s.UnusedContainerMs));
    }
}
