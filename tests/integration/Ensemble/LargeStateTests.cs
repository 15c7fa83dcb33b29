using Reference.Coordination;
using Reference.Ensemble;
using Reference.Ensemble.Broadcasting;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Integration.Hosting;
using Reference.Integration.ZooKeeper.Server;
using Reference.Wire.Jute;
using Reference.Wire.Peers;

namespace Reference.Integration.Ensemble;

/// <summary>Tests what a server does with much data, by counting bytes and not time.</summary>
public sealed class LargeStateTests : IDisposable
{
    private const int Megabyte = 1 << 20;

    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void Snapshots_cost_each_of_a_million_creations_no_more_than_a_few_times_its_own_size()
    {
        const int ZnodeBytes = 170;
        var schedule = new SnapshotSchedule(ConfiguredServer.SettingsOf(_folder.Path), 0);
        long written = 0;

        for (long znodes = 1; znodes <= 2_000_000; znodes++)
        {
            schedule.Add(ZnodeBytes);
            if (!schedule.IsDue) continue;
            schedule.Begun();
            schedule.Written(znodes * ZnodeBytes);
            written += znodes * ZnodeBytes;
            Assert.InRange(written, 0, 5 * znodes * ZnodeBytes);
        }

        Assert.NotEqual(0, written);
    }

    [Theory, Trait("Setting", "snapCount")]
    [InlineData("", 10, 1, 100_000), InlineData("", 640, 1, 1_000_000), InlineData("snapCount=100000", 640, 1, 100_000)]
    [InlineData("", 10, Megabyte, 32), InlineData("", 128, Megabyte, 64), InlineData("", 1000, Megabyte, 128)]
    public void The_next_snapshot_of_a_large_state_comes_later(string line, int megabytes, int bytesEach, int expected)
    {
        var schedule = new SnapshotSchedule(ConfiguredServer.SettingsOf(_folder.Path, line), megabytes * Megabyte);
        var count = 0;

        for (; !schedule.IsDue; count++) schedule.Add(bytesEach);

        Assert.Equal(expected, count);
    }

    [Fact]
    public void A_snapshot_that_falls_due_before_a_server_serves_waits_for_the_next_write()
    {
        var schedule = new SnapshotSchedule(ConfiguredServer.SettingsOf(_folder.Path, "snapCount=10"), 0);

        for (var i = 0; i < 20; i++) schedule.Add(1, isServing: false);
        Assert.False(schedule.IsDue);

        schedule.Add(1, isServing: true);
        Assert.True(schedule.IsDue);
    }

    [Theory, InlineData(100_000, true), InlineData(Megabyte, false)]
    public async Task A_snapshot_from_the_leader_is_installed_even_if_it_fits_into_no_array(int maxWhole, bool isSplit)
    {
        var state = StateWith(znodes: 300, _ => 1000);
        var content = SplitSnapshot.Of([.. SnapshotCodec.Parts(state).Select(part => part.ToArray())], maxWhole);

        await using (var before = new ServerOnDisk(_folder))
            await before.WriteAsync(new Zab.AcceptEpoch(1), new Zab.InstallSnapshot(new(state.LastZxid), new(content)));
        await using var after = new ServerOnDisk(_folder);

        Assert.Equal(isSplit, SplitSnapshot.Is(content));
        Assert.Equal(state.Hash, SnapshotCodec.ReadParts(SplitSnapshot.PartsOf(content)).Hash);
        Assert.Equal(state.Hash, SnapshotCodec.Read(after.Recovered.Snapshot!.Value).Hash);
        Assert.Equal(after.Recovered.Snapshot.Value.Length, SplitSnapshot.LengthOf(content));
    }

