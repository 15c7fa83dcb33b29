using Reference.Replication.Groups;

namespace Reference.Systematic.Replication.Groups;

/// <summary>Tests offsets in transactions, for the group "g" without members.</summary>
public sealed class OffsetsInTransactions
{
    private static readonly TopicPartition P = new("t", 0);
    private static readonly OffsetsRequested StableFetch = new(0, "g", [P], 0) { RequiresStable = true };

    private readonly Coordinator _core = new(new(OffsetsRetentionMs: 1));
    private CoordinatorState _state = CoordinatorState.Start;

    public OffsetsInTransactions() => Take(new Elected(0), new LogRead(0, 0));

    [Theory, InlineData(true, 5), InlineData(false, 1), Trait("Rule", "TXN-OFFSETS-2"), Trait("Rule", "TXN-OFFSETS-4")]
    public void A_transactional_offset_is_unstable_from_TxnOffsetCommit_until_the_marker(bool commit, long offset)
    {
        Store(Plain(1));
        Take(InTransaction(producer: 7, 5));
        var write = _state.LastAppend;
        Assert.Equal((1, true), Fetch());
        Take(new Appended(write, 0), new ExpiryDue(100));
        Store(Marker(producer: 8, commit));
        Assert.Equal((1, true), Fetch());

        Store(Marker(producer: 7, commit));
        Assert.Equal((offset, false), Fetch());
    }

    [Theory, InlineData(7, 8), InlineData(8, 7), Trait("Rule", "TXN-OFFSETS-3")]
    public void The_later_transactional_offset_wins_whichever_transaction_commits_first(long first, long second)
    {
        Store(InTransaction(producer: 7, 5), InTransaction(producer: 8, 6), Marker(first, true), Marker(second, true));
        Assert.Equal((6, false), Fetch());

        Take(new Elected(1), new RecordsRead(1,
        [
            new PendingOffsetRecord("g", P, At(5)[P], 7), new PendingOffsetRecord("g", P, At(6)[P], 8),
            new MarkerRecord(first, true), new MarkerRecord(second, true),
        ]), new LogRead(1, 0));
        Assert.Equal((6, false), Fetch());
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "TXN-OFFSETS-3")]
    public void A_pending_transactional_offset_is_dropped_when_its_topic_or_group_is_deleted(bool isTopic)
    {
        Store(Plain(1), InTransaction(producer: 7, 5));
        Store(isTopic ? new TopicsDeleted(["t"]) : new DeleteRequested(0, "g", 0), Marker(producer: 7, commit: true));

        Assert.Equal((null, false), Fetch());
    }

    [Fact, Trait("Rule", "TXN-OFFSETS-1")]
    public void A_TxnOffsetCommit_with_an_unknown_member_id_is_refused()
    {
        var named = InTransaction(producer: 7, 5) with { Generation = 1, Member = "m" };
        Assert.Equal(new Answer(0, new(GroupError.IllegalGeneration)), Assert.Single(Take(named)));
        Store(Plain(1));
        Assert.Equal(new Answer(0, new(GroupError.UnknownMemberId)), Assert.Single(Take(named)));
    }

    [Fact, Trait("Rule", "TXN-OFFSETS-2")]
    public void A_resigned_coordinator_fails_waiting_and_new_markers_with_NOT_COORDINATOR()
    {
        var refused = new Answer(0, new(GroupError.NotCoordinator));
        Assert.Equal([refused, refused],
            Take(InTransaction(producer: 7, 5), Marker(7, true), new Resigned(0)).ToList());
        Assert.Equal(refused, Assert.Single(Take(Marker(7, true))));
    }

    [Theory, InlineData(true), InlineData(false), Trait("Rule", "TXN-OFFSETS-5")]
    public void A_deposed_coordinator_returns_no_stable_offset(bool hearsOfIt)
    {
        Store(Plain(1));
        Assert.IsType<Answer>(Assert.Single(Take(StableFetch with { RequiresStable = false })));

        var write = Assert.IsType<Append>(Assert.Single(Take(StableFetch)));
        var effects = Take(hearsOfIt ? new Resigned(1) : new AppendFailed(write.Number, GroupError.NotAvailable, 0));

        var answer = Assert.IsType<OffsetsAnswer>(Assert.IsType<Answer>(Assert.Single(effects)).Body);
        Assert.Equal(hearsOfIt ? GroupError.NotCoordinator : GroupError.None, answer.Error);
        Assert.Equal(hearsOfIt ? [] : [P], answer.Unstable.ToList());
    }

    private static ImmutableSortedDictionary<TopicPartition, CommittedOffset> At(long offset) =>
        ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty.Add(P, new(offset, -1, "", 0));

    private static CommitRequested Plain(long offset) => new(0, "g", -1, "", null, At(offset), 0);

    private static TransactionalCommitRequested InTransaction(long producer, long offset) =>
        new(0, "g", -1, "", null, "x", new(producer, 0), At(offset), 0);

    private static MarkerRequested Marker(long producer, bool commit) => new(0, new(new(producer, 0), commit, 0));

    private (long? Offset, bool IsUnstable) Fetch()
    {
        var effects = Take(StableFetch);
        if (effects is [Append write]) effects = Take(new Appended(write.Number, 0));
        var answer = (OffsetsAnswer)((Answer)effects[0]).Body;
        return (answer.Offsets[0].Offset?.Offset, answer.Unstable.Contains(P));
    }

    private void Store(params GroupInput[] inputs)
    {
        foreach (var input in inputs) Take(input, new Appended(_state.LastAppend + 1, 0));
    }

    private ImmutableArray<GroupEffect> Take(params GroupInput[] inputs)
    {
        ImmutableArray<GroupEffect> effects = [];
        foreach (var input in inputs) (_state, effects, _) = _core.Take(_state, input);
        return effects;
    }
}
