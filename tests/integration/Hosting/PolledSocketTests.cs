using System.Net;
using Reference.Hosting;

namespace Reference.Integration.Hosting;

/// <summary>The brokers' connections behave as those of .NET do, so most tests run on both.</summary>
public sealed class PolledSocketTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly List<IDisposable> _open = [];

    public static TheoryData<bool> Both => [true, false];

    public void Dispose() => _open.ForEach(one => one.Dispose());

    [Theory, MemberData(nameof(Both))]
    public async Task More_bytes_than_the_buffers_hold_cross_in_both_directions_at_once(bool polls)
    {
        var (near, far) = await ConnectAsync(polls);
        var sent = new byte[40_000_000];
        new Random(1).NextBytes(sent);

        Task[] writes = [near.WriteAsync(sent, default).AsTask(), far.WriteAsync(sent, default).AsTask()];
        var received = await Task.WhenAll(ReadAsync(far, sent.Length), ReadAsync(near, sent.Length));

        await Task.WhenAll(writes).WaitAsync(Patience);
        Assert.All(received, bytes => Assert.True(sent.AsSpan().SequenceEqual(bytes)));
    }

    [Theory, MemberData(nameof(Both))]
    public async Task No_wakeup_is_lost_in_thousands_of_round_trips(bool polls)
    {
        var (near, far) = await ConnectAsync(polls);
        var echo = Task.Run(async () =>
        {
            var buffer = new byte[16];
            while (await far.ReadAsync(buffer, default) is > 0 and var count)
                await far.WriteAsync(buffer.AsMemory(0, count), default);
        });

        for (var i = 0; i < 3000; i++)
        {
            var question = Enumerable.Repeat((byte)i, 1 + i % 40).ToArray();
            await near.WriteAsync(question, default);
            Assert.Equal(question, await ReadAsync(near, question.Length));
        }
        near.Dispose();
        await echo.WaitAsync(Patience);
    }

    [Theory, MemberData(nameof(Both))]
    public async Task An_end_that_arrives_together_with_the_last_bytes_is_read_after_them(bool polls)
    {
        var (near, far) = await ConnectAsync(polls);
        await near.WriteAsync("bye"u8.ToArray(), default);
        near.Dispose();

        Assert.Equal(3, await far.ReadAsync(new byte[100], default).AsTask().WaitAsync(Patience));
        Assert.Equal(0, await far.ReadAsync(new byte[100], default).AsTask().WaitAsync(Patience));
    }

    [Theory, MemberData(nameof(Both))]
    public async Task An_abort_fails_the_reads_and_writes_that_wait_on_both_sides(bool polls)
    {
        var (near, far) = await ConnectAsync(polls);
        var (otherNear, otherFar) = await ConnectAsync(polls);
        var tooMuch = new byte[40_000_000];
        Task[] waiting =
        [
            near.WriteAsync(tooMuch, default).AsTask(), far.WriteAsync(tooMuch, default).AsTask(),
            otherNear.ReadAsync(new byte[1], default).AsTask(), otherFar.ReadAsync(new byte[1], default).AsTask(),
        ];

        near.Abort();
        otherNear.Abort();

        foreach (var task in waiting) await Assert.ThrowsAsync<IOException>(() => task.WaitAsync(Patience));
    }

    [Theory, MemberData(nameof(Both))]
    public async Task A_cancelled_read_loses_no_bytes(bool polls)
    {
        var (near, far) = await ConnectAsync(polls);
        using var cancellation = new CancellationTokenSource();
        var read = far.ReadAsync(new byte[1], cancellation.Token).AsTask();

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read.WaitAsync(Patience));

        await near.WriteAsync(new byte[] { 7 }, default);
        Assert.Equal([7], await ReadAsync(far, 1));
    }

    [Theory, MemberData(nameof(Both))]
    public async Task A_closed_port_is_told_from_other_failures(bool polls)
    {
        var listener = NetworkOf(polls).Listen(new(IPAddress.Loopback, 0));
        listener.Dispose();

        await Assert.ThrowsAsync<ConnectionRefusedException>(
            () => NetworkOf(polls).ConnectAsync("127.0.0.1", listener.Local.Port, default));
    }

    [Theory, MemberData(nameof(Both))]
    public async Task A_name_is_tried_until_one_of_its_addresses_answers(bool polls)
    {
        var (near, far) = await ConnectAsync(polls, host: "localhost");

        Assert.Equal((IPAddress.Loopback, IPAddress.Loopback), (near.Remote.Address, far.Remote.Address));
    }

    [Fact]
    public async Task A_reader_that_blocks_its_thread_stalls_no_other_connection()
    {
        var (near, far) = await ConnectAsync(polls: true);
        using var release = new ManualResetEventSlim();
        var blocks = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var blocked = BlockAsync();
        await near.WriteAsync(new byte[1], default);
        await blocks.Task.WaitAsync(Patience);

        for (var i = 0; i < 2 * Environment.ProcessorCount; i++)
        {
            var (otherNear, otherFar) = await ConnectAsync(polls: true);
            var read = ReadAsync(otherFar, 1);
            await otherNear.WriteAsync(new byte[] { 7 }, default);
            Assert.Equal([7], await read);
        }
        release.Set();
        await blocked;

        async Task BlockAsync()
        {
            await far.ReadAsync(new byte[1], default).ConfigureAwait(false);
            blocks.SetResult();
            release.Wait(2 * Patience);
        }
    }

    private static TcpNetwork NetworkOf(bool polls) => polls ? TcpNetwork.Polled : TcpNetwork.Instance;

    private static async Task<byte[]> ReadAsync(IConnection connection, int length)
    {
        var bytes = new byte[length];
        for (var at = 0; at < length;)
        {
            var read = await connection.ReadAsync(bytes.AsMemory(at), default).AsTask().WaitAsync(Patience);
            Assert.NotEqual(0, read);
            at += read;
        }
        return bytes;
    }

    private async Task<(IConnection Near, IConnection Far)> ConnectAsync(bool polls, string host = "127.0.0.1")
    {
        using var listener = NetworkOf(polls).Listen(new(IPAddress.Loopback, 0));
        var near = await NetworkOf(polls).ConnectAsync(host, listener.Local.Port, default);
        var far = (await listener.AcceptAsync(default))!;
        _open.AddRange([near, far]);
        return (near, far);
    }
}