    [Theory, InlineData(1_000), InlineData(20_011), InlineData(Megabyte)]
    public void A_snapshot_is_read_from_parts_that_end_anywhere(int partBytes)
    {
        var state = StateWith(znodes: 12_000, i => i % 4000 == 0 ? 50_000 : i % 50);
        var bytes = SnapshotCodec.Parts(state).SelectMany(part => part.ToArray()).ToArray();

        Assert.Equal(state.Hash, SnapshotCodec.ReadParts(Reusing(bytes)).Hash);
        Assert.Throws<EndOfStreamException>(() => SnapshotCodec.ReadParts(Reusing(bytes[..^1])));

        IEnumerable<ReadOnlyMemory<byte>> Reusing(byte[] all)
        {
            var buffer = new byte[partBytes];
            foreach (var part in all.Chunk(partBytes))
            {
                part.CopyTo(buffer, 0);
                yield return buffer.AsMemory(0, part.Length);
            }
        }
    }

    [Fact]
    public async Task A_server_starts_from_a_snapshot_without_holding_the_file_in_memory()
    {
        var state = StateWith(znodes: 200, _ => 100_000);
        await using (var before = new ServerOnDisk(_folder))
            await before.SnapshotAsync(new(1), [.. SnapshotCodec.Parts(state).SelectMany(part => part.ToArray())]);
        using var disk = new FileDisk(_folder.Path);

        var start = GC.GetAllocatedBytesForCurrentThread();
        var length = SnapshotFile.Check(disk, new(1));
        var read = SnapshotCodec.ReadParts(SnapshotFile.ReadParts(disk, new(1)));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - start, 0, length * 3 / 2);
        Assert.Equal(state.Hash, read.Hash);
    }

    [Fact, Trait("Rule", "LIMIT-RESPONSE-5")]
    public async Task A_reply_beyond_the_limit_is_refused_and_the_session_goes_on()
    {
        await using var server = new ConfiguredServer(_folder.Path, "queuedMaxBytes=16777216");
        await using var client = await server.ConnectAsync();
        await client.CreateAsync("/large", Blob.Wrap(new byte[1_000_000]));
        using var reader = await RawClient.OpenSessionAsync($"{server.Address}");

        await reader.SendAsync(1, (int)Opcode.MultiRead, Reads(5000));
        await reader.SendAsync(2, (int)Opcode.MultiRead, Reads(3));

        var (refused, served) = (await reader.ReceiveHeaderAsync(), await reader.ReceiveAsync());
        Assert.Equal((1, (int)ErrorCode.MarshallingError), (refused.Xid, refused.Error));
        Assert.InRange(served!.Length, 3_000_000, 3_001_000);
        Assert.Contains(server.Warnings, line => line.Contains("16777216 bytes that queuedMaxBytes allows"));

        static MultiRecord Reads(int count)
        {
            var read = new MultiOperationRecord { Read = new() { Path = "/large" } };
            read.Header.Type = (int)Opcode.GetData;
            return new() { Operations = [.. Enumerable.Repeat(read, count)] };
        }
    }

    [Fact]
    public async Task A_connection_closes_even_if_a_flood_of_requests_follows_closeSession()
    {
        await using var server = new ConfiguredServer(_folder.Path);
        await server.ServingAsync();
        using var client = await RawClient.OpenSessionAsync($"{server.Address}");
        var ping = RawClient.Request(SpecialXid.Ping, (int)Opcode.Ping, new EmptyRecord());

        await client.SendBytesAsync(
        [
            .. RawClient.Request(1, (int)Opcode.CloseSession, new EmptyRecord()),
            .. Enumerable.Repeat(ping, 1200).SelectMany(bytes => bytes),
        ]);

        await ConfiguredServer.UntilAsync(() => ((EnsembleLoop)server.Server.Monitored).Metrics()
            .Single(metric => metric.Name == "num_alive_connections").Samples.Single().Value == 0);
        Assert.Empty(server.Server.Status.Service.Sessions);
    }

    public void Dispose() => _folder.Dispose();

    private static ServiceState StateWith(int znodes, Func<int, int> sizeOf)
    {
        var state = ServiceState.Initial;
        for (var i = 0; i < znodes; i++)
        {
            var data = i % 11 == 0 ? Blob.None : Blob.Wrap([.. Enumerable.Repeat((byte)i, sizeOf(i))]);
            var create = new Create($"/n{i}", data, i % 7 == 0 ? AclList.ReadOnly : AclList.Open, 0, false);
            state = state.Apply(i + 1, new(default, create)).State;
        }
        return state;
    }
}
