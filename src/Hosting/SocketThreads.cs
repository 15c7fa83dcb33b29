using System.Runtime.CompilerServices;

namespace Reference.Hosting;

/// <summary>Lets a broker do brief work on the threads that wait for its sockets. .NET would pass each event to the
/// thread pool, and waking its threads costs as much as a small request.</summary>
/// <remarks>Many sockets share such a thread, and none is served while it works. So all work that may take long must
/// begin with <see cref="LeaveAsync"/>.</remarks>
internal static class SocketThreads
{
    private static bool _areUsed;

    /// <summary>Whether the caller may be keeping other sockets waiting.</summary>
    public static bool IsCurrent => _areUsed && !Thread.CurrentThread.IsThreadPoolThread;

    /// <summary>Must be called before the process opens its first socket.</summary>
    public static void Use()
    {
        TcpNetwork.CompleteInline();
        _areUsed = true;
    }

    /// <summary>Continues in the thread pool, unless the caller is there already.</summary>
    public static ConfiguredTaskAwaitable LeaveAsync() =>
        Task.CompletedTask.ConfigureAwait(IsCurrent ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);
}
