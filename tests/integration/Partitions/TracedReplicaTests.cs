using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Wire.Traces;

namespace Reference.Integration.Partitions;

public class TracedReplicaTests
{
    [Fact]
    public void A_trace_of_a_leader_with_idempotent_producers_replays_to_the_same_effects_and_states()
    {
        using var folder = new TemporaryFolder();
        var replica = new Replica(new(1), 1000);
        var initial = replica.Recover(ReplicaLog.Empty, new(1), cleanly: true);
        using (var trace = TraceWriter.Create(folder.At("trace")))
        {
            var core = new Core<ReplicaState, ReplicaInput, ReplicaEffect>(initial, replica.Take,
                trace.ObserverFor(TracedCores.PartitionReplica, "t-0", new ReplicaIdentity(replica.Me, 1000), initial));
            core.Take(new LeaderAndIsrReceived(new(new(1), LeaderEpoch.First, [new(1)], [], 1, 0), [new(1)], 0));
            for (var n = 0; n < 300; n++)
            {
                var produced = new ProduceReceived(n, 2, Acks.All, new(n % 3, 0, n / 3 * 2, 2, -1));
                if (core.Take(produced).Effects is [ReadProducers read])
                    core.Take(new ProducersRead(Producers.None.With(new(8, 1, 5, 2, 0)), read.Waiting));
            }
            Assert.Equal(600, core.State.HighWatermark);
            Assert.Equal(4, core.State.Lead!.Producers!.States.Count);
        }

        var report = Replay.Run(new MemoryStream(File.ReadAllBytes(folder.At("trace"))));
        Assert.True(report.Conforms, report.Difference);
        Assert.Equal(302, Assert.Single(report.Cores).Steps);
    }
}
