using System.Net;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Wire.Protocol;

namespace Reference.Integration.Storage;

[Trait("Rule", "LOG-READ-5")]
public class LogExcerptTests : LogOnDisk
{
    private const int BatchCount = 40, Megabyte = 1 << 20;

    private static readonly LogSettings Large = new() { SegmentBytes = 100 * Megabyte };

    [Theory]
    [InlineData(0, Megabyte, 80)]
    [InlineData(7, Megabyte, 80)]
    [InlineData(7, 100 * Megabyte, 80)]
    [InlineData(7, 100 * Megabyte, 31)]
    public void An_excerpt_has_the_batches_of_a_read(long offset, int maxBytes, long below)
    {
        using var log = Filled();

        using var excerpt = log.TryExcerpt(offset, maxBytes, below, highWatermark: below)!;

        var slice = log.Read(offset, maxBytes, minOneBatch: true, below);
        Assert.Equal(slice.Memory.ToArray(), BytesOf(excerpt));
        Assert.Equal(slice.NextOffset, excerpt.NextOffset);
        Assert.Equal(slice.NextOffset - offset / 2 * 2, excerpt.Records);
    }

    [Fact]
    public void Records_that_are_uncommitted_or_small_or_from_before_the_start_are_copied()
    {
        using (var log = Filled())
        {
            Assert.Null(log.TryExcerpt(0, 100 * Megabyte, below: log.EndOffset, highWatermark: log.EndOffset - 2));
            log.Seal();
        }
        using var reopened = Open(Large);
        Assert.Null(reopened.TryExcerpt(0, Megabyte, reopened.EndOffset, reopened.EndOffset));

        using var small = Open(Large, folder: "t-1");
        for (var i = 0; i < 300; i++) small.Append(Batches.Of(i, 0, 1000, new string('s', 1000)));
        Assert.Null(small.TryExcerpt(0, Megabyte, small.EndOffset, small.EndOffset));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_excerpt_arrives_whole_although_retention_has_deleted_its_segment(bool polls)
    {
        using var log = Filled();
        using var excerpt = log.TryExcerpt(0, 100 * Megabyte, log.EndOffset, log.EndOffset)!;
        var expected = BytesOf(excerpt);

        log.RaiseStart(log.EndOffset);

        var (frame, failure) = await SendAsync(excerpt, polls);
        Assert.Null(failure);
        Assert.True(expected.AsSpan().SequenceEqual(frame.AsSpan(8)));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task No_frame_is_completed_with_records_that_have_replaced_those_of_an_excerpt(bool polls)
    {
        using var log = Filled();
        using var excerpt = log.TryExcerpt(0, 100 * Megabyte, log.EndOffset, log.EndOffset)!;

        log.TruncateTo(10);
        Fill(log, 'z');

        var (frame, failure) = await SendAsync(excerpt, polls);
        Assert.Contains("was truncated while its records were sent", failure!.Message, StringComparison.Ordinal);
        Assert.True(frame.Length < 8 + excerpt.Bytes);
    }

    private static void Fill(PartitionLog log, char letter)
    {
        while (log.EndOffset < 2 * BatchCount)
            log.Append(Batches.Of(log.EndOffset, 0, 1000, new string(letter, 200_000), $"{log.EndOffset}"));
    }

    private static byte[] BytesOf(LogExcerpt excerpt)
    {
        var bytes = new byte[excerpt.Bytes];
        excerpt.Read(excerpt.Position, bytes);
        return bytes;
    }

    private static async Task<(byte[] Received, Exception? Failure)> SendAsync(LogExcerpt excerpt, bool polls)
    {
        var network = polls ? TcpNetwork.Polled : TcpNetwork.Instance;
        using var listener = network.Listen(new(IPAddress.Loopback, 0));
        using var client = await network.ConnectAsync("127.0.0.1", listener.Local.Port, default);
        using var writer = new WireWriter();
        writer.BeginFrame();
        writer.Records(new(excerpt, excerpt.Position, excerpt.Bytes), compact: false);
        writer.EndFrame();
        var sending = Record.ExceptionAsync(async () =>
        {
            using var server = (await listener.AcceptAsync(default))!;
            await server.SendAsync(writer);
        });
        var (received, buffer) = (new MemoryStream(), new byte[65536]);
        while (await client.ReadAsync(buffer, default) is > 0 and var count) received.Write(buffer, 0, count);
        return (received.ToArray(), await sending);
    }

    private PartitionLog Filled()
    {
        var log = Open(Large);
        log.Epochs.Assign(0, 0);
        Fill(log, 'a');
        return log;
    }
}
