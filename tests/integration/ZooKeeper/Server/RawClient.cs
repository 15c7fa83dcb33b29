using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using Reference.Coordination;
using Reference.Wire.Jute;

namespace Reference.Integration.ZooKeeper.Server;

/// <summary>A simple ZooKeeper client that sends and receives single messages. It can also send invalid
/// messages.</summary>
internal sealed class RawClient : IDisposable
{
    private readonly TcpClient _client = new();

    private RawClient()
    {
    }

    public static async Task<RawClient> ConnectAsync(string server)
    {
        var raw = new RawClient();
        await raw._client.ConnectAsync("127.0.0.1", PortOf(server));
        return raw;
    }

    /// <summary>Returns the port of the first server in a connection string, such as 2181 for
    /// <c>host:2181,other:2182</c>.</summary>
    public static int PortOf(string connect) =>
        int.Parse(connect.Split(',')[0].Split(':')[1], System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>Connects to a server and opens a new session.</summary>
    public static async Task<RawClient> OpenSessionAsync(string server, int timeoutMs = 4000)
    {
        var raw = await ConnectAsync(server);
        var request = new ConnectRequest { TimeOutMs = timeoutMs, Password = Blob.Wrap(new byte[16]) };
        await raw.SendAsync(request with { ReadOnly = false });
        var answer = new JuteReader((await raw.ReceiveAsync())!).Read<ConnectResponse>();
        Assert.NotEqual(0, answer.SessionId);
        return raw;
    }

    public async Task SendBytesAsync(byte[] bytes) => await _client.GetStream().WriteAsync(bytes);

    public Task SendAsync<T>(T record) where T : struct, IRecord => SendBytesAsync(Frame(record));

    public Task SendAsync<T>(int xid, int opcode, T body) where T : struct, IRecord =>
        SendBytesAsync(Request(xid, opcode, body));

    /// <summary>Returns the bytes of a request, including its length and its header.</summary>
    public static byte[] Request<T>(int xid, int opcode, T body) where T : struct, IRecord
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new JuteWriter(buffer);
        writer.Int(0);
        writer.Write(new RequestHeader { Xid = xid, Type = opcode });
        writer.Write(body);
        return WithLengthPrefix(buffer.WrittenSpan.ToArray());
    }

    /// <summary>Returns the server's next message, or null if the server has closed the connection.</summary>
    public async Task<byte[]?> ReceiveAsync()
    {
        try
        {
            var length = new byte[4];
            if (await _client.GetStream().ReadAtLeastAsync(length, 4, throwOnEndOfStream: false) < 4) return null;
            var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await _client.GetStream().ReadExactlyAsync(frame);
            return frame;
        }
        catch (IOException)
        {
            return null;        // The server has reset the connection.
        }
    }

    /// <summary>Returns the header of the server's next response.</summary>
    public async Task<ReplyHeader> ReceiveHeaderAsync() =>
        new JuteReader(await ReceiveAsync() ?? throw new IOException("the server has closed the connection"))
            .Read<ReplyHeader>();

    public void Dispose() => _client.Dispose();

    private static byte[] Frame<T>(T record) where T : struct, IRecord
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new JuteWriter(buffer);
        writer.Int(0);
        writer.Write(record);
        return WithLengthPrefix(buffer.WrittenSpan.ToArray());
    }

    private static byte[] WithLengthPrefix(byte[] frame)
    {
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        return frame;
    }
}
