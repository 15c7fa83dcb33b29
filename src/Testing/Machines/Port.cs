using System.Net;
using System.Net.Sockets;

namespace Reference.Testing.Machines;

/// <summary>A loopback port, which stays reserved for one server. While the server is down, the port refuses
/// connections, and the operating system gives it to nobody else.</summary>
internal sealed class Port : IDisposable
{
    private Socket? _reservation;

    /// <param name="number">The port, or 0 for any free one.</param>
    /// <exception cref="SocketException">The port is in use, or this user may not open it.</exception>
    public Port(int number = 0)
    {
        _reservation = Bind(new(IPAddress.Loopback, number));
        Endpoint = (IPEndPoint)_reservation.LocalEndPoint!;
    }

    public IPEndPoint Endpoint { get; }

    /// <summary>Lets the server listen. Only Linux allows that beside the reservation.</summary>
    public void Lend()
    {
        if (!OperatingSystem.IsLinux()) Dispose();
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

    public void Dispose() => Interlocked.Exchange(ref _reservation, null)?.Dispose();

    public override string ToString() => Endpoint.ToString();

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
