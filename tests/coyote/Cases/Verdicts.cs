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

    public static Task Twice(Action action) => Task.WhenAll(Task.Run(action), Task.Run(action));
}
