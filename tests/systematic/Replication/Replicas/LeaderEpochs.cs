using CsCheck;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Systematic.Replication.Replicas;

public class LeaderEpochsTests
{
    private static readonly LeaderEpochs History = LeaderEpochs.Of(At(1, 0), At(2, 4), At(5, 9));

    [Theory, Trait("Rule", "REPL-EPOCH-2")]
    [InlineData(0, 0, 0)]       // earlier than all epochs: the start of the history
    [InlineData(1, 1, 4)]
    [InlineData(2, 2, 9)]
    [InlineData(4, 2, 9)]       // not in the history: the end of the epoch before
    [InlineData(5, 5, 12)]      // the last epoch: the end of the log
    [InlineData(6, -1, -1)]     // later than all epochs: undefined
    [InlineData(-1, -1, -1)]
    public void An_epoch_ends_where_the_next_epoch_starts(int asked, int epoch, long end) =>
        Assert.Equal(new EpochEnd(new(epoch), end), History.EndOffsetFor(new(asked), 12));

    [Fact, Trait("Rule", "REPL-EPOCH-1")]
    public void Epochs_and_their_start_offsets_always_increase() =>
        Gen.Select(Gen.Int[0, 6], Gen.Long[0, 8]).Array[0, 12].Sample(entered =>
        {
            var history = entered.Aggregate(LeaderEpochs.Empty, (h, e) => h.Enter(new(e.Item1), e.Item2));
            return history.Entries.Zip(history.Entries.Skip(1))
                .All(pair => pair.First.Epoch < pair.Second.Epoch && pair.First.StartOffset < pair.Second.StartOffset);
        });

    [Fact, Trait("Rule", "REPL-EPOCH-3")]
    public void The_leader_epoch_cache_matches_the_log_after_truncation_at_either_end() =>
        Gen.Select(Gen.Int[0, 2].Array[1, 20], Gen.Int[0, 20], Gen.Int[0, 20]).Sample((rises, cut, start) =>
        {
            // Each offset has one record, whose epoch is the sum of the random increments up to that offset.
            var epochs = rises.Select((_, i) => rises.Take(i + 1).Sum()).ToArray();
            var history = LeaderEpochs.Empty;
            for (var i = 0; i < epochs.Length; i++) history = history.Enter(new(epochs[i]), i);
            var end = Math.Min(cut, epochs.Length);
            var first = Math.Min(start, end);
            var left = history.TruncateTo(end).StartAt(first);
            return Enumerable.Range(first, end - first)
                .All(offset => left.Entries.Last(e => e.StartOffset <= offset).Epoch.Value == epochs[offset])
                && (first == end || left.Entries[0].StartOffset == first);
        });

    [Fact, Trait("Rule", "REPL-TRUNC-2")]
    public void Looking_up_a_leader_epoch_finds_the_latest_cached_epoch_at_or_below_it()
    {
        Assert.Equal(new EpochEnd(new(2), 9), History.Floor(new(4), 12));
        Assert.Equal(new EpochEnd(new(5), 12), History.Floor(new(7), 12));
        Assert.Equal(new EpochEnd(LeaderEpoch.None, 0), History.Floor(new(0), 12));
    }

    [Fact]
    public void A_checkpoint_with_decreasing_epochs_is_refused() =>
        Assert.Throws<ArgumentException>(() => LeaderEpochs.Of(At(2, 0), At(1, 4)));

    private static EpochStart At(int epoch, long start) => new(new(epoch), start);
}
