using Reference.Chaos;
using Reference.Replication.Groups;

namespace Reference.Systematic.Chaos;

/// <summary>Tests the code that checks the results of the command <c>chaos</c>. This code must notice every lost or
/// altered record and znode.</summary>
public class CheckerTests
{
    private const int Idempotent = 0, Plain = 1, Compacted = 2;

    private readonly Checker _checker = new(
    [
        new(Idempotent, "keyed", Keys: 8, IsIdempotent: true),
        new(Plain, "plain", Keys: 0, IsIdempotent: false),
        new(Compacted, "latest", Keys: 2, IsIdempotent: false, IsCompacted: true),
    ]);

    [Fact]
    public void A_partition_may_change_its_owner_only_with_the_generation()
    {
        _checker.Owners.Assign("a", 1, [new("plain", 0)]);
        _checker.Owners.Assign("b", 2, [new("plain", 0)]);
        Assert.True(_checker.IsClean);
        _checker.Owners.Assign("a", 2, [new("plain", 0)]);
        Assert.False(_checker.IsClean);
    }

    [Fact]
    public void A_generation_may_come_again_only_until_the_group_has_offsets()
    {
        _checker.Owners.AssignIfLasting("a", 1, [new("plain", 0)]);
        _checker.Owners.AssignIfLasting("b", 1, [new("plain", 0)]);
        _checker.Owners.BeginCommit("b", 1)(new("plain", 0));
        Assert.True(_checker.IsClean);

        _checker.Owners.AssignIfLasting("b", 2, [new("plain", 0)]);
        _checker.Owners.AssignIfLasting("a", 2, [new("plain", 0)]);
        Assert.False(_checker.IsClean);
    }

    [Fact]
    public void A_former_owner_may_commit_only_until_its_successor_has_the_partition()
    {
        _checker.Owners.BeginCommit("a", 1)(new("plain", 0));
        var underWay = _checker.Owners.BeginCommit("a", 1);
        _checker.Owners.Assign("b", 2, [new("plain", 0)]);
        underWay(new("plain", 0));
        _checker.Owners.BeginCommit("a", 1)(new("plain", 1));
        Assert.True(_checker.IsClean);

        _checker.Owners.BeginCommit("a", 1)(new("plain", 0));
        Assert.Equal(1, _checker.Count(ProblemKind.NotFenced));
    }

