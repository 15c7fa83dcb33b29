using Reference.Broker.Connections;
using Reference.Wire.Batches;
using Reference.Wire.Messages;

namespace Reference.Integration.Partitions;

/// <summary>Tests which requests may keep a thread that other sockets share.</summary>
public sealed class BriefWorkTests
{
    [Theory, InlineData(Compression.None, 8, true), InlineData(Compression.None, 9, false)]
    [InlineData(Compression.Zstd, 1, false)]
    public void A_produce_runs_on_the_socket_thread_only_with_few_partitions_and_no_compression(
        Compression codec, int count, bool isBrief)
    {
        using var batch = new BatchBuilder(0);
        batch.Add(hasKey: false, default, hasValue: true, new byte[1000], 0);

        Assert.Equal(isBrief, BriefWork.Is(Produce(batch.Seal(codec), count)));
    }

    [Theory, InlineData(0), InlineData(20), InlineData(200)]
    public void A_produce_with_a_malformed_batch_does_not_run_on_the_socket_thread(int length) =>
        Assert.False(BriefWork.Is(Produce(new byte[length], 1)));

    [Theory, InlineData(0, true), InlineData(8, true), InlineData(9, false)]
    public void A_fetch_runs_on_the_socket_thread_only_with_few_partitions(int count, bool isBrief)
    {
        var topic = new FetchTopic { Partitions = [.. Enumerable.Repeat(new FetchPartition(), count)] };

        Assert.Equal(isBrief, BriefWork.Is(new FetchRequest { Topics = [topic] }));
    }

    [Fact]
    public void Other_requests_do_not_run_on_the_socket_thread() => Assert.False(BriefWork.Is(new MetadataRequest()));

    private static ProduceRequest Produce(ReadOnlyMemory<byte> bytes, int partitions)
    {
        var partition = new ProducePartition { Records = new(bytes) };
        return new() { Topics = [new() { Name = "t", Partitions = [.. Enumerable.Repeat(partition, partitions)] }] };
    }
}
