using System.Buffers;
using MessagePack;
using Reference.Commands;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Replication.Replicas;
using Reference.Wire.Traces;
using Reference.Worlds.Zoo;

namespace Reference.Integration.Traces;

public sealed class ReplayTests : IDisposable
{
    private const int MagicBytes = 8;

    private static readonly GroupSettings Settings = new(InitialDelayMs: 0);
    private static readonly Coordinator Correct = new(Settings);
    private static readonly ConsumerGroupSettings Membership = new(["t"], [Assignor.Range], MaxPollMs: 1000);
    private static readonly TopicPartition Partition = new("t", 0);

    /// <summary>A sequence of inputs for testing a group coordinator. A member joins, commits an offset, sends a
    /// heartbeat with an outdated generation number, and leaves.</summary>
    private static readonly GroupInput[] CoordinatorInputs =
    [
        new Elected(1),
        new RecordsRead(1, [new OffsetRecord("g", Partition, new(3, 0, "", 0))]),
        new LogRead(1, 0),
        new JoinRequested(1, "g", "", "m", null, "client", "host", 10_000, 10_000, "consumer",
            [new(Assignor.Range, new([1]))], MustKnowId: false, 0),
        new RebalanceDue("g", 1),
        new SyncRequested(2, "g", 1, "m", null, Group.ByName<Opaque>().Add("m", new([2])), 2),
        new Appended(1, 3),
        new CommitRequested(3, "g", 1, "m", null,
            ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty.Add(Partition, new(7, 0, "", 4)), 4),
        new Appended(2, 5),
        new HeartbeatReceived(4, "g", 0, "m", null, 6),
        new OffsetsRequested(5, "g", [Partition], 7),
        new DescribeRequested(6, "g", 8),
        new ListRequested(7),
        new LeaveRequested(8, "g", [("m", null)], 9),
    ];

    /// <summary>A sequence of inputs for a consumer's state machine. First the consumer joins its group. Then time
    /// passes without the application polling for records.</summary>
    private static readonly ConsumerInput[] MemberInputs =
    [
        new Polled(0),
        new CoordinatorFound(1),
        new Polled(2),
        new JoinAnswered(1, new(GroupError.None, 1, Assignor.Range, "leader", "m", []), Group.ByName<int>(), 3),
        new SyncAnswered(2, new(GroupError.None, default), 4),
        new Ticked(2000),
    ];

    private readonly TemporaryFolder _folder = new();

    private string TraceFile => _folder.At("trace.1");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_traces_of_a_correct_coordinator_and_a_correct_member_replay()
    {
        Assert.Null(Run(RecordCoordinator(Correct.Take)).Difference);
        Assert.Null(Run(RecordMember(new GroupConsumer(Membership))).Difference);
    }

    [Fact]
    public void A_coordinator_with_a_wrong_rule_is_noticed_at_the_wrong_step()
    {
        var report = Run(RecordCoordinator(new OldGenerationHeartbeats(Settings).Take));
        Assert.Matches("^coordinator 0, step 10, HeartbeatReceived .* the effects differ", report.Difference);
    }

    [Fact]
    public void A_member_with_a_wrong_rule_is_noticed_at_the_wrong_step()
    {
        var report = Run(RecordMember(new BackgroundHeartbeatOnly(Membership)));
        Assert.Matches("^member 0, step 6, Ticked .* the effects differ", report.Difference);
    }

    [Fact]
    public void A_difference_in_a_list_inside_a_response_is_noticed()
    {
        var trace = RecordCoordinator((s, input) =>
            Correct.Take(s, input is OffsetsRequested asked ? asked with { Partitions = [new("t", 1)] } : input));
        Assert.Matches("OffsetsRequested .* the effects differ", Run(trace).Difference);
    }

    [Fact]
    public void A_difference_in_the_state_alone_is_noticed()
    {
        var trace = RecordCoordinator((s, input) =>
            Correct.Take(input is ListRequested ? s with { Epoch = 2 } : s, input));
        Assert.Matches("ListRequested .* the new state differs", Run(trace).Difference);
    }

