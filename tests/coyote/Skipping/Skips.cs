using Skipped;

namespace Skipping;

public class Skips
{
    private const string SkippedLine = "\n  <CoyoteRewrite Include=\"Skipped.dll\" />";

    [Fact]
    public void Skipped_code_is_named_if_it_returns_a_task_or_should_wake_one()
    {
        Explains(() => Outside.Wait(), "Outside.Wait", SkippedLine);
        Explains(async () =>
        {
            var called = new TaskCompletionSource();
            using var timer = Outside.CallLater(called.SetResult);
            await called.Task;
        }, "Deadlock detected", SkippedLine);
    }

    [Fact]
    public async Task Skipped_code_still_finds_the_members_of_its_packages() =>
        Assert.Equal(1, await Outside.ValueOf(new(() => Task.FromResult(1))));
}
