namespace Cases;

/// <summary>The project Marked has the other cases, and the other test frameworks.</summary>
[UnderCoyote(Runs = 5, Seconds = 600, Strict = true)]
public sealed class MarkedTests(MarkedTests.Tally tally) : IClassFixture<MarkedTests.Tally>, IDisposable
{
    private int _calls;

    public void Dispose() => tally.CallsByInstance.Add(_calls);

    [Fact]
    public Task UnderCoyote_constructs_and_disposes_of_the_class_for_each_run() => Task.Run(() => _calls++);

    public sealed class Tally : IDisposable
    {
        public List<int> CallsByInstance { get; } = [];

        /// <summary>The first instance is xunit's own.</summary>
        public void Dispose() => Assert.Equal([0, 1, 1, 1, 1, 1], CallsByInstance);
    }
}
