using Nito.AsyncEx;

namespace Skipped;

public static class Outside
{
    public static Task Wait() => Task.Delay(Timeout.Infinite);

    public static Timer CallLater(Action action) => new(_ => action(), null, TimeSpan.FromHours(1), TimeSpan.Zero);

    /// <summary>Calls a method of a package whose signature Coyote would change.</summary>
    public static async Task<int> ValueOf(AsyncLazy<int> lazy) => await lazy;
}
