using System.Buffers.Binary;
using System.Text;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Logins;

/// <summary>Sends exactly the frames that a test chooses, to a port on loopback.</summary>
internal sealed class RawClient(IConnection connection) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly FrameSource _frames = new(connection, 1 << 20);

    public static async Task<RawClient> ConnectAsync(int port, INetwork? network = null) =>
        new(await (network ?? TcpNetwork.Instance).ConnectAsync("127.0.0.1", port, default));

    public static byte[] Framed(byte[] content) => [.. Length(content.Length), .. content];

    public static byte[] Length(int length)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, length);
        return bytes;
    }

    /// <summary>Returns a request without the length in front.</summary>
    public static byte[] Request<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request, short version)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        using var writer = new WireWriter();
        new RequestHeader(api.Key, version, 7, "raw").Write(writer, api.FlexibleRequestHeader(version));
        api.WriteRequest(writer, request, version);
        return writer.ToArray();
    }

    public async Task WriteAsync(byte[] bytes) => await connection.WriteAsync(bytes, default);

    /// <summary>Returns the next frame, or null if the broker has closed the connection.</summary>
    public async Task<byte[]?> ReadAsync()
    {
        try
        {
            using var frame = await _frames.ReadAsync().AsTask().WaitAsync(Limit);
            return frame?.Bytes.ToArray();
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Returns the response, or null if the broker closes the connection instead.</summary>
    public async Task<TResponse?> Send<TRequest, TResponse>(
        Api<TRequest, TResponse> api, TRequest request, short version = 1)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        await WriteAsync(Framed(Request(api, request, version)));
        if (await ReadAsync() is not { } frame) return null;
        var reader = new WireReader(frame);
        Assert.Equal(7, reader.Int32());
        if (api.FlexibleResponseHeader(version)) RequestHeader.SkipTags(ref reader);
        return api.ReadResponse(ref reader, version);
    }

    public async Task<SaslHandshakeResponse> HandshakeAsync(string mechanism, short version = 1) =>
        (await Send(Apis.SaslHandshake, new() { Mechanism = mechanism }, version))!;

    public async Task<(ErrorCode Error, string Text, long LifetimeMs)> TokenAsync(string token, short version = 1)
    {
        var bytes = Encoding.UTF8.GetBytes(token);
        var response = (await Send(Apis.SaslAuthenticate, new() { AuthBytes = bytes }, version))!;
        var text = response.ErrorMessage ?? Encoding.UTF8.GetString(response.AuthBytes);
        return (response.Error, text, response.SessionLifetimeMs);
    }

    public async Task<string?> BareTokenAsync(string token)
    {
        await WriteAsync(Framed(Encoding.UTF8.GetBytes(token)));
        return await ReadAsync() is { } answer ? Encoding.UTF8.GetString(answer) : null;
    }

    public void Dispose() => connection.Dispose();
}
