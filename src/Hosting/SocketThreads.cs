using System.Runtime.CompilerServices;

namespace Reference.Hosting;

/// <summary>Lets a broker do brief work on the threads that wait for its sockets. .NET would pass each event to the
/// thread pool, and waking its threads costs as much as a small request.</summary>
/// <remarks>Many sockets share such a thread, and none is served while it works. So all work that may take long must
/// begin with <see cref="LeaveAsync"/>. If brief work blocks, see <see cref="SocketPoller"/>.</remarks>
internal static class SocketThreads
{
    private static bool _areUsed;

    /// <summary>Returns the network that has these threads.</summary>
    public static TcpNetwork Use()
    {
        _areUsed = true;
        return TcpNetwork.WithPollers();
    }

    /// <summary>In a broker, continues in the thread pool.</summary>
    public static ConfiguredTaskAwaitable LeaveAsync() =>
        _areUsed ? ToPoolAsync() : Task.CompletedTask.ConfigureAwait(false);

    /// <summary>Continues in the thread pool, in any process. An ensemble server does all its work on these threads,
    /// but no socket that is always ready may keep one.</summary>
    public static ConfiguredTaskAwaitable ToPoolAsync() => Task.CompletedTask.ConfigureAwait(
        Thread.CurrentThread.IsThreadPoolThread ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
}
