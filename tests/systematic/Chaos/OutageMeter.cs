using Reference.Commands;

namespace Reference.Systematic.Chaos;

public class SilenceTests
{
    private readonly Silence _silence;
    private long _acknowledged;

    public SilenceTests() => _silence = new(() => _acknowledged);

    [Fact]
    public void The_longest_time_without_an_acknowledgement_is_measured()
    {
        Look(0, acknowledged: 1);
        Look(3, acknowledged: 1);
        Look(4, acknowledged: 2);
        Look(5, acknowledged: 2);
        Assert.Equal(TimeSpan.FromSeconds(3), _silence.Longest);
    }

    [Fact]
    public void Time_does_not_count_while_the_service_recovers_from_faults_that_it_cannot_survive()
    {
        Look(0, acknowledged: 1);
        Look(5, acknowledged: 1, shouldServe: false);
        Look(9, acknowledged: 1);
        Assert.Equal(TimeSpan.Zero, _silence.Longest);
        Look(10, acknowledged: 2);
        Look(12, acknowledged: 2);
        Assert.Equal(TimeSpan.FromSeconds(2), _silence.Longest);
    }

    private void Look(int second, long acknowledged, bool shouldServe = true)
    {
        _acknowledged = acknowledged;
        _silence.Look(TimeSpan.FromSeconds(second), shouldServe);
    }
}
