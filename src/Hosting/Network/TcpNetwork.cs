using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Reference.Hosting;

/// <summary>Connects servers and clients over TCP.</summary>
/// <remarks>On Unix, .NET opens ports with SO_REUSEADDR. A process that restarts after a crash can therefore use its
/// old port at once.</remarks>
public sealed class TcpNetwork : INetwork
{
    // The system lowers this to its limit. With a short queue, clients that return together wait seconds to try again.
    private const int Backlog = int.MaxValue;

    /// <summary>The network that all parts of a process share.</summary>
    public static readonly TcpNetwork Instance = new();

    /// <summary>Gives each connection that it opens a <see cref="SocketWaiter"/>.</summary>
    internal static readonly TcpNetwork WithOwnThreads = new() { _hasOwnThreads = true };

    private bool _hasOwnThreads;
    private SocketPoller[] _pollers = [];
    private int _lastPoller;

    /// <summary>
    /// Half of the cores poll sockets, and the rest are left to the thread pool. With fewer threads, each sleeps less
    /// often.
    /// </summary>
    private static int SocketThreadCount => Math.Max(1, Environment.ProcessorCount / 2);

    /// <summary>Returns a network whose readers continue on <see cref="SocketPoller"/>s, which last as long as the
    /// process. Outside Linux, they continue in the thread pool.</summary>
    internal static TcpNetwork WithPollers() => !OperatingSystem.IsLinux() ? Instance
        : new() { _pollers = [.. Enumerable.Range(0, SocketThreadCount).Select(_ => new SocketPoller())] };

    /// <summary>Makes .NET process network data on the thread that received it, to avoid a thread switch. Call this
    /// method before opening the first socket.</summary>
    /// <remarks>This helps a process in which everything waits for one event loop. Without the change of threads, a
    /// single write took a third less time. .NET offers this setting only as an environment variable, which it reads
    /// when the first socket is created.</remarks>
    public static void CompleteInline()
    {
        const string Threads = "DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT";
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        var half = SocketThreadCount.ToString(CultureInfo.InvariantCulture);
        Environment.SetEnvironmentVariable(Threads, Environment.GetEnvironmentVariable(Threads) ?? half);
    }

    /// <inheritdoc/>
    public IListener Listen(IPEndPoint endpoint) => Listen(endpoint, forClients: false);

    /// <inheritdoc/>
    public IListener ListenForClients(IPEndPoint endpoint) => Listen(endpoint, forClients: true);

    private Listener Listen(IPEndPoint endpoint, bool forClients)
    {
        if (endpoint.Address.Equals(IPAddress.IPv6Any) && !Socket.OSSupportsIPv6)
            endpoint = new(IPAddress.Any, endpoint.Port);
        Socket? socket = null;
        try
        {
            socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (endpoint.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            socket.Bind(endpoint);
            socket.Listen(Backlog);
            return new Listener(this, socket, forClients);
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            if (e.SocketErrorCode == SocketError.AddressAlreadyInUse) throw new AddressInUseException(endpoint);
            throw new UserError($"can't listen on {endpoint}: {WhyNotBound(e)}");
        }
    }

    private static string WhyNotBound(SocketException e) => e.SocketErrorCode switch
    {
        SocketError.AddressNotAvailable =>
            "this machine doesn't have that address. Configure one that it has, or 0.0.0.0 for all",
        SocketError.AddressFamilyNotSupported => "this machine has no IPv6. Configure an IPv4 address",
        SocketError.AccessDenied => "this user may not open that port. Configure a port above 1023",
        SocketError.TooManyOpenSockets => $"too many files are open. {Descriptors.Remedy}",
        _ => $"{e.Message}. Configure another address",
    };

    /// <inheritdoc/>
    public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        Socket? socket = null;
        try
        {
            socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            EndPoint to = IPAddress.TryParse(host, out var ip) ? new IPEndPoint(ip, port) : new DnsEndPoint(host, port);
            if (_pollers is []) await socket.ConnectAsync(to, cancellation).ConfigureAwait(false);
            else await ConnectOnOwnThread(socket, to).WaitAsync(cancellation).ConfigureAwait(false);
            await SocketThreads.LeaveAsync();
            return new TcpConnection(socket, _hasOwnThreads, NextPoller());
        }
        catch (Exception e) when (e is SocketException or ArgumentException or NotSupportedException)
        {
            socket?.Dispose();
            await SocketThreads.LeaveAsync();
            if (e is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
                throw new ConnectionRefusedException(host, port);
            if ((e as SocketException)?.SocketErrorCode
                is SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData or SocketError.NoRecovery)
                throw new UnknownHostException(host, port, e);
            throw new IOException($"can't connect to {Addresses.Join(host, port)}: {e.Message}", e);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            socket?.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Connects with a blocking call on a separate thread, because a <see cref="PolledSocket"/> must never use .NET's
    /// asynchronous methods. Disposing the socket aborts the attempt.
    /// </summary>
    private static Task ConnectOnOwnThread(Socket socket, EndPoint to) => Task.Factory.StartNew(
        () => socket.Connect(to), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private SocketPoller? NextPoller() =>
        _pollers is [] ? null : _pollers[(uint)Interlocked.Increment(ref _lastPoller) % _pollers.Length];

    private sealed class Listener(TcpNetwork network, Socket socket, bool forClients) : IListener
    {
        private bool _disposed;

        public IPEndPoint Local { get; } = (IPEndPoint)socket.LocalEndPoint!;

        public async Task<IConnection?> AcceptAsync(CancellationToken cancellation)
        {
            while (true)
            {
                Socket? accepted = null;
                try
                {
                    accepted = await socket.AcceptAsync(cancellation).ConfigureAwait(false);
                    // While thousands of clients return, no accept waits, and an election needs the sockets' thread.
                    await SocketThreads.ToPoolAsync();
                    if (forClients && !Descriptors.IsForClients(accepted.Handle)) throw Refusal();
                    return new TcpConnection(accepted, poller: network.NextPoller()) { EndsInOrder = true };
                }
                catch (Exception e) when (e is SocketException or ObjectDisposedException && _disposed)
                {
                    return null;
                }
                catch (SocketException e) when (accepted is not null || IsClientGone(e))
                {
                    accepted?.Dispose();        // this client has already left, but the next one may still connect
                }
                catch (SocketException e)
                {
                    throw new AcceptException(ReasonOf(e), isRefusal: false);
                }
                catch (IOException e)
                {
                    accepted?.Close(timeout: 0);
                    throw e as AcceptException ?? new($"a new connection was closed: {e.Message}", isRefusal: true);
                }
            }
        }

        private static bool IsClientGone(SocketException e) => e.SocketErrorCode
            is SocketError.ConnectionAborted or SocketError.ConnectionReset or SocketError.NotConnected;

        private static string ReasonOf(SocketException e) => e.SocketErrorCode == SocketError.TooManyOpenSockets
            ? $"new connections wait: all {Descriptors.Limit} file descriptors are in use. {Descriptors.Remedy}"
            : $"new connections wait: the operating system can't accept them: {e.Message}. "
                + "If it has too little memory, stop other processes or add memory";

        private static AcceptException Refusal()
        {
            var limit = Descriptors.Limit ?? 0;
            var reserve = Descriptors.ReserveOf(limit);
            var reason = $"new clients are refused: only {reserve} of {limit} file descriptors are left, "
                + $"and this server's own files need them. {Descriptors.Remedy}";
            return new(reason, isRefusal: true);
        }

        public void Dispose()
        {
            _disposed = true;
            socket.Dispose();
        }
    }
}
