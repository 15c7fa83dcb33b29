using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Integration.Hosting;

namespace Reference.Integration.Storage;

/// <summary>A flipped bit that leaves the file's time unchanged shows whether a read has verified its batches.
/// </summary>
[Trait("Rule", "LOG-READ-7")]
public sealed class SharedReads : IDisposable
{
    private readonly ManualClock _clock = new();
    private readonly PartitionLog _log;
    private readonly StoredFile _file;

    public SharedReads()
    {
        var disk = new MemoryDisk(_clock);
        _log = PartitionLog.Open(disk, _clock, "t-0", new(), stoppedCleanly: true, 0, 0, new LogOnDisk.LineLogger());
        _log.Append([.. Batch(0), .. Batch(1)]);
        _file = disk.Find("t-0/00000000000000000000.log");
    }

    [Fact]
    public void Consumers_share_a_verification_for_one_second()
    {
        var first = Read();
        Assert.Equal(first, Read());

        _file.FlipBit(1000, 0);
        Assert.Equal(first.Length, Read().Length);

        _clock.Advance(1001);
        Assert.Throws<CorruptFileException>(() => Read());
    }

    [Fact]
    public void A_file_that_somebody_has_written_to_is_verified_again()
    {
        Read();

        _file.FlipBit(1000, 0);
        _file.ModifiedMs++;

        Assert.Throws<CorruptFileException>(() => Read());
    }

    [Fact]
    public void A_consumer_gets_neither_hidden_nor_truncated_batches_from_anothers_read()
    {
        Read();
        Assert.Equal(Batch(0), Read(below: 1));

        _log.TruncateTo(1);
        _log.Append(Batch(1, 30_000));
        Assert.Equal([.. Batch(0), .. Batch(1, 30_000)], Read());
    }

    [Fact, Trait("Rule", "LOG-READ-2"), Trait("Rule", "LOG-READ-5")]
    public void A_scan_for_sendfile_returns_the_same_batches_and_finds_the_same_damage_as_a_read()
    {
        _log.Epochs.Replace([(0, 0)]);
        _log.Append([.. Batch(2, 300_000), .. Batch(3)]);
        AssertAlike();
        foreach (var at in Enumerable.Range(2 * Batch(0).Length, 70).Append(330_000))
        {
            _file.FlipBit(at, 0);
            AssertAlike();
            _file.FlipBit(at, 0);
        }
        _file.SetLength(100_000);
        Assert.Null(Outcome(1 << 20, minLentBytes: 1));

        void AssertAlike() => Assert.All([30_000, 350_000, 1 << 20],
            maxBytes => Assert.Equal(Outcome(maxBytes, minLentBytes: int.MaxValue), Outcome(maxBytes, 1)));

        // A read may end before the damage, and leave it to the next one.
        List<(int, long, long)>? Outcome(int maxBytes, int minLentBytes)
        {
            _clock.Advance(1001);
            List<(int, long, long)> reads = [];
            try
            {
                for (var next = 0L; _log.ReadShared(next, maxBytes, true, 3, minLentBytes) is { Length: > 0 } read;)
                {
                    reads.Add((read.Length, next = read.NextOffset, read.Records));
                    read.Release();
                }
                return reads;
            }
            catch (CorruptFileException)
            {
                return null;
            }
        }
    }

    public void Dispose() => _log.Dispose();

    private static byte[] Batch(long offset, int bytes = 20_000) => Batches.Of(offset, 0, 1000, new string('x', bytes));

    private byte[] Read(long below = 2) =>
        _log.ReadShared(0, 1 << 20, minOneBatch: true, below, minLentBytes: int.MaxValue).Memory.ToArray();
}
