using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Reference.Testing.Machines;

/// <summary>A loopback port, which stays reserved for one server. While the server is down, the port refuses
/// connections, and the operating system gives it to nobody else.</summary>
internal sealed class Port : IDisposable
{
    /// <summary>The chosen ports of all clusters in this process. Linux lets two sockets reserve a port on which
    /// nobody listens, so a successful reservation doesn't show that the port is free.</summary>
    private static readonly ConcurrentDictionary<int, Port> Taken = new();

    private Socket? _reservation;

    /// <param name="number">The port, or 0 for any free one.</param>
    /// <exception cref="SocketException">The port is in use, or this user may not open it.</exception>
    public Port(int number = 0)
    {
        _reservation = Bind(new(IPAddress.Loopback, number));
        Endpoint = (IPEndPoint)_reservation.LocalEndPoint!;
        if (number == 0 || Taken.TryAdd(number, this)) return;
        Unbind();
        throw new SocketException((int)SocketError.AddressAlreadyInUse);
    }

    public IPEndPoint Endpoint { get; }

    /// <summary>Lets the server listen. Only Linux allows that beside the reservation.</summary>
    public void Lend()
    {
        if (!OperatingSystem.IsLinux()) Unbind();
    }

    /// <summary>Reserves the port again after the server has ended. On macOS it stays free, because a reserved port
    /// there ignores connections instead of refusing them.</summary>
    public void TakeBack()
    {
        if (OperatingSystem.IsMacOS()) return;
        try
        {
            _reservation ??= Bind(Endpoint);
        }
        catch (SocketException)
        {
            // If the port is still taken when the server restarts, that start reports it.
        }
    }

    public void Dispose()
    {
        Unbind();
        Taken.TryRemove(KeyValuePair.Create(Endpoint.Port, this));
    }

    public override string ToString() => Endpoint.ToString();

    private void Unbind() => Interlocked.Exchange(ref _reservation, null)?.Dispose();

    private static Socket Bind(IPEndPoint endpoint)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(endpoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
