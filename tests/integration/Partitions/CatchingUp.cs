using System.Collections.Concurrent;
using Reference.Hosting;
using Reference.Integration.Configuration;
using Reference.Integration.Storage;
using Reference.Kernel;
using Reference.Replication.Replicas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Partitions;

/// <summary>Adds a replica to a partition. Each of its fetches brings one record.</summary>
[Trait("Rule", "REPL-FETCH-5")]
public sealed class CatchingUp : ConfiguredCluster
{
    private const int Records = 20;

    [Theory, InlineData("flush.messages=1000", Records - 1), InlineData("flush.messages=1", 0)]
    public async Task A_follower_fetches_before_it_appends_but_only_below_the_high_watermark(string setting, int ahead)
    {
        var fetches = new Fetches(expectedUpTo: ahead);
        Observers = new() { Replicas = (_, _) => [fetches] };
        var leader = await Start(1);
        await Start(2, "replica.fetch.max.bytes=1");
        await Create(leader, "t", [1], setting);
        for (var n = 0; n < Records; n++)
            await Until(async () => (await Produce(leader, "t", Batches.Of(0, 0, 0, $"{n}"))).Error == ErrorCode.None);

        await leader.Send(Apis.AlterPartitionReassignments, new AlterPartitionReassignmentsRequest
        {
            Topics = [new() { Name = "t", Partitions = [new() { Replicas = [1, 2] }] }],
        });
        await Until(async () => (await Describe(leader, "t")).Partitions[0].Isr.Length == 2);

        Assert.Equal(Enumerable.Range(1, ahead).Select(end => (long)end), fetches.Early);
        const string Log = "t-0/00000000000000000000.log";
        Assert.Equal(File.ReadAllBytes(Folder.At($"1/{Log}")), File.ReadAllBytes(Folder.At($"2/{Log}")));
    }

    [Theory, InlineData(4, false), InlineData(5, false), InlineData(6, true)]
    public void A_fetch_that_could_commit_or_join_the_ISR_waits_for_the_append(long highWatermark, bool mayLeave) =>
        Assert.Equal(mayLeave, Replica.MayFetchBeforeAppend(
            new(new(0), 0, ReplicaError.None, highWatermark, 0, [new(new(0), 0, 4)])));

    /// <summary>Delays the follower's appends up to an offset until the leader has the next fetch.</summary>
    private sealed class Fetches(int expectedUpTo) : IStepObserver<ReplicaState, ReplicaInput, ReplicaEffect>
    {
        private readonly ConcurrentDictionary<long, TaskCompletionSource> _received = [];

        /// <summary>The offsets that the leader has heard of before the follower's log reached them.</summary>
        public ConcurrentQueue<long> Early { get; } = [];

        public void Stepped(ReplicaState before, ReplicaInput input, in Step<ReplicaState, ReplicaEffect> step)
        {
            if (input is FetchReceived fetch) Received(fetch.Offset).TrySetResult();
            var end = step.State.Log.End;
            if (input is not FetchAnswered || end == before.Log.End) return;
            if (Received(end).Task.Wait(end <= expectedUpTo ? Limit : TimeSpan.Zero)) Early.Enqueue(end);
        }

        private TaskCompletionSource Received(long offset) => _received.GetOrAdd(offset, _ => new());
    }
}
