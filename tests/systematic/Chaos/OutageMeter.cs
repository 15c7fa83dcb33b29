using Reference.Commands;

namespace Reference.Systematic.Chaos;

public class OutageMeterTests
{
    private readonly OutageMeter _meter;
    private long _acknowledged;

    public OutageMeterTests() => _meter = new(() => _acknowledged);

    [Fact]
    public void The_longest_time_without_an_acknowledgement_is_measured()
    {
        Observe(0, acknowledged: 1);
        Observe(3, acknowledged: 1);
        Observe(4, acknowledged: 2);
        Observe(5, acknowledged: 2);
        Assert.Equal(TimeSpan.FromSeconds(3), _meter.Longest);
    }

    [Fact]
    public void Time_does_not_count_while_the_service_recovers_from_faults_that_it_cannot_survive()
    {
        Observe(0, acknowledged: 1);
        Observe(5, acknowledged: 1, shouldServe: false);
        Observe(9, acknowledged: 1);
        Assert.Equal(TimeSpan.Zero, _meter.Longest);
        Observe(10, acknowledged: 2);
        Observe(12, acknowledged: 2);
        Assert.Equal(TimeSpan.FromSeconds(2), _meter.Longest);
    }

    private void Observe(int second, long acknowledged, bool shouldServe = true)
    {
        _acknowledged = acknowledged;
        _meter.Sample(TimeSpan.FromSeconds(second), shouldServe);
    }
}
