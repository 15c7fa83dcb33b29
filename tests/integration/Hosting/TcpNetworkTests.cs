using System.Net;
using Reference.Hosting;

namespace Reference.Integration.Hosting;

/// <summary>Tests that no socket that is always ready keeps a thread on which other sockets may wait.</summary>
public sealed class TcpNetworkTests
{
    [Fact]
    public async Task A_waiting_client_is_accepted_in_the_thread_pool()
    {
        using var port = TcpNetwork.Instance.ListenForClients(new(IPAddress.Loopback, 0));
        using var waiting = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", port.Local.Port, default);

        Assert.True(await VisitsPoolAsync(async () =>
            (await port.AcceptAsync(default).ConfigureAwait(false))!.Dispose()));
    }

    [Theory, InlineData(4, false), InlineData(20, true)]
    public async Task A_reader_that_never_has_to_wait_moves_to_the_thread_pool(int reads, bool moves)
    {
        using var port = TcpNetwork.Instance.Listen(new(IPAddress.Loopback, 0));
        using var sender = await TcpNetwork.Instance.ConnectAsync("127.0.0.1", port.Local.Port, default);
        using var reader = (await port.AcceptAsync(default))!;
        await sender.WriteAsync(new byte[100], default);
        await reader.ReadAsync(new byte[1], default);       // The rest has come in the same packet.

        Assert.Equal(moves, await VisitsPoolAsync(async () =>
        {
            for (var i = 0; i < reads; i++) await reader.ReadAsync(new byte[1], default).ConfigureAwait(false);
        }));
    }

    /// <summary>Begins work on a new thread, and returns whether the thread pool has run a part of it.</summary>
    private static async Task<bool> VisitsPoolAsync(Func<Task> work)
    {
        var (visits, begun) = (false, new TaskCompletionSource<Task>());
        var mark = new AsyncLocal<bool>(change =>
        {
            if (change.CurrentValue && Thread.CurrentThread.IsThreadPoolThread) visits = true;
        });
        new Thread(() =>
        {
            mark.Value = true;
            begun.SetResult(work());
        }).Start();
        await await begun.Task;
        return visits;
    }
}
