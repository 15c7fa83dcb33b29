using Microsoft.Extensions.Logging.Abstractions;
using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Integration.Storage;

/// <summary>Tests a directory that uses its journal from the first log on.</summary>
public sealed class LogJournalTests
{
    private static readonly PartitionId T0 = new("t", 0), T1 = new("t", 1);
    private static readonly TopicUuid Id = new(1, 2), OtherId = new(3, 4);

    private readonly FailingDisk _disk = new();

    private static LogFolder Open(IDisk disk, params PartitionId[] assigned)
    {
        var folder = LogFolder.Open(disk, SystemClock.Instance, _ => new(), null, NullLogger.Instance, assigned);
        folder.Limits = new() { LogsWithoutJournal = 0 };
        return folder;
    }

    private static PartitionLog Lead(LogFolder folder, PartitionId partition, int epoch)
    {
        if (!folder.Logs.TryGetValue(partition, out var log)) (log = folder.Create(partition, new())).AssignTopicId(Id);
        folder.EnterEpoch(partition, epoch, log.EndOffset);
        return log;
    }

    private static void Append(PartitionLog log)
    {
        log.Append(Batches.Of(log.EndOffset, log.Epochs.Last, 1000, "a value"));
        log.Flush();
        log.UpdateLedger();
    }

    [Fact, Trait("Rule", "LOG-JOURNAL-1")]
    public void A_thousand_new_logs_and_their_epochs_cost_one_flush_and_survive_a_power_failure()
    {
        var flushes = 0;
        var folder = Open(new FaultyDisk(_disk) { AfterFileFlush = _ => flushes++ });
        foreach (var epoch in (int[])[0, 7])
        {
            flushes = 0;
            for (var p = 0; p < 1000; p++) Lead(folder, new("t", p), epoch);
            folder.FlushJournal();
            Assert.Equal(1, flushes);
        }

        _disk.LosePower(new(1));
        folder = Open(_disk);

        Assert.DoesNotContain("t-0", _disk.List(""));
        Assert.True(folder.Lost.IsNone);
        Assert.Equal(1000, folder.Logs.Values.Count(log => log.TopicId == Id && log.Epochs.Entries is [(7, 0)]));
    }

    [Fact, Trait("Rule", "LOG-JOURNAL-2")]
    public void A_log_with_records_needs_no_journal()
    {
        var folder = Open(_disk);
        Append(Lead(folder, T0, 1));
        Append(Lead(folder, T0, 4));

        _disk.Delete(LogJournal.Name);
        var log = Open(_disk).Logs[T0];

        Assert.Equal((Id, 2), (log.TopicId, log.EndOffset));
        Assert.Equal("0\n2\n1 0\n4 1\n", TextFile.Read(_disk, "t-0/leader-epoch-checkpoint"));
    }

    [Theory, InlineData(false, 4), InlineData(true, 1), Trait("Rule", "REPL-EPOCH-4")]
    public void The_current_epoch_outlasts_a_truncation_but_not_a_restore(bool isRestored, int epoch)
    {
        var folder = Open(_disk);
        Append(Lead(folder, T0, 1));
        Lead(folder, T0, 4).TruncateTo(1);
        Lead(folder, T1, 4).TruncateTo(0);
        folder.FlushJournal();

        if (isRestored) TextFile.Replace(_disk, RestoredFolder.Mark, "");
        _disk.LosePower(new(1));

        Assert.Equal(epoch, Open(_disk).Logs[T0].Epochs.Current);
        Assert.DoesNotContain("t-1", _disk.List(""));
    }

    [Fact, Trait("Rule", "LOG-JOURNAL-2"), Trait("Rule", "LOG-JOURNAL-3")]
    public void A_power_failure_at_any_moment_loses_no_epoch_and_no_record_that_was_on_disk()
    {
        var isThrough = false;
        for (var changes = 0; !isThrough; changes++)
        {
            for (var seed = 0; seed < 20; seed++)
            {
                var disk = new FailingDisk();
                var folder = Open(disk);
                var (epoch, records) = (-1, 0L);
                disk.ChangesLeft = changes;
                try
                {
                    for (var next = 0; next < 4; next++)
                    {
                        var led = Lead(folder, T0, next);
                        folder.FlushJournal();
                        epoch = next;
                        if (next % 2 == 1) Append(led);
                        records = led.EndOffset;
                    }
                    isThrough = true;
                }
                catch (PowerFailure)
                {
                    // The disk is examined as it is now.
                }
                disk.ChangesLeft = int.MaxValue;
                disk.LosePower(new(seed));
                if (epoch < 0) continue;
                folder = Open(disk, T0);

                Assert.True(folder.Lost.IsNone, $"lost after {changes} changes with seed {seed}");
                Assert.Equal(Id, folder.Logs[T0].TopicId);
                Assert.InRange(folder.Logs[T0].Epochs.Last, epoch, epoch + 1);
                Assert.InRange(folder.Logs[T0].EndOffset, records, records + 1);
            }
        }
    }

