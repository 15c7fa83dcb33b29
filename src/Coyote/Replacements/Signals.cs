using Reference.Coyote.Runs;
using static Reference.Coyote.Runs.Deadline;

namespace Reference.Coyote.Replacements;

/// <summary><c>ManualResetEventSlim</c> and <c>CountdownEvent</c>, which aren't a <see cref="WaitHandle"/>. Only their
/// waits are replaced.</summary>
[Replaces(typeof(ManualResetEventSlim))]
internal static class Signals
{
    public static void Wait(this ManualResetEventSlim self) => Wait(self, -1, default);

    public static void Wait(this ManualResetEventSlim self, CancellationToken token) => Wait(self, -1, token);

    public static bool Wait(this ManualResetEventSlim self, int timeout) => Wait(self, timeout, default);

    public static bool Wait(this ManualResetEventSlim self, TimeSpan timeout) => Wait(self, Ms(timeout), default);

    public static bool Wait(this ManualResetEventSlim self, TimeSpan timeout, CancellationToken token) =>
        Wait(self, Ms(timeout), token);

    public static bool Wait(this ManualResetEventSlim self, int timeout, CancellationToken token) =>
        Control.Controls("System.Threading.ManualResetEventSlim.Wait") && timeout >= Timeout.Infinite
            ? self.Wait(0, token) || AwaitSignal(() => self.IsSet, timeout, token)
            : self.Wait(timeout, token);

    public static void Wait(this CountdownEvent self) => Wait(self, -1, default);

    public static void Wait(this CountdownEvent self, CancellationToken token) => Wait(self, -1, token);

    public static bool Wait(this CountdownEvent self, int timeout) => Wait(self, timeout, default);

    public static bool Wait(this CountdownEvent self, TimeSpan timeout) => Wait(self, Ms(timeout), default);

    public static bool Wait(this CountdownEvent self, TimeSpan timeout, CancellationToken token) =>
        Wait(self, Ms(timeout), token);

    public static bool Wait(this CountdownEvent self, int timeout, CancellationToken token) =>
        Control.Controls("System.Threading.CountdownEvent.Wait") && timeout >= Timeout.Infinite
            ? self.Wait(0, token) || AwaitSignal(() => self.IsSet, timeout, token)
            : self.Wait(timeout, token);

    private static bool AwaitSignal(Func<bool> isSet, int timeout, CancellationToken token)
    {
        Notes.Wants("an event");
        return Await(isSet, timeout, cancellation: token);
    }
}
