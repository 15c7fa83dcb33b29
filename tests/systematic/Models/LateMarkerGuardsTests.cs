using Reference.Models;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Systematic.Replication.Replicas;

namespace Reference.Systematic.Models;

/// <summary>Tests the guards that only the older protocol needs. Each test passes off a core's step on one input as
/// its step on another, or changes the step's result.</summary>
[Trait("Rule", "TXN-INV-30")]
public class LateMarkerGuardsTests
{
    private const string Id = "x";

    private static readonly PartitionId A = new("t", 0);
    private static readonly ProducerIdentity Producer = new(7, 0);
    private static readonly TransactionCoordinator Core = new(new());

    private static readonly ProduceReceived Batch =
        new(9, 1, Acks.All, new ProducerBatch(Producer.Id, 0, 0, 1, 0) { Kind = BatchKind.Transactional });

    /// <summary>The leader of epoch 3, which has appended the second retry of coordinator epoch 5.</summary>
    private static readonly ReplicaState Marked =
        Given.Leader().After(new ProducersRead(Producers.None, Marker(token: 1, term: 5, leaderEpoch: 3, retries: 2)));

    [Theory]
    [InlineData(5, 3, 2, null), InlineData(6, 3, 0, null)]
    [InlineData(4, 3, 2, "RefusesOldTerms"), InlineData(5, 2, 2, "RefusesOtherLeaders")]
    [InlineData(5, 3, 1, "RefusesEarlierTries"), InlineData(5, 3, 3, "TracksMarkers")]
    public void The_model_refuses_a_leader_that_appends_a_late_marker_or_forgets_its_retries(
        int term, int leaderEpoch, int retries, string? guard)
    {
        var marker = Marker(2, term, leaderEpoch, retries);
        var appended = Marked.Take(Marker(2, Math.Max(term, 5), leaderEpoch: 3, retries: 2));

        Assert.Null(DefenceJudge.Refuses(Marked, marker, Marked.Take(marker)));
        Assert.Equal(guard, DefenceJudge.Refuses(Marked, marker, appended)?.Guard);
    }

    [Fact]
    public void The_model_refuses_a_leader_that_acknowledges_a_marker_without_appending_it() => Assert.Equal(
        "AppendsEachMarker",
        DefenceJudge.Refuses(Marked, Marker(2, 5, 3, 2), new(Marked, [new AnswerProduce(2, ReplicaError.None, 5)]))
            ?.Guard);

    [Fact]
    public void The_model_refuses_a_leader_that_trusts_a_verification_from_before_a_marker()
    {
        var verifying = Marked.After(Batch with { RaisesEpoch = true });
        var overtaken = verifying.After(Marker(2, 5, 3, 2));
        TransactionVerified answer = new(Batch.Token, ReplicaError.None);
        var asksAgain = overtaken.Take(answer);

        Assert.Null(DefenceJudge.Refuses(verifying, answer, verifying.Take(answer)));
        Assert.Null(DefenceJudge.Refuses(overtaken, answer, asksAgain));
        Assert.Equal("AsksAfterMarker", DefenceJudge.Refuses(overtaken, answer, verifying.Take(answer))?.Guard);
        Assert.Equal("TracksMarkers", DefenceJudge.Refuses(overtaken, answer, asksAgain with { Effects = [] })?.Guard);
    }

    [Fact]
    public void The_model_refuses_a_coordinator_that_repeats_a_marker_without_counting_the_retry()
    {
        TransactionRecord prepared = new(Id, new(Producer, TransactionPhase.PrepareCommit, 100, [A], 0, 0));
        TransactionInput[] inputs =
        [
            new TermBegan(5), new TransactionsRead(5, [prepared]), new LoadFinished(5),
            new MarkerAnswered(5, Id, A, MarkerResult.Failed),
        ];
        var failed = inputs.Aggregate(TransactionsState.Start, (s, input) => Core.Take(s, input).State);
        var step = Core.Take(failed, new RetryDue(Id));
        var retry = Assert.IsType<WriteMarkers>(Assert.Single(step.Effects));

        Assert.Null(GuardFor(retry.Marker, step.State));
        Assert.Equal("CountsRetries", GuardFor(retry.Marker with { Fence = null }, step.State));
        Assert.Equal("NamesItsTerm", GuardFor(retry.Marker with { CoordinatorEpoch = 4 }, step.State));
        Assert.Equal("TracksRetries",
            GuardFor(retry.Marker, step.State.With(Id, step.State.Of(Id) with { Retries = 0 })));

        string? GuardFor(TransactionMarker marker, TransactionsState next) =>
            TransactionsJudge.Refuses(failed, new RetryDue(Id), new(next, [retry with { Marker = marker }]))?.Guard;
    }

    private static ProduceReceived Marker(long token, int term, int leaderEpoch, int retries) =>
        new(token, 1, Acks.All, ProducerBatch.Marker(Producer.Id, 0, commits: true, term))
        {
            Fence = new(new(leaderEpoch), retries),
        };
}
