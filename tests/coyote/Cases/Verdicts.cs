using System.Text.RegularExpressions;

namespace Cases;

internal static class Verdicts
{
    /// <summary>The test passes under Coyote, and also as an ordinary test of the rewritten code.</summary>
    public static Task Passes(Func<Task> test)
    {
        CoyoteTest.Run(test, runs: 30);
        return Task.Run(test);
    }

    public static void Fails(string reason, Func<Task> test) =>
        Assert.Contains(reason, Assert.Throws<InvalidOperationException>(() => CoyoteTest.Run(test)).Message);

    public static void FailsInBothSearches(string reason, Func<Task> test)
    {
        Fails(reason, test);
        Assert.Contains(reason, Assert.Throws<InvalidOperationException>(() => CoyoteTest.Explore(test)).Message);
    }

    /// <summary>The test fails with a report that has these patterns, in this order.</summary>
    public static string Explains(Func<Task> test, params string[] patterns)
    {
        var report = Assert.Throws<InvalidOperationException>(() => CoyoteTest.Run(test)).Message;
        Assert.True(Regex.IsMatch(report, string.Join(@"[\s\S]*", patterns)), report);
        return report;
    }

    public static Task Twice(Action action) => Task.WhenAll(Task.Run(action), Task.Run(action));
}
