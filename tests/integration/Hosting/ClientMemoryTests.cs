using System.Net;
using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Integration.Kafka;

namespace Reference.Integration.Hosting;

/// <summary>Tests the memory limit for client requests and responses.</summary>
public sealed class ClientMemoryTests : IClock, IDisposable
{
    private const int Limit = 1000;

    private readonly WarningLog _warnings = new();
    private readonly ClientMemory _memory;

    public ClientMemoryTests() => _memory = new(Limit, "the limit", this, _warnings);

    public long NowMs { get; set; } = 1_000_000;

    public long NowUs => NowMs * 1000;

    public long WallMs => NowMs;

    Task IClock.Delay(long ms, CancellationToken cancellation) => throw new NotSupportedException();

    public void Dispose() => _warnings.Dispose();

    [Fact, Trait("Rule", "LIMIT-RESPONSE-2")]
    public void A_response_may_use_a_part_of_the_free_memory_and_followers_have_a_reserve()
    {
        using var client = _memory.Add(new SilentClient());
        Assert.Equal(187, client.Grant(Limit, isFollower: false));
        Assert.Equal(50, client.Grant(50, isFollower: false));
        client.Take(750);
        Assert.Equal(0, client.Grant(Limit, isFollower: false));
        Assert.Equal(62, client.Grant(Limit, isFollower: true));
        client.Release(750);
        Assert.Equal(187, client.Grant(Limit, isFollower: false));
    }

    [Fact, Trait("Rule", "LIMIT-RESPONSE-3")]
    public async Task If_memory_is_short_the_client_that_has_not_read_for_the_longest_time_is_disconnected()
    {
        var (first, second, reader) = (new SilentClient(), new SilentClient(), new SilentClient());
        using var asker = _memory.Add(new SilentClient());
        foreach (var silent in (SilentClient[])[first, second])
        {
            var client = _memory.Add(silent);
            client.Take(400);
            _ = client.WriteAsync(new byte[400], default).AsTask();
            NowMs += 1500;
        }
        var reading = _memory.Add(reader);
        reading.Take(100);

        Assert.Equal(0, asker.Grant(Limit, isFollower: false));
        Assert.Equal((true, false, false), (first.IsAborted, second.IsAborted, reader.IsAborted));
        Assert.Contains("the limit", await _warnings.NextAsync(), StringComparison.Ordinal);
    }

    [Fact, Trait("Rule", "LIMIT-REQUEST-1"), Trait("Rule", "LIMIT-RESPONSE-3")]
    public void A_client_that_sends_half_a_request_is_disconnected_if_memory_is_short()
    {
        var (half, whole) = (new SilentClient(), new SilentClient());
        var (first, second) = (_memory.Add(half), _memory.Add(whole));
        foreach (var client in (ClientMemory.Client[])[first, second])
        {
            client.SetPartialFrameBytes(600);
            _ = client.ReadAsync(new byte[1], default).AsTask();
            if (client == first) NowMs += 100;
        }
        Assert.Equal((true, false), (half.IsAborted, whole.IsAborted));
        second.SetPartialFrameBytes(0);
        Assert.Equal(600, _memory.Used);
        first.Dispose();
        Assert.Equal(0, _memory.Used);
    }

    /// <summary>The closed connections never free their memory here, as when their tasks wait for a thread.</summary>
    [Theory, InlineData("broker"), InlineData("ensemble"), Trait("Rule", "LIMIT-REQUEST-1")]
    public void A_burst_of_incomplete_requests_exceeds_the_memory_limit_by_at_most_one_request(string server)
    {
        const int Claimed = 500_000, Buffer = 512 * 1024;
        var memory = new ClientMemory(4 * Buffer, "the limit", new ManualClock(), _warnings);

        for (var stranger = 0; stranger < 20; stranger++)
        {
            var client = memory.Add(new SilentClient([0, 0x07, 0xA1, 0x20, .. new byte[17_000]]));
            _ = server == "broker" ? new FrameSource(client, Claimed).ReadAsync().AsTask()
                : (Task)new FrameReader(client, Claimed).ReadAsync().AsTask();
        }

        Assert.InRange(memory.Used, 4 * Buffer, 6 * Buffer - 1);
    }

    [Fact, Trait("Rule", "LIMIT-RESPONSE-3")]
    public void A_client_that_does_not_read_stays_connected_while_there_is_enough_memory()
    {
        var silent = new SilentClient();
        var client = _memory.Add(silent);
        client.Take(400);
        _ = client.WriteAsync(new byte[400], default).AsTask();
        NowMs += 1_000_000;
        Assert.NotEqual(0, client.Grant(Limit, isFollower: false));
        Assert.False(silent.IsAborted);
    }

    /// <summary>A connection to a client that reads nothing, and sends only the given bytes.</summary>
    internal sealed class SilentClient(byte[]? sent = null) : IConnection
    {
        private readonly MemoryStream _sent = new(sent ?? []);

        public bool IsAborted { get; private set; }

        public IPEndPoint Remote { get; } = new(IPAddress.Loopback, 1);

        public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
            _sent.Read(buffer.Span) is > 0 and var count ? new(count) : new(new TaskCompletionSource<int>().Task);

        public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
            new(new TaskCompletionSource().Task);

        public void Abort() => IsAborted = true;

        public void Dispose() => IsAborted = true;
    }
}
