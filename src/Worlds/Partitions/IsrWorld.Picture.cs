using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Shows the state and the events of the simulation to a user.</summary>
public sealed partial record IsrWorld
{
    internal PartitionDiagram Diagram => new(Setup.Brokers);

    private PartitionHistory History => HistoryOf([.. _brokers.Select(broker => broker.Value)], Observed) with
    {
        LastReportedEnd = Enumerable.Range(0, Setup.Brokers).Max(EndOffsetOf),
    };

    /// <inheritdoc/>
    public Picture Draw() => Diagram.Draw(History, i => Broker(i).IsRegistered,
        _brokers.SelectMany(broker => InFlight(broker.Value)), i => Broker(i).KeptTail);

    /// <inheritdoc/>
    public string Dump() =>
        string.Concat(_brokers.Select((b, i) => $"broker {i + 1}: {b.Value.State}\n")) + $"partition: {Stored}";

    IEnumerable<DiagramRow> IComparableWorld<IsrWorld>.ChangesSince(IsrWorld before) =>
    [
        .. Diagram.Changes(before.History, History, alwaysReads: Setup.Reduced),
        .. from i in Enumerable.Range(0, Setup.Brokers)
           from write in Broker(i).ToStore.Skip(before.Broker(i).ToStore.Count).OfType<WriteIsr>()
           let version = write.ExpectedVersion < 0 ? "any version" : $"version {write.ExpectedVersion}"
           select new DiagramRow(i + 1, $"asks to replace {version}", IsMinor: true),
    ];

    Cause IComparableWorld<IsrWorld>.CauseOf(Move move)
    {
        var (me, broker) = (move.Owner + 1, Broker(move.Owner));
        var checkpoint = move.Other switch
        {
            0 => "",
            1 => " after it has saved its high watermark",
            _ => $" with the older high watermark {broker.State.HighWatermark + 1 - move.Other} on its disk",
        };
        return move.Kind switch
        {
            _ when IsHeldBack(move) => Diagram.At(me, move.Detail == 0 ? "delays its fetch" : "fails to send its fetch",
                kind: ChoiceKind.OtherFault),
            Order => Diagram.Command(me, broker.Orders[0]),
            Fetch => FetchBy(broker, isAnswered: move.Detail == 0),
            AskEpoch => EpochEndRequestBy(broker),
            LateArrival => Cause.Of(LateMessage(me, broker.LateFetches[move.Detail]),
                $"An old fetch of broker {me} reaches broker {broker.LateFetches[move.Detail].To}"),
            Produce => Diagram.Production(me, Setup.Records - RecordsLeft + 1, move.Detail == 0),
            Lag => Diagram.At(me, "waits too long",
                $" for {Setup.AllBrokers.Where(b => (move.Detail >> b.Value - 1 & 1) != 0).FullNames()}",
                ChoiceKind.OtherFault),
            Store => Diagram.StoreRequest(me, broker.ToStore[0], move.Detail == 1),
            StoreAnswer => Diagram.Delivery(Diagram.Ensemble, me, broker.FromStore[0]).AsRoutine(),
            Elect => Diagram.Election(me),
            Expire => Diagram.Expiry(me, broker.IsUp),
            Restart when move.Detail == ByKafka =>
                Diagram.At(me, "restarts", " under Kafka's controller", ChoiceKind.Restart),
            Restart => Diagram.Restart(me),
            Consume => Diagram.Consumption(me),
            RequestArrival => Diagram.Delivery(me, broker.Leader + 1, broker.Request!),
            ResponseArrival => Diagram.Delivery(broker.Leader + 1, me, broker.Response!),
            Retry => Diagram.At(me, "repeats its request").AsRoutine(),
            Register when move.Detail == Withdrawn => Diagram.At(me, "withdraws its report", " of lost records"),
            Register when move.Detail == Heeded => Diagram.At(me, "is taken back", " by a controller of ours"),
            Register => Diagram.Registration(me),
            _ when IsPowerLoss(move) => Diagram.PowerLoss(me, move.Detail, checkpoint),
            _ => Diagram.Kill(me, checkpoint),
        };
    }

    private Cause FetchBy(IsrBroker follower, bool isAnswered)
    {
        var (me, leader) = (follower.Index + 1, follower.Leader + 1);
        var step = PreviewFetch(follower.Index, follower.Leader);
        var request = Cause.Of(PartitionDiagram.Message(me, leader, follower.Fetch),
            $"Broker {me} fetches from broker {leader}{(isAnswered ? "" : ", but the response is lost")}",
            isAnswered ? ChoiceKind.Act : ChoiceKind.OtherFault).AsRoutine(step is { ProduceAnswers: [], Write: null });
        if (step?.Response is not { } given) return request;
        return request.Then(isAnswered ? new(me, PartitionText.Label(given), leader, IsMinor: given.Records.IsEmpty)
            : new(me, "response", leader, IsFault: true));
    }

    private Cause EpochEndRequestBy(IsrBroker follower)
    {
        var (me, leader, state) = (follower.Index + 1, follower.Leader + 1, follower.State);
        var answer = Setup.Replicas[follower.Leader]
            .EpochEndOffset(Broker(follower.Leader).State, state.Partition!.LeaderEpoch, state.AskedEpoch);
        return Cause.Of(PartitionDiagram.Message(me, leader, RequestOf(follower)),
                $"Broker {me} asks broker {leader} where epoch {state.AskedEpoch} ends", ChoiceKind.Act)
            .Then(new(me, PartitionText.Label(answer), leader));
    }

    private IEnumerable<MessageInFlight> InFlight(IsrBroker broker)
    {
        var (me, leader) = (broker.Index + 1, broker.Leader + 1);
        foreach (var message in Diagram.Traffic(me, broker.ToStore, [.. broker.Orders, .. broker.FromStore]))
            yield return message;
        foreach (var late in broker.LateFetches) yield return LateMessage(me, late);
        if (leader > 0 && broker.Request is { } request) yield return PartitionDiagram.Message(me, leader, request);
        if (leader > 0 && broker.Response is { } response) yield return PartitionDiagram.Message(leader, me, response);
    }

    private static MessageInFlight LateMessage(int from, LateFetch late) =>
        new(from, late.To.Value, $"old {PartitionText.Label(late.Fetch)}");
}