    [Fact]
    public void A_state_that_violates_an_invariant_is_noticed()
    {
        var recovered = new Replica(new(1), 1000).Recover(ReplicaLog.Empty, new(1), cleanly: true);
        var beyondTheLog = recovered with { HighWatermark = 5 };
        using (var trace = TraceWriter.Create(TraceFile))
            trace.ObserverFor(TracedCores.PartitionReplica, "t-0", new ReplicaIdentity(new(1), 1000), beyondTheLog);
        Assert.Matches("violates REPL-INV-1", Run(File.ReadAllBytes(TraceFile)).Difference);
    }

    [Fact]
    public void A_changed_byte_is_noticed_wherever_it_is()
    {
        var trace = RecordMember(new GroupConsumer(Membership));
        for (var at = MagicBytes; at < trace.Length; at++)
        {
            byte[] changed = [.. trace];
            changed[at] ^= 1;
            Assert.Matches("the file is damaged", Run(changed).Difference);
        }
    }

    [Fact]
    public void FactsChanged_of_format_10_is_read_as_ClusterMetadataChanged()
    {
        var current = new MessagePackReader(
            TraceCodec.Encode(new ClusterMetadataChanged(ClusterFacts.None, NowMs: 7)).ToArray());
        new TraceCodec().ReadName(ref current);
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        new TraceCodec().WriteName(ref writer, "Reference.Replication.Groups.FactsChanged");
        writer.WriteRaw(current.Sequence.Slice(current.Position));
        writer.Flush();

        var old = new MessagePackReader(bytes.WrittenMemory);
        Assert.Equal(7, Assert.IsType<ClusterMetadataChanged>(new TraceCodec { Format = 10 }.ReadAny(ref old)).NowMs);
    }

    [Fact]
    public void A_removed_frame_is_noticed()
    {
        var trace = RecordMember(new GroupConsumer(Membership));
        var frameStarts = PrefixLengths(trace).Where(length => Run(trace[..length]).TornBytes == 0).ToList();
        Assert.Matches("the file is damaged", Run([.. trace[..frameStarts[2]], .. trace[frameStarts[3]..]]).Difference);
    }

    [Fact]
    public void A_trace_replays_wherever_a_kill_has_cut_it_off()
    {
        var trace = RecordMember(new GroupConsumer(Membership));
        Assert.All(PrefixLengths(trace), length => Assert.Null(Run(trace[..length]).Difference));
        Assert.Equal(MemberInputs.Length - 1, Assert.Single(Run(trace[..^1]).Cores).Steps);
    }

    [Fact]
    public void A_folder_passes_only_if_it_has_traces_and_all_of_them_replay()
    {
        File.WriteAllBytes(_folder.At("trace.2"), []);
        Assert.Throws<InvalidDataException>(() => Passes());

        RecordCoordinator(Correct.Take);
        Assert.True(Passes());

        File.Move(TraceFile, _folder.At("trace.3"));
        RecordCoordinator(new OldGenerationHeartbeats(Settings).Take);
        Assert.False(Passes());

        bool Passes() => TraceCheck.Run(_folder.Path, (_, _) => { });
    }

    private static ReplayReport Run(byte[] trace) => Replay.Run(new MemoryStream(trace));

    private static IEnumerable<int> PrefixLengths(byte[] trace) => Enumerable.Range(0, trace.Length).Skip(MagicBytes);

    private byte[] RecordCoordinator(Func<CoordinatorState, GroupInput, Step<CoordinatorState, GroupEffect>> take) =>
        Record(TracedCores.GroupCoordinator, Settings, take, CoordinatorInputs);

    private byte[] RecordMember(GroupConsumer rules) =>
        Record(TracedCores.GroupMember, Membership, rules.Take, MemberInputs);

    /// <summary>Runs a state machine on the given inputs, and returns the recorded trace file. The file is flushed
    /// after each input, so each input is in a separate block (a frame).</summary>
    private byte[] Record<TState, TInput, TEffect>(TracedCore<TState, TInput, TEffect> kind, object settings,
        Func<TState, TInput, Step<TState, TEffect>> take, TInput[] inputs)
        where TState : IFingerprinted
        where TInput : class
        where TEffect : class
    {
        using (var trace = TraceWriter.Create(TraceFile))
        {
            var initial = kind.Begin([settings]).Initial;
            var core = new Core<TState, TInput, TEffect>(initial, take, trace.ObserverFor(kind, "0", settings));
            foreach (var input in inputs)
            {
                core.Take(input);
                trace.Flush();
            }
        }
        return File.ReadAllBytes(TraceFile);
    }
}
