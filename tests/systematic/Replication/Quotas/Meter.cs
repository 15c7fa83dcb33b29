using CsCheck;
using Reference.Replication.Quotas;

namespace Reference.Systematic.Replication.Quotas;

public sealed class MeterTests
{
    private static readonly Reference.Replication.Quotas.Windows Kafkas = new(11, 1000);

    [Fact, Trait("Rule", "SEC-QUOTA-2")]
    public void A_burst_of_ten_quota_windows_is_not_throttled_but_any_excess_is()
    {
        Assert.Equal(0, Meter.Unused.After(1000, 100, Kafkas, 5).WaitMs(100, Kafkas, 5));
        Assert.Equal(2500, Meter.Unused.After(1250, 100, Kafkas, 5).WaitMs(100, Kafkas, 5));
        Assert.Equal(0, Meter.Unused.After(1250, 100, Kafkas, 5).WaitMs(100, Kafkas, 11_005));
        Assert.Equal(int.MaxValue, Meter.Unused.After(1, 0, Kafkas, 5).WaitMs(0, Kafkas, 5));
    }

    [Fact, Trait("Rule", "SEC-QUOTA-2")]
    public void A_client_below_its_quota_is_never_throttled() => Gen.Int[1, 5000].Array[1, 300].Sample(gaps =>
    {
        var (meter, now) = (Meter.Unused, 0L);
        foreach (var gapMs in gaps)
        {
            meter = meter.After(gapMs / 2.0, 1000, Kafkas, now += gapMs);
            Assert.Equal(0, meter.WaitMs(1000, Kafkas, now));
            Assert.InRange(meter.Used.Length, 1, Kafkas.Count);
        }
    }, seed: "0000000000aa", threads: 1);

    [Theory, Trait("Rule", "SEC-QUOTA-2")]
    [InlineData(10), InlineData(300), InlineData(1000), InlineData(4000), InlineData(30_000)]
    public void A_client_that_obeys_the_throttle_time_gets_about_its_quota_without_bursts(int requestBytes)
    {
        var (meter, now, sent) = (Meter.Unused, 0L, 0L);
        for (; now < 600_000; sent += requestBytes)
        {
            meter = meter.After(requestBytes, 1000, Kafkas, now);
            now += Math.Max(meter.WaitMs(1000, Kafkas, now), 1);
            if (now > 60_000) Assert.All(meter.Used, window => Assert.InRange(window.Sum, 0, 2000 + requestBytes));
        }
        Assert.InRange(sent * 1000.0 / now, 900, 1050);
    }

    [Fact, Trait("Rule", "SEC-QUOTA-5")]
    public void Usage_above_the_quota_is_throttled_until_paid_off_and_a_refund_adds_no_extra_allowance()
    {
        var debt = default(Debt).After(111, rate: 1, nowMs: 0);

        Assert.Equal([100_000, 50_000, 0], new[] { 0, 50_000, 100_000 }.Select(now => debt.WaitMs(1, Kafkas, now)));
        Assert.Equal(1000, debt.After(-500, 1, 0).After(12, 1, 0).WaitMs(1, Kafkas, 0));
    }
}
