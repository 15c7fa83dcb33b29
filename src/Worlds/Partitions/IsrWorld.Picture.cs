using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Shows the state and the events of the simulation to a user.</summary>
public sealed partial record IsrWorld
{
    internal PartitionCast Cast => new(Setup.Brokers);

    private PartitionHistory History => Of([.. _brokers.Select(broker => broker.Value)], Observed)
        with { LastEndTold = Enumerable.Range(0, Setup.Brokers).Max(EndToTell) };

    /// <inheritdoc/>
    public Picture Draw() =>
        Cast.Draw(History, i => Broker(i).IsRegistered, _brokers.SelectMany(broker => InFlight(broker.Value)));

    /// <inheritdoc/>
    public string Dump() =>
        string.Concat(_brokers.Select((b, i) => $"broker {i + 1}: {b.Value.State}\n")) + $"partition: {Stored}";

    IEnumerable<Happening> IComparableWorld<IsrWorld>.ChangesSince(IsrWorld before) =>
    [
        .. Cast.Changes(before.History, History, alwaysReads: Setup.Reduced),
        .. from i in Enumerable.Range(0, Setup.Brokers)
           from write in Broker(i).ToStore.Skip(before.Broker(i).ToStore.Count).OfType<WriteIsr>()
           let version = write.ExpectedVersion < 0 ? "any version" : $"version {write.ExpectedVersion}"
           select new Happening(i + 1, $"asks to replace {version}", IsMinor: true),
    ];

    Cause IComparableWorld<IsrWorld>.CauseOf(Move move)
    {
        var (me, broker) = (move.Owner + 1, Broker(move.Owner));
        var checkpoint = move.Other == 1 ? " after it has saved its high watermark" : "";
        return move.Kind switch
        {
            _ when IsHeldBack(move) => Cast.At(me, move.Detail == 0 ? "delays its fetch" : "fails to send its fetch",
                kind: ChoiceKind.OtherFault),
            Order => Cast.Command(me, broker.Orders[0]),
            Fetch => FetchBy(broker, isAnswered: move.Detail == 0),
            Ask => QuestionBy(broker),
            Late => Cause.Of(Delayed(me, broker.Late[move.Detail]),
                $"An old fetch of broker {me} reaches broker {broker.Late[move.Detail].To}"),
            Produce => Cast.Production(me, Setup.Records - Records + 1, move.Detail == 0),
            Lag => Cast.At(me, "waits too long",
                $" for {Setup.All.Where(b => (move.Detail >> b.Value - 1 & 1) != 0).Nouns()}", ChoiceKind.OtherFault),
            Store => Cast.StoreRequest(me, broker.ToStore[0], move.Detail == 1),
            Answer => Cast.Delivery(Cast.Ensemble, me, broker.FromStore[0]).Routine(),
            Elect => Cast.Election(me),
            Expire => Cast.Expiry(me, broker.IsUp),
            Return => Cast.Restart(me),
            Consume => Cast.Consumption(me),
            Arrive => Cast.Delivery(me, broker.Leader + 1, broker.Sent!),
            Hear => Cast.Delivery(broker.Leader + 1, me, broker.Given!),
            Again => Cast.At(me, "repeats its request").Routine(),
            Register => Cast.Registration(me),
            _ when IsPowerLoss(move) => Cast.PowerLoss(me, move.Detail, checkpoint),
            _ => Cast.Kill(me, checkpoint),
        };
    }

    private Cause FetchBy(IsrBroker follower, bool isAnswered)
    {
        var (me, leader) = (follower.Place + 1, follower.Leader + 1);
        var step = PreviewFetch(follower.Place, follower.Leader);
        var request = Cause.Of(PartitionCast.Message(me, leader, follower.Fetch),
            $"Broker {me} fetches from broker {leader}{(isAnswered ? "" : ", but the response is lost")}",
            isAnswered ? ChoiceKind.Act : ChoiceKind.OtherFault).Routine(step is { Answered: [], Write: null });
        if (step?.Given is not { } given) return request;
        return request.Then(isAnswered ? new(me, PartitionWords.Label(given), leader, IsMinor: given.Records.IsEmpty)
            : new(me, "response", leader, IsFault: true));
    }

    private Cause QuestionBy(IsrBroker follower)
    {
        var (me, leader, state) = (follower.Place + 1, follower.Leader + 1, follower.State);
        var answer = Setup.Replicas[follower.Leader]
            .EpochEndOffset(Broker(follower.Leader).State, state.Partition!.LeaderEpoch, state.AskedEpoch);
        return Cause.Of(PartitionCast.Message(me, leader, RequestOf(follower)),
                $"Broker {me} asks broker {leader} where epoch {state.AskedEpoch} ends", ChoiceKind.Act)
            .Then(new(me, PartitionWords.Label(answer), leader));
    }

    private IEnumerable<MessageInFlight> InFlight(IsrBroker broker)
    {
        var (me, leader) = (broker.Place + 1, broker.Leader + 1);
        foreach (var message in Cast.Traffic(me, broker.ToStore, [.. broker.Orders, .. broker.FromStore]))
            yield return message;
        foreach (var late in broker.Late) yield return Delayed(me, late);
        if (leader > 0 && broker.Sent is { } request) yield return PartitionCast.Message(me, leader, request);
        if (leader > 0 && broker.Given is { } response) yield return PartitionCast.Message(leader, me, response);
    }

    private static MessageInFlight Delayed(int from, LateFetch late) =>
        new(from, late.To.Value, $"old {PartitionWords.Label(late.Fetch)}");
}
