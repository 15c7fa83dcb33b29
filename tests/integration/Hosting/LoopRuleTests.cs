using System.Runtime.CompilerServices;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Wire.Traces;

namespace Reference.Integration.Hosting;

[Trait("Rule", "LIMIT-LOOP-1")]
public sealed class LoopRuleTests
{
    private readonly WatchedDisk _disk = new(new MemoryDisk(SystemClock.Instance));
    private readonly Gate _gate = new();

    [ModuleInitializer]
    internal static void CheckTheServersOfAllTests() => LoopRule.IsOn = true;

    [Fact]
    public void Disk_IO_under_a_lock_throws_with_a_stack_trace()
    {
        var file = _disk.Open("log", create: true);
        Action[] calls =
        [
            () => _disk.Open("other", create: true), () => _disk.Exists("log"), () => _ = _disk.HasRoomForFiles,
            () => _ = file.Length, () => _ = file.ModifiedMs, () => file.Write(0, [1]), () => file.FlushAsync(),
            file.Dispose,
        ];

        foreach (var call in calls)
        {
            using (_gate.Enter())
                Assert.Contains(nameof(LoopRuleTests), Assert.Throws<InvariantBrokenException>(call).Message);
            call();
        }
    }

    [Fact]
    public Task Posting_under_a_lock_fails_an_idle_EventLoop_whose_handler_does_disk_IO() => Task.Run(async () =>
    {
        var loop = new EventLoop<string>("test", 1, _disk.CreateFolder, () => { });
        var running = loop.RunAsync();

        using (_gate.Enter()) loop.Inbox.Close("folder");

        await Assert.ThrowsAsync<InvariantBrokenException>(() => running);
    });

    [Fact]
    public void FilePool_does_no_disk_IO_under_its_lock()
    {
        var pooled = new FilePool(8).Over(_disk);
        var files = Enumerable.Range(0, 30).Select(n => pooled.Open($"{n}", create: true)).ToList();

        files.ForEach(file => file.Write(0, [1]));

        Assert.All(files, file => Assert.Equal(1, file.Length));
        files.ForEach(file => file.Dispose());
        Assert.True(pooled.HasRoomForFiles);
    }

    [Fact]
    public async Task CheckpointFile_Lower_is_not_undone_by_a_concurrent_WriteAsync()
    {
        var (partition, faulty) = (new PartitionId("orders", 0), new Storage.FaultyDisk(_disk));
        var file = new CheckpointFile(faulty, "offsets", new());
        faulty.BeforeRename = () =>
        {
            faulty.BeforeRename = () => { };
            file.Lower(_ => 3);
        };

        await file.WriteAsync(Task.CompletedTask, [new(partition, 9)]);

        Assert.Equal(3, OffsetCheckpoint.Read(_disk, "offsets")[partition]);
    }

    [Fact]
    public void TraceWriter_does_no_disk_IO_under_its_lock()
    {
        using (var trace = new TraceWriter(_disk.Open("trace", create: true)))
            trace.ObserverFor(TracedCores.Broadcast, "server");

        using var file = _disk.Open("trace", create: false);
        Assert.True(file.Length > TraceFormat.Magic.Length);
    }
}
