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

    public static void Fails(string reason, Func<Task> test) => FailsWith(reason, () => CoyoteTest.Run(test));

    public static void FailsInBothSearches(string reason, Func<Task> test)
    {
        Fails(reason, test);
        FailsWith(reason, () => CoyoteTest.Explore(test));
    }

    /// <summary>The test fails with a report that has these patterns, in this order.</summary>
    public static string Explains(Func<Task> test, params string[] patterns)
    {
        var report = Assert.Throws<InvalidOperationException>(() => CoyoteTest.Run(test)).Message;
        Assert.True(Regex.IsMatch(report, string.Join(@"[\s\S]*", patterns)), report);
        return report;
    }

    public static Task Twice(Action action) => Task.WhenAll(Task.Run(action), Task.Run(action));

    /// <summary>A report may quote the line of the test that gives the reason, which mustn't count.</summary>
    private static void FailsWith(string reason, Action search) =>
        Assert.Contains(reason, Assert.Throws<InvalidOperationException>(search).Message.Replace($"(\"{reason}", ""));
}
