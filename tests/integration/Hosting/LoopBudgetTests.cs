using Reference.Hosting;

namespace Reference.Integration.Hosting;

[Trait("Rule", "LIMIT-LOOP-2")]
public sealed class LoopBudgetTests
{
    private readonly WatchedDisk _disk = new(new MemoryDisk(SystemClock.Instance));
    private readonly LoopScope _loop = new("test");

    public LoopBudgetTests() => _disk.CreateFolder("t-0");

    [Theory, InlineData("t-0/0#.log"), InlineData("t-0/log.a#")]
    public void Opening_a_third_segment_of_a_log_on_an_event_loop_throws_with_a_stack_trace(string pattern)
    {
        using var inside = EnterLoop();
        Open(1);
        Open(2);

        Assert.Contains(nameof(LoopBudgetTests), Assert.Throws<InvariantBrokenException>(() => Open(3)).Message);

        void Open(int number) => _disk.Open(pattern.Replace("#", $"{number}"), create: true);
    }

    [Fact]
    public void An_event_loop_may_access_one_segment_each_of_many_logs()
    {
        using var inside = EnterLoop();

        Assert.All(Enumerable.Range(0, 1000), index => Assert.False(_disk.Exists($"t-{index}/0.log")));
    }

    [Fact]
    public void Reading_a_file_more_than_100_times_in_a_row_on_an_event_loop_throws()
    {
        var file = _disk.Open("t-0/0.log", create: true);
        using var inside = EnterLoop();
        for (var at = 0; at < 100; at++) file.Read(at, new byte[1]);

        Assert.Throws<InvariantBrokenException>(() => file.Read(100, new byte[1]));
    }

    [Fact]
    public void Listing_or_deleting_a_partition_directory_throws_only_on_an_event_loop()
    {
        for (var number = 0; number < 3; number++) _disk.Open($"t-0/{number}.log", create: true).Dispose();

        foreach (var work in (Action[])[() => _disk.List("t-0"), () => _disk.DeleteFolder("t-0")])
        {
            using (EnterLoop()) Assert.Throws<InvariantBrokenException>(work);
            work();
        }
    }

    private LoopScope.Section EnterLoop()
    {
        LoopBudget.Renew();
        return _loop.Enter();
    }
}