    [Fact]
    public void A_log_with_all_acknowledged_records_is_accepted()
    {
        Acknowledge(Idempotent, 0, 1, 2);
        ReadBack(Idempotent, 0, 1, 2);
        Assert.True(_checker.IsClean, string.Join('\n', _checker.Findings));
        Assert.StartsWith("acknowledged 3, read back 3, lost 0, ", _checker.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_record_is_reported()
    {
        Acknowledge(Plain, 0, 1, 2);
        ReadBack(Plain, 0, 1);
        Expect(ProblemKind.Lost,
            "the leaders: plain-0 at offset 2: record 2 of producer 1 was acknowledged, and is lost");
        Assert.StartsWith("acknowledged 3, read back 2, lost 1, ", _checker.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void A_record_that_is_lost_in_several_places_counts_once()
    {
        Acknowledge(Plain, 0, 1);
        ReadBack(Plain, 0);
        ReadBack(Plain, 0);
        Assert.Equal(1, _checker.Count(ProblemKind.Lost));
    }

    [Fact]
    public void A_record_at_a_wrong_offset_is_reported()
    {
        Acknowledge(Plain, 0, 1);
        var reading = _checker.Records.BeginReading("the leaders");
        Read(reading, Plain, 0, 0);
        Read(reading, Plain, 1, 5);
        _checker.EndReading(reading);
        Expect(ProblemKind.Misplaced,
            "the leaders: plain-0 at offset 1: record 1 of producer 1 was acknowledged there, but is elsewhere");
    }

    [Fact]
    public void Two_records_in_the_wrong_order_are_reported()
    {
        Acknowledge(Idempotent, 0, 1, 2);
        ReadBack(Idempotent, 0, 2, 1);
        Expect(ProblemKind.OutOfOrder,
            "the leaders: keyed-0 at offset 2: record 1 of producer 0 comes after its record 2");
        Assert.Equal(2, _checker.Count(ProblemKind.Misplaced));
    }

    [Fact]
    public void A_duplicate_of_an_idempotent_producer_is_reported()
    {
        Acknowledge(Idempotent, 0, 1);
        ReadBack(Idempotent, 0, 1, 1);
        Expect(ProblemKind.Duplicated,
            "the leaders: keyed-0 at offset 2: record 1 of idempotent producer 0 is there for the second time");
    }

    [Fact]
    public void A_producer_that_is_not_idempotent_may_store_a_record_twice()
    {
        _checker.Records.Acknowledge(Plain, 0, partition: 0, offset: 2);
        _checker.Records.Acknowledge(Plain, 1, partition: 0, offset: 3);
        ReadBack(Plain, 0, 1, 0, 1);
        Assert.True(_checker.IsClean, string.Join('\n', _checker.Findings));
    }

    [Fact]
    public void An_altered_record_is_reported()
    {
        Acknowledge(Plain, 0);
        var reading = _checker.Records.BeginReading("the leaders");
        var value = NumberedRecord.Value(Plain, 0);
        value[^1] ^= 1;
        reading.Read("plain", 0, 0, [], value);
        _checker.EndReading(reading);
        Expect(ProblemKind.Altered, "the leaders: plain-0 at offset 0: no producer wrote this record");
        Assert.Equal(1, _checker.Count(ProblemKind.Lost));
    }

    [Fact]
    public void Compaction_may_remove_a_record_only_if_a_later_one_has_its_key()
    {
        var profile = new ProducerProfile(Compacted, "latest", Keys: 2, IsIdempotent: false, IsCompacted: true);
        var last = Enumerable.Range(0, 20).GroupBy(n => NumberedRecord.KeyIndex(profile, n))
            .Select(key => key.Max()).Order().ToList();
        Assert.Equal(2, last.Count);
        Acknowledge(Compacted, [.. Enumerable.Range(0, 20)]);

        var reading = _checker.Records.BeginReading("the leaders");
        foreach (var n in last) Read(reading, Compacted, n, n);
        _checker.EndReading(reading);
        Assert.True(_checker.IsClean, string.Join('\n', _checker.Findings));
        Assert.Equal(20, reading.Found);

        var without = _checker.Records.BeginReading("broker-2");
        Read(without, Compacted, last[1], last[1]);
        _checker.EndReading(without);
        var lost = Enumerable.Range(0, 20)
            .Count(n => NumberedRecord.KeyIndex(profile, n) == NumberedRecord.KeyIndex(profile, last[0]));
        Assert.Equal(lost, _checker.Count(ProblemKind.Lost));
    }

    [Fact]
    public void A_record_that_a_consumer_has_read_must_stay_even_without_an_acknowledgement()
    {
        _checker.Records.Consume("plain", 0, 0, NumberedRecord.Value(Plain, 0));
        _checker.Records.Consume("plain", 0, 1, NumberedRecord.Value(Plain, 1));
        ReadBack(Plain, 7);
        Expect(ProblemKind.Altered,
            "the leaders: plain-0 at offset 0: a consumer read record 0 of producer 1; "
            + "now record 7 of producer 1 is there");
        Expect(ProblemKind.Lost, "the leaders: plain-0: a consumer read up to offset 1, but the log ends at 0");
    }

    [Fact]
    public void An_acknowledged_record_that_the_consumer_group_skipped_is_reported()
    {
        Acknowledge(Plain, 0, 1, 2);
        Acknowledge(Compacted, 0);
        _checker.Records.Consume("plain", 0, 0, NumberedRecord.Value(Plain, 0));
        _checker.Records.Consume("plain", 0, 2, NumberedRecord.Value(Plain, 2));
        _checker.Records.EndConsuming();
        Expect(ProblemKind.Skipped,
            "consumers were never given 1 acknowledged records; the first is plain-0 at offset 1");
        _checker.Records.Consume("plain", 0, 1, NumberedRecord.Value(Plain, 1));
        Assert.Equal(0, _checker.Records.Unconsumed().Count);
    }

    [Fact]
    public void A_znode_with_an_older_version_is_reported()
    {
        _checker.Znodes.Write(session: 1, "/a", version: 100, "hundred");
        Assert.True(_checker.Znodes.ReadBack("ensemble-1", "/a", (100, "hundred")));
        Assert.True(_checker.Znodes.ReadBack("ensemble-1", "/a", (101, "a write without an answer")));
        Assert.False(_checker.Znodes.ReadBack("ensemble-2", "/a", (1, "one")));
        Expect(ProblemKind.WentBack, "ensemble-2: /a has version 1; version 100 was acknowledged");
    }

    [Fact]
    public void A_missing_or_altered_znode_is_reported()
    {
        _checker.Znodes.Write(session: 1, "/a", version: 3, "three");
        Assert.False(_checker.Znodes.ReadBack("ensemble-2", "/a", null));
        Assert.False(_checker.Znodes.ReadBack("ensemble-3", "/a", (3, "drei")));
        Expect(ProblemKind.Lost, "ensemble-2: /a is gone; version 3 was acknowledged");
        Expect(ProblemKind.Altered, "ensemble-3: /a contains \"drei\"; \"three\" was acknowledged as version 3");
    }

    [Fact]
    public void A_write_that_is_acknowledged_with_an_older_version_is_reported()
    {
        _checker.Znodes.Write(session: 1, "/a", version: 101, "before");
        _checker.Znodes.Write(session: 2, "/a", version: 1, "after");
        Expect(ProblemKind.WentBack, "/a: a write was acknowledged as version 1, after version 101");
    }

    [Fact]
    public void A_session_that_reads_older_data_than_before_is_reported()
    {
        _checker.Znodes.Read(session: 1, "/a", version: 5);
        _checker.Znodes.Read(session: 2, "/a", version: 4);
        Assert.True(_checker.IsClean);
        _checker.Znodes.Read(session: 1, "/a", version: 4);
        Expect(ProblemKind.WentBack, "/a: session 0x1 read version 4, after version 5");
    }

    [Fact]
    public void A_created_znode_that_is_missing_and_a_deleted_znode_that_exists_are_reported()
    {
        foreach (var name in new[] { "/all/1", "/all/2", "/all/3", "/other/1" }) _checker.Znodes.Create(name);
        _checker.Znodes.Delete("/all/3");
        _checker.Znodes.ReadBackChildren("ensemble-1", "/all", ["1", "2", "unanswered"]);
        Assert.True(_checker.IsClean);
        _checker.Znodes.ReadBackChildren("ensemble-2", "/all", ["2", "3"]);
        Expect(ProblemKind.Lost, "ensemble-2: /all/1 is gone; its creation was acknowledged");
        Expect(ProblemKind.WentBack, "ensemble-2: /all/3 is there; its deletion was acknowledged");
    }

    [Fact]
    public void A_committed_offset_that_decreases_is_reported()
    {
        _checker.Offsets.Acknowledge(new("plain", 0), 70);
        _checker.Offsets.Acknowledge(new("plain", 1), 5);
        _checker.Offsets.Read(ImmutableSortedDictionary<TopicPartition, long>.Empty.Add(new("plain", 0), 69));
        Expect(ProblemKind.WentBack, "the committed offset of plain-0 was acknowledged as 70, and is 69 now");
        Expect(ProblemKind.WentBack, "the committed offset of plain-1 was acknowledged as 5, and is gone");
    }

    [Fact]
    public void A_process_that_ended_by_itself_is_reported_with_its_last_lines()
    {
        _checker.EndedByItself("broker-1", 134, ["out of memory"]);
        Expect(ProblemKind.EndedByItself,
            "broker-1 ended by itself with exit code 134; its last lines:\n      out of memory");
        Assert.EndsWith("ended by themselves 1", _checker.Summary, StringComparison.Ordinal);
    }

    /// <summary>Tells the checker that the cluster has acknowledged the records with the given numbers. The records get
    /// consecutive offsets, starting at 0.</summary>
    private void Acknowledge(int producer, params int[] numbers)
    {
        for (var offset = 0; offset < numbers.Length; offset++)
            _checker.Records.Acknowledge(producer, numbers[offset], partition: 0, offset);
    }

    /// <summary>Pretends that a consumer has read some records from a partition, and passes them to the code under
    /// test. The producer numbers its records. For example, if <c>numbers</c> is 0, 2, 1, the consumer reads record 0,
    /// then record 2, then record 1.</summary>
    private void ReadBack(int producer, params int[] numbers)
    {
        var reading = _checker.Records.BeginReading("the leaders");
        for (var offset = 0; offset < numbers.Length; offset++) Read(reading, producer, numbers[offset], offset);
        _checker.EndReading(reading);
    }

    private void Read(RecordReading reading, int producer, int number, long offset)
    {
        var profile = _checker.Records.Producers[producer];
        reading.Read(profile.Topic, 0, offset, NumberedRecord.Key(profile, number),
            NumberedRecord.Value(producer, number));
    }

    private void Expect(ProblemKind kind, string what)
    {
        Assert.True(_checker.Count(kind) > 0);
        Assert.Contains(what, _checker.Findings);
    }
}
