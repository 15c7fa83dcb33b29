using System.Runtime.CompilerServices;

namespace Reference.Hosting;

/// <summary>Lets a broker do brief work on the threads that wait for its sockets. .NET would pass each event to the
/// thread pool, and waking its threads costs as much as a small request.</summary>
/// <remarks>Many sockets share such a thread, and none is served while it works. So all work that may take long must
/// begin with <see cref="LeaveAsync"/>. If brief work blocks, see <see cref="SocketPoller"/>.</remarks>
internal static class SocketThreads
{
    private static bool _areUsed;

    /// <summary>Enables the socket threads, and returns the network that uses them.</summary>
    public static TcpNetwork Use()
    {
        _areUsed = true;
        return TcpNetwork.WithPollers();
    }

    /// <summary>Continues on the thread pool if this process uses socket threads, as a broker does.</summary>
    public static ConfiguredTaskAwaitable LeaveAsync() =>
        _areUsed ? ToPoolAsync() : Task.CompletedTask.ConfigureAwait(false);

    /// <summary>
    /// Continues on the thread pool, in any process. An ensemble server works on the socket threads, and calls this so
    /// that a constantly busy socket can't monopolize its thread.
    /// </summary>
    public static ConfiguredTaskAwaitable ToPoolAsync() => Task.CompletedTask.ConfigureAwait(
        Thread.CurrentThread.IsThreadPoolThread ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
}
