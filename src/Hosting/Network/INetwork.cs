using System.Net;

namespace Reference.Hosting;

/// <summary>The network that connects servers and clients. Real processes use TCP. Tests can use a simulated network,
/// which breaks connections and delays messages.</summary>
public interface INetwork
{
    /// <summary>Opens a port, on which the server then listens for connections. Port 0 means any free port, and
    /// the address <c>::</c> means all addresses of both IPv4 and IPv6.</summary>
    /// <exception cref="AddressInUseException">Another process uses the port.</exception>
    /// <exception cref="UserError">The machine lacks the address, or the user may not open the port.</exception>
    IListener Listen(IPEndPoint endpoint);

    /// <summary>Opens a port for clients. When only few file descriptors are left, the port refuses new clients, so
    /// that the server can still open its own files.</summary>
    /// <exception cref="AddressInUseException">Another process uses the port.</exception>
    IListener ListenForClients(IPEndPoint endpoint) => Listen(endpoint);

    /// <summary>Opens a connection to a host name or address.</summary>
    /// <exception cref="ConnectionRefusedException">The machine responds, but no process listens on the
    /// port.</exception>
    /// <exception cref="IOException">The machine doesn't exist or can't be reached.</exception>
    Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation);
}

/// <summary>A port on which a server listens for connections.</summary>
public interface IListener : IDisposable
{
    /// <summary>The address and port on which the server listens.</summary>
    IPEndPoint Local { get; }

    /// <summary>Waits for the next connection and returns it. Returns null if the port was closed.</summary>
    /// <exception cref="AcceptException">A connection couldn't be accepted. The caller may try again, as
    /// <see cref="Acceptor"/> does.</exception>
    Task<IConnection?> AcceptAsync(CancellationToken cancellation);
}

/// <summary>A connection between two processes. Bytes arrive in the order in which they were sent.</summary>
public interface IConnection : IDisposable
{
    /// <summary>The address and port of the process at the other side of the connection.</summary>
    IPEndPoint Remote { get; }

    /// <summary>The subject of the certificate that the other side has proven with TLS, as Java writes it (RFC 2253).
    /// Null if it has shown none.</summary>
    string? CertificateSubject => null;

    /// <summary>Waits until bytes arrive, and copies them to the buffer. Returns their number, or 0 if the other side
    /// has closed the connection.</summary>
    /// <exception cref="IOException">The connection broke.</exception>
    ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation);

    /// <summary>Sends all bytes. The caller must wait until one write has ended before it starts the next
    /// write.</summary>
    /// <exception cref="IOException">The connection broke.</exception>
    ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation);

    /// <summary>Whether <see cref="WriteFileAsync"/> works.</summary>
    internal bool SendsFiles => false;

    /// <summary>Sends bytes of a file that <see cref="IFile.Lend"/> has returned. The system may still read them after
    /// this call has ended.</summary>
    /// <exception cref="IOException">The connection broke, or the file is too short.</exception>
    internal ValueTask WriteFileAsync(IFile lent, long offset, int length) => throw new NotSupportedException();

    /// <summary>Tells the connection how many bytes of memory the caller uses to buffer a partly received frame. When
    /// the frame is complete, the caller passes 0.</summary>
    /// <remarks>Only the connections of clients count this memory (<see cref="ClientMemory"/>).</remarks>
    void SetPartialFrameBytes(long bytes)
    {
        // Only connections of clients count towards the limit.
    }

    /// <summary>Turns on TCP keepalive, which probes the other machine while the connection is idle. Otherwise, an idle
    /// connection stays open for ever after the other machine has lost power.</summary>
    /// <param name="seconds">The time between two probes.</param>
    void KeepAlive(int seconds)
    {
        // The default does nothing, which suits connections that always notice when their peer is gone.
    }

    /// <summary>Closes the connection immediately. Reads and writes that are still in progress fail.</summary>
    void Abort();
}

/// <summary>Reports that a machine responds, but no process listens on the port.</summary>
public sealed class ConnectionRefusedException(string host, int port)
    : IOException($"can't connect to {Addresses.Join(host, port)}: no process listens there");

/// <summary>Reports that a server can't open a port, because another process already listens on it.</summary>
public sealed class AddressInUseException(IPEndPoint endpoint) : IOException($"{endpoint} is in use by another process")
{
    /// <summary>The address and port that the server couldn't open, because another process already listens
    /// there.</summary>
    public IPEndPoint Endpoint { get; } = endpoint;
}

/// <summary>Reports that the name service has no address for a host. Waiting seldom helps, so servers log it.</summary>
internal sealed class UnknownHostException(string host, int port, Exception cause) : IOException(
    $"can't connect to {Addresses.Join(host, port)}: the look-up of {host} has failed ({cause.Message}). Correct that "
    + "name, or make it resolve on this machine", cause);
