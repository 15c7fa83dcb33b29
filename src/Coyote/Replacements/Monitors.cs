using static Reference.Coyote.Runs.Deadline;
using CoyoteMonitor = Microsoft.Coyote.Rewriting.Types.Threading.Monitor;

namespace Reference.Coyote.Replacements;

/// <summary>The <c>lock</c> of an object, also where .NET would take it by itself, as in a synchronized method.
/// </summary>
[Replaces(typeof(Monitor))]
internal static class Monitors
{
    public static void Enter(object gate)
    {
        if (ControlledMonitor.Of(gate) is { } monitor) monitor.TryEnter(Timeout.Infinite);
        else CoyoteMonitor.Enter(gate);
    }

    public static void Enter(object gate, ref bool isTaken)
    {
        RequireFalse(isTaken);
        if (ControlledMonitor.Of(gate) is { } monitor) isTaken = monitor.TryEnter(Timeout.Infinite);
        else CoyoteMonitor.Enter(gate, ref isTaken);
    }

    public static bool TryEnter(object gate) => TryEnter(gate, 0);

    public static bool TryEnter(object gate, TimeSpan timeout) => TryEnter(gate, Ms(timeout));

    public static bool TryEnter(object gate, int timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, Timeout.Infinite);
        if (ControlledMonitor.Of(gate) is { } monitor) return monitor.TryEnter(timeout);

        // Coyote's version waits for the lock, so it never returns false.
        Control.ReportConcurrency("System.Threading.Monitor.TryEnter");
        return CoyoteMonitor.TryEnter(gate, TimeSpan.FromMilliseconds(timeout));
    }

    public static void TryEnter(object gate, ref bool isTaken) => TryEnter(gate, 0, ref isTaken);

    public static void TryEnter(object gate, TimeSpan timeout, ref bool isTaken) =>
        TryEnter(gate, Ms(timeout), ref isTaken);

    public static void TryEnter(object gate, int timeout, ref bool isTaken)
    {
        RequireFalse(isTaken);
        isTaken = TryEnter(gate, timeout);
    }

    public static void Exit(object gate)
    {
        if (ControlledMonitor.Of(gate) is { } monitor) monitor.Exit();
        else CoyoteMonitor.Exit(gate);
    }

    public static bool IsEntered(object gate) => ControlledMonitor.Of(gate)?.IsMine ?? CoyoteMonitor.IsEntered(gate);

    public static bool Wait(object gate) => Wait(gate, Timeout.Infinite);

    public static bool Wait(object gate, TimeSpan timeout) => Wait(gate, Ms(timeout));

    public static bool Wait(object gate, TimeSpan timeout, bool _) => Wait(gate, timeout);

    public static bool Wait(object gate, int timeout, bool _) => Wait(gate, timeout);

    public static bool Wait(object gate, int timeout) =>
        ControlledMonitor.Of(gate)?.Wait(timeout) ?? CoyoteMonitor.Wait(gate, timeout);

    public static void Pulse(object gate)
    {
        if (ControlledMonitor.Of(gate) is { } monitor) monitor.Pulse(1);
        else CoyoteMonitor.Pulse(gate);
    }

    public static void PulseAll(object gate)
    {
        if (ControlledMonitor.Of(gate) is { } monitor) monitor.Pulse(int.MaxValue);
        else CoyoteMonitor.PulseAll(gate);
    }

    internal static IDisposable Hold(object gate)
    {
        Enter(gate);
        return new Held(gate);
    }

    internal static object OfType(RuntimeTypeHandle type) => Type.GetTypeFromHandle(type)!;

    private static void RequireFalse(bool lockTaken)
    {
        if (lockTaken) throw new ArgumentException("The argument must be false.", nameof(lockTaken));
    }

    private sealed class Held(object gate) : IDisposable
    {
        public void Dispose() => Exit(gate);
    }
}
