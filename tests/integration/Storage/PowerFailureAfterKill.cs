using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Storage;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Replication;
using Reference.Wire.Batches;
using Reference.Zab;
using EnsembleLogFolder = Reference.Ensemble.Storage.LogFolder;

namespace Reference.Integration.Storage;

/// <summary>A killed process leaves changes in the page cache, which its successor sees although a power failure can
/// still undo them. Each test kills a process at each of its writes, and then cuts the power at each write of the
/// restart.</summary>
public sealed class PowerFailureAfterKill
{
    private const int Records = 6, OutcomesOfEachFailure = 16;

    private static readonly PartitionId T = new("t", 0);
    private static readonly LogSettings Settings = new()
    {
        SegmentBytes = 200,
        Compacts = true,
        Compaction = new(MinDirtyRatio: 0, MinLagMs: 0, TombstonesKeptMs: 0),
    };

    [Fact, Trait("Rule", "LOG-RECOVER-7"), Trait("Rule", "LOG-MOVE-2"), Trait("Tier", "Nightly")]
    public Task An_interrupted_move_between_log_dirs_leaves_exactly_one_complete_log() => SweepAsync(async machine =>
        {
            var (folders, log) = await FillAsync(machine);
            var future = folders.All[1].CreateFuture(T, Settings);
            while (future.CopyFrom(log, 500, Records) > 0) { }
            future.Log.CompleteAsCopyOf(log);
            future.Target.Prepare(future, Records);
            return () => folders.All[0].DeleteFiles(future.Target.Adopt(future, folders.All[0], Records));
        },
        restart: machine => OpenLog(machine),
        check: machine => Assert.Equal(Records, OpenLog(machine).EndOffset));

    [Fact, Trait("Rule", "LOG-RECOVER-7"), Trait("Tier", "Nightly")]
    public Task Truncated_records_never_return_under_a_later_leader_epoch() => SweepAsync(async machine =>
        {
            var (folders, _) = await FillAsync(machine);
            return () => Truncate(folders);
        },
        restart: machine => Truncate(Open(machine)).StoreEpoch(4, 1),
        check: machine =>
        {
            var log = OpenLog(machine);
            Assert.InRange(log.EndOffset, 1, log.Epochs.Last == 4 ? 1 : Records);
        });

    [Fact, Trait("Rule", "LOG-RECOVER-7"), Trait("Rule", "LOG-COMPACT-5"), Trait("Tier", "Nightly")]
    public Task An_interrupted_compaction_keeps_a_record_that_is_the_latest_of_its_key() => SweepAsync(async machine =>
        {
            var (_, log) = await FillAsync(machine);
            log.Settings = Settings with { SegmentBytes = 2000 };
            var result = await log.BeginCompaction(log.EndOffset, nowMs: 0)!;
            Assert.Equal(2, Assert.Single(result!.Segments).Sources.Length);
            return () => log.Replace(result, nowMs: 0);
        },
        restart: machine => OpenLog(machine),
        check: machine => Assert.Equal(3, new RecordBatch(LogOnDisk.ReadAll(OpenLog(machine), from: 3)).BaseOffset));

    [Fact, Trait("Rule", "ZAB-DISK-7"), Trait("Tier", "Nightly")]
    public Task A_ZooKeeper_server_can_still_vote_after_an_interrupted_transaction_log_roll() =>
        SweepAsync(async machine =>
            {
                await FoundEnsembleAsync(machine);
                return () => LogFile.Create(machine.A, sequence: 2, Zxid.Of(1, 2));
            },
            restart: machine => Recovery.Run(machine.A, NullLogger.Instance),
            check: machine => Assert.True(Recovery.Run(machine.A, NullLogger.Instance).Durable.HasVote));

    [Fact, Trait("Rule", "ZAB-DISK-9"), Trait("Tier", "Nightly")]
    public Task A_ZooKeeper_server_recovers_its_log_after_an_interrupted_move_to_dataLogDir() =>
        SweepAsync(async machine =>
            {
                await FoundEnsembleAsync(machine);
                LogFile.Create(machine.A, sequence: 2, Zxid.Of(1, 2));
                DropPreallocation(machine.A);
                return () => EnsembleLogFolder.Settle(machine.A, machine.B, NullLogger.Instance);
            },
            restart: machine => EnsembleLogFolder.Settle(machine.A, machine.B, NullLogger.Instance),
            check: machine =>
            {
                EnsembleLogFolder.Settle(machine.A, machine.B, NullLogger.Instance);
                var recovered = Recovery.Run(new SplitDisk(machine.A, machine.B), NullLogger.Instance);
                Assert.Equal(Zxid.Of(1, 1), recovered.Durable.History.Last);
            });

