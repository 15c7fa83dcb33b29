using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Hosting;
using Reference.Replication.Controllers;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Kafka;

/// <summary>Tests a controller against a broker of another release, which supports other versions of
/// UpdateMetadata.</summary>
[Trait("Rule", "CTRL-SEND-4")]
public sealed class BrokerVersions
{
    [Theory]
    [InlineData(0, 5, 5)]
    [InlineData(5, 6, 6)]
    [InlineData(5, 99, 8)]
    public async Task The_controller_uses_the_highest_version_that_both_support(short first, short last, short used)
    {
        var broker = new OtherRelease(first, last);

        Assert.All(await SendThrice(broker, new()), result => Assert.IsType<Answered>(result));

        Assert.Equal([used, used, used], broker.Received);
    }

    [Fact]
    public async Task The_controller_says_once_that_there_is_no_common_version()
    {
        using var warnings = new WarningLog();

        Assert.All(await SendThrice(new(98, 99), warnings), result => Assert.IsType<Unanswered>(result));

        Assert.Matches("broker 2 .* UpdateMetadata 98-99, but .* 5-8.* Upgrade", await warnings.NextAsync());
        Assert.True(warnings.IsEmpty);
    }

    [Fact, Trait("Rule", "LIMIT-SLOW-3")]
    public async Task The_controller_waits_longer_for_a_request_that_has_timed_out()
    {
        var time = new Hosting.ManualClock();
        var broker = new OtherRelease(5, 8) { Responds = () => IsAwaitedAfter(45_000, time) };

        var results = await SendThrice(broker, new(), time);

        Assert.Equal([typeof(Unanswered), typeof(Answered)], results.Take(2).Select(result => result.GetType()));
    }

    [Fact, Trait("Rule", "LIMIT-SLOW-3")]
    public async Task A_short_request_in_between_does_not_reset_the_timeout_of_a_long_one()
    {
        var time = new Hosting.ManualClock();
        var broker = new OtherRelease(5, 8) { Responds = () => IsAwaitedAfter(45_000, time) };

        var results = await SendThrice(broker, new(), time, second: new LeaderAndIsr(new(1), 1, new(7), [], []));

        Assert.Equal([typeof(Unanswered), typeof(Answered), typeof(Answered)], results.Select(one => one.GetType()));
    }

    /// <summary>A request can arrive before its timeout runs, and a late response could still win against that.
    /// </summary>
    private static bool IsAwaitedAfter(long ms, Hosting.ManualClock time)
    {
        var timeoutMs = 0L;
        Assert.True(SpinWait.SpinUntil(() => (timeoutMs = time.LongestDelayMs) >= 30_000, TimeSpan.FromMinutes(1)));
        time.Advance(ms);
        return timeoutMs > ms;
    }

    private static async Task<List<Input>> SendThrice(OtherRelease broker, WarningLog log, IClock? time = null,
        ControllerRequest? second = null)
    {
        var (network, clock, silent) = (TcpNetwork.Instance, SystemClock.Instance, NullLogger.Instance);
        var memory = new ClientMemory(ClientMemory.DefaultLimit, "queued.max.bytes", clock, silent);
        using var server = new KafkaServer(network, broker, 1 << 20, -1, memory, clock, silent);
        var port = server.Listen(new(IPAddress.Loopback, 0)).Port;
        _ = server.RunAsync();
        var (loop, answers) = (new LoopScope("the controller"), Channel.CreateUnbounded<Input>());
        var links = new BrokerLinks(
            loop, network, time ?? clock, "controller-1", input => answers.Writer.TryWrite(input), log);
        using (loop.Enter()) links.Add(new(new(2), new(7), 0, new([new("PLAINTEXT", "PLAINTEXT", "127.0.0.1", port)])));
        List<Input> results = [];
        while (results.Count < 3)
        {
            var request = (results.Count == 1 ? second : null) ?? new UpdateMetadata(new(1), 1, new(7), [], []);
            using (loop.Enter()) links.Send(new(2), request);
            results.Add(await answers.Reader.ReadAsync());
        }
        using (loop.Enter()) links.RemoveAll();
        return results;
    }

    private sealed class OtherRelease(short first, short last) : IRequestHandler
    {
        public List<short> Received { get; } = [];

        public Func<bool> Responds { get; init; } = () => true;

        public ValueTask<Message?> Handle(Api api, Message request, Caller caller)
        {
            if (request is ApiVersionsRequest)
                return new(new ApiVersionsResponse
                {
                    Apis =
                    [
                        new() { Key = (short)ApiKey.UpdateMetadata, First = first, Last = last },
                        new() { Key = (short)ApiKey.LeaderAndIsr, Last = 4 },
                    ],
                });
            if (request is LeaderAndIsrRequest) return new(new LeaderAndIsrResponse());
            lock (Received) Received.Add(caller.Version);
            return new(Responds() ? new UpdateMetadataResponse() : null);
        }
    }
}