    [Theory, Trait("Rule", "LOG-JOURNAL-3")]
    [InlineData(LogJournal.Name), InlineData(LogLedger.Name)]
    public void A_lost_partition_folder_is_detected_even_if_the_journal_or_the_ledger_is_wrong(string witness)
    {
        var folder = Open(_disk);
        var log = Lead(folder, T0, 0);
        Lead(folder, T1, 0);
        folder.FlushJournal();
        var outdated = TextFile.Read(_disk, LogJournal.Name);
        Append(log);

        _disk.DeleteFolder("t-0");
        TextFile.Replace(_disk, witness, witness == LogJournal.Name ? outdated : "damaged");
        folder = Open(_disk, T0, T1);

        Assert.Equal([T0], folder.Lost.Partitions.ToArray());
        Assert.True(folder.Create(T0, new(), isNew: false).IsIncomplete);
        Assert.Equal(0, folder.Logs[T1].Epochs.Last);
    }

    [Fact, Trait("Rule", "LOG-JOURNAL-3")]
    public void A_journaled_leader_epoch_of_a_deleted_topic_does_not_apply_to_the_recreated_one()
    {
        var folder = Open(_disk);
        Append(Lead(folder, T0, 0));
        Lead(folder, T0, 9);
        folder.FlushJournal();
        var outdated = TextFile.Read(_disk, LogJournal.Name);
        folder.Delete(T0);
        folder.Limits = new() { LogsWithoutJournal = 1 };
        folder.Create(T0, new()).AssignTopicId(OtherId);

        TextFile.Replace(_disk, LogJournal.Name, outdated);

        Assert.Equal(-1, Open(_disk).Logs[T0].Epochs.Last);
    }

    [Fact, Trait("Rule", "LOG-JOURNAL-3")]
    public void The_journal_ends_at_a_damaged_line_and_goes_on_from_there()
    {
        var folder = Open(_disk);
        foreach (var epoch in (int[])[1, 2, 3])
        {
            Lead(folder, T0, epoch);
            folder.FlushJournal();
        }
        var text = TextFile.Read(_disk, LogJournal.Name);
        TextFile.Replace(_disk, LogJournal.Name, text.Replace(" 2 0\n", " 8 0\n", StringComparison.Ordinal));

        folder = Open(_disk);
        Assert.Equal(1, folder.Logs[T0].Epochs.Last);
        Lead(folder, T0, 4);
        folder.FlushJournal();

        Assert.Equal(4, Open(_disk).Logs[T0].Epochs.Last);
    }

    [Fact, Trait("Rule", "LOG-JOURNAL-1")]
    public void The_journal_forgets_deleted_logs_and_does_not_grow_with_the_elections()
    {
        var folder = Open(_disk);
        Lead(folder, T1, 0);
        for (var epoch = 0; epoch < 5000; epoch++)
        {
            Lead(folder, T0, epoch);
            folder.FlushJournal();
        }
        folder.Delete(T1);
        folder.FlushJournal();

        Assert.InRange(_disk.Find(LogJournal.Name).Length, 0, 60_000);
        Assert.Equal([T0], Open(_disk).Logs.Keys);
    }

    [Fact, Trait("Rule", "LOG-DIR-6")]
    public void A_journal_of_a_later_release_is_refused()
    {
        TextFile.Replace(_disk, LogJournal.Name, "version=2\n");

        Assert.Contains("format version 2", Assert.Throws<UserError>(() => Open(_disk)).Message);
    }

    private sealed class PowerFailure : Exception;

    private sealed class FailingDisk : MemoryDisk
    {
        public FailingDisk() : base(SystemClock.Instance) => FlushesFoldersApart = true;

        public int ChangesLeft { get; set; } = int.MaxValue;

        protected override bool MayChange() => ChangesLeft-- > 0 ? true : throw new PowerFailure();
    }
}