    /// <param name="prepare">Fills the disks, and returns the work during which the process is killed.</param>
    private static async Task SweepAsync(
        Func<Machine, Task<Action>> prepare, Action<Machine> restart, Action<Machine> check)
    {
        var random = new Random(1);
        for (var (kill, hasWorked) = (0, false); !hasWorked; kill++)
        {
            for (var (run, hasRestarted) = (0, false); !hasRestarted || run % OutcomesOfEachFailure > 0; run++)
            {
                var machine = new Machine();
                hasWorked = machine.Completes(await prepare(machine), kill);
                hasRestarted = machine.Completes(() => restart(machine), run / OutcomesOfEachFailure);
                machine.LosePower(random);
                check(machine);
            }
        }
    }

    private static LogFolders Open(Machine machine) => LogFolders.Open([new(machine.A), new(machine.B)],
        machine.Clock, _ => Settings, machine.BootId, NullLogger.Instance, []);

    private static PartitionLog OpenLog(Machine machine)
    {
        var folders = Open(machine);
        Assert.Empty(folders.Lost.Partitions);
        return Assert.Single(folders.Logs).Value;
    }

    private static PartitionLog Truncate(LogFolders folders)
    {
        var log = Assert.Single(folders.Logs).Value;
        folders.PrepareTruncation(T, 1);
        log.TruncateTo(1);
        return log;
    }

    /// <summary>Writes three flushed segments. Only the first key is written twice.</summary>
    private static async Task<(LogFolders, PartitionLog)> FillAsync(Machine machine)
    {
        var folders = Open(machine);
        folders.MarkTailKept();
        var log = folders.Create(T, Settings, isNew: true);
        log.StoreEpoch(3, 0);
        for (var offset = 0; offset < Records; offset++)
            log.Append(LogCompactionTests.Keyed(offset, Compression.None, ($"key {Math.Max(offset, 1)}", "value")));
        log.Flush();
        log.UpdateLedger();
        await folders.All[0].CheckpointLogsAsync();
        return (folders, log);
    }

    private static async Task FoundEnsembleAsync(Machine machine)
    {
        foreach (var disk in (IDisk[])[machine.A, machine.B])
        {
            disk.CreateFolder(StorageNames.Folder);
            disk.FlushFolder("");
        }
        machine.A.Open(StorageNames.Initialize, create: true).Dispose();
        using var log = Recovery.Run(machine.A, NullLogger.Instance).Log;
        EpochFile.Write(machine.A, StorageNames.AcceptedEpoch, 1);
        log.Add(LogRecordKind.Append, Zxid.Of(1, 1), [1]);
        await log.SyncAsync();
    }

    /// <summary>Only saves time.</summary>
    private static void DropPreallocation(IDisk disk)
    {
        foreach (var (name, _, _) in Recovery.LogFiles(disk))
        {
            using var file = disk.Open(name, create: false);
            file.SetLength(200);
            file.Flush();
        }
    }

    private sealed class Machine
    {
        private int _writesLeft = int.MaxValue;

        public Machine() =>
            (A, B) = (new Disk(this) { KeepsAnySubset = true }, new Disk(this) { KeepsAnySubset = true });

        public IClock Clock { get; } = new SystemClock();

        public MemoryDisk A { get; }

        public MemoryDisk B { get; }

        public string BootId { get; private set; } = "first";

        /// <summary>Kills a process after some writes. Returns whether it has finished its work by then.</summary>
        public bool Completes(Action work, int writes)
        {
            _writesLeft = writes;
            try
            {
                work();
                return true;
            }
            catch (OperationCanceledException)
            {
                return false;
            }
            finally
            {
                _writesLeft = int.MaxValue;
            }
        }

        public void LosePower(Random random)
        {
            A.LosePower(random);
            B.LosePower(random);
            BootId = "second";
        }

        private sealed class Disk(Machine machine) : MemoryDisk(machine.Clock)
        {
            protected override void BeforeUse(bool changes)
            {
                if (changes && machine._writesLeft-- <= 0) throw new OperationCanceledException("killed");
            }
        }
    }
}
