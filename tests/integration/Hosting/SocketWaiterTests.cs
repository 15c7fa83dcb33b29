using System.Net;
using Reference.Hosting;

namespace Reference.Integration.Hosting;

/// <summary>Tests connections that wait for their bytes on a thread of their own.</summary>
public sealed class SocketWaiterTests : IAsyncLifetime
{
    private readonly byte[] _buffer = new byte[10];
    private IConnection _own = null!, _other = null!;

    public async Task InitializeAsync()
    {
        using var port = TcpNetwork.Instance.Listen(new(IPAddress.Loopback, 0));
        _own = await TcpNetwork.WithOwnThreads.ConnectAsync("127.0.0.1", port.Local.Port, default);
        _other = (await port.AcceptAsync(default))!;
    }

    [Fact]
    public async Task The_reader_needs_no_thread_that_other_sockets_share()
    {
        var reading = ReadAsync();

        await _other.WriteAsync("ping"u8.ToArray(), default);

        Assert.Equal((4, "socket waiter"), await reading);

        async Task<(int, string?)> ReadAsync() =>
            (await _own.ReadAsync(_buffer, default).ConfigureAwait(false), Thread.CurrentThread.Name);
    }

    [Fact]
    public async Task A_cancelled_read_loses_nothing()
    {
        using var cancellation = new CancellationTokenSource();
        var cancelled = _own.ReadAsync(_buffer, cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        var reading = _own.ReadAsync(_buffer, default);
        await _other.WriteAsync("ping"u8.ToArray(), default);

        Assert.Equal(4, await reading);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Closing_the_connection_fails_this_read_and_the_next(bool aborts)
    {
        var reading = _own.ReadAsync(_buffer, default).AsTask();

        if (aborts) _own.Abort();
        else _own.Dispose();

        await Assert.ThrowsAsync<IOException>(() => reading);
        await Assert.ThrowsAsync<IOException>(() => _own.ReadAsync(_buffer, default).AsTask());
    }

    [Fact]
    public async Task A_read_ends_when_the_other_side_closes()
    {
        var reading = _own.ReadAsync(_buffer, default);

        _other.Dispose();

        Assert.Equal(0, await reading);
    }

    public Task DisposeAsync()
    {
        _own.Dispose();
        _other.Dispose();
        return Task.CompletedTask;
    }
}
