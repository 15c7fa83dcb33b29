using Microsoft.Coyote.Rewriting;
using Moq;
using NSubstitute;
using Shouldly;
using MSTestAssert = Microsoft.VisualStudio.TestTools.UnitTesting.Assert;

namespace Libraries;

public class TestTools
{
    public interface IStore
    {
        int Count { get; set; }

        Task<int> Load();
    }

    [Fact]
    public void Tasks_switch_between_two_calls_of_a_mock() => FailsInBothSearches("Assert.Equal", async () =>
    {
        var store = Substitute.For<IStore>();
        await Twice(() => store.Count++);
        Assert.Equal(2, store.Count);
    });

    [Fact]
    public void A_library_in_which_nobody_waits_stays_as_it_is() =>
        Assert.False(RewritingEngine.IsAssemblyRewritten(typeof(Substitute).Assembly));

    [Fact]
    public void The_failed_task_of_a_mock_is_watched() => Fails("Unobserved exception", () =>
    {
        _ = Mocked(mock => mock.Setup(store => store.Load()).ThrowsAsync(new IOException())).Load();
        return Task.CompletedTask;
    });

    [Fact]
    public void A_mock_answers_by_the_virtual_clock() => CoyoteTest.Run(async () => Assert.Equal(1,
        await Mocked(mock => mock.Setup(store => store.Load()).ReturnsAsync(1, TimeSpan.FromHours(1))).Load()), 10);

    [Fact]
    public Task Assertions_may_wait_for_a_task() => Passes(async () =>
    {
        await Should.ThrowAsync<IOException>(ThrowLater);
        await MSTestAssert.ThrowsExactlyAsync<IOException>(ThrowLater);
        NUnit.Framework.Assert.ThrowsAsync<IOException>(ThrowLater);
        NUnit.Framework.Assert.That(() => Task.Run(() => 1), NUnit.Framework.Is.EqualTo(1));

        static async Task ThrowLater()
        {
            await Task.Delay(1);
            throw new IOException();
        }
    });

    private static IStore Mocked(Action<Mock<IStore>> setUp)
    {
        var mock = new Mock<IStore>();
        setUp(mock);
        return mock.Object;
    }
}
