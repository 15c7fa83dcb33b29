using CoyoteMonitor = Microsoft.Coyote.Rewriting.Types.Threading.Monitor;

namespace Reference.Coyote.Replacements;

/// <summary>Takes under Coyote's control the monitors that .NET would take by itself, such as that of a synchronized
/// method.</summary>
internal static class Monitors
{
    public static IDisposable Hold(object gate)
    {
        Enter(gate);
        return new Held(gate);
    }

    public static void Enter(object gate) => CoyoteMonitor.Enter(gate);

    public static void Exit(object gate) => CoyoteMonitor.Exit(gate);

    public static object OfType(RuntimeTypeHandle type) => Type.GetTypeFromHandle(type)!;

    private sealed class Held(object gate) : IDisposable
    {
        public void Dispose() => Exit(gate);
    }
}
