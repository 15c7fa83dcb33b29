using Reference.Tests;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Reference.Systematic;

public sealed class SupervisionTests : IMessageBus
{
    private readonly List<IMessageSinkMessage> _reported = [];

    private readonly XunitTestCase _case = new(new NullMessageSink(), TestMethodDisplay.Method, default, new TestMethod(
        new TestClass(new TestCollection(new TestAssembly(Reflector.Wrap(typeof(Supervision).Assembly)), null, "all"),
            Reflector.Wrap(typeof(SupervisionTests))),
        Reflector.Wrap(typeof(SupervisionTests).GetMethod(nameof(A_test_that_hangs_fails_by_its_name)))));

    [Fact]
    public async Task A_test_that_hangs_fails_by_its_name()
    {
        var never = new TaskCompletionSource<RunSummary>();

        var summary = await Supervision.RunAsync(_case, this, TimeSpan.Zero, _ => never.Task);

        Assert.Equal(1, summary.Failed);
        Assert.Equal(_case.DisplayName, Assert.Single(_reported.OfType<ITestFailed>()).Test.DisplayName);
    }

    [Fact]
    public async Task A_test_that_fails_prints_the_logs_of_its_servers()
    {
        await Supervision.RunAsync(_case, this, Timeout.InfiniteTimeSpan, bus =>
        {
            Supervision.ShowOnFailure("broker 1", () => ["out of memory"]);
            bus.QueueMessage(new TestFailed(new XunitTest(_case, "test"), 0, "", new IOException()));
            return Task.FromResult(new RunSummary());
        });

        Assert.EndsWith("broker 1\nout of memory", Assert.Single(_reported.OfType<ITestFailed>()).Output);
    }

    bool IMessageBus.QueueMessage(IMessageSinkMessage message)
    {
        _reported.Add(message);
        return true;
    }

    void IDisposable.Dispose() => _case.Dispose();
}
