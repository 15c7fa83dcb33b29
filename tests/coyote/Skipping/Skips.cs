using Skipped;

namespace Skipping;

public class Skips
{
    private const string SkippedLine = "\n  <CoyoteRewrite Include=\"Skipped.dll\" />";

    [Fact]
    public void The_report_suggests_CoyoteRewrite_if_a_skipped_assembly_returns_or_should_complete_a_task()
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
    public async Task A_skipped_assembly_can_still_call_a_rewritten_package() =>
        Assert.Equal(1, await Outside.ValueOf(new(() => Task.FromResult(1))));
}
