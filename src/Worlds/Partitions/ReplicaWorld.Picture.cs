using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>A simulation of a partition's replicas. This file has the methods that display the simulation to a
/// user.</summary>
public sealed partial record ReplicaWorld
{
    private PartitionDiagram Diagram => new(Brokers.Length);

    /// <inheritdoc/>
    public Picture Draw() =>
        Diagram.Draw(Observed(), i => Brokers[i].IsRegistered, Brokers.SelectMany(InFlight), i => Brokers[i].KeptTail);

    /// <inheritdoc/>
    public string Dump() =>
        string.Concat(Brokers.Select((broker, i) => $"broker {i + 1}: {broker.State}\n")) + $"partition: {Stored}";

    IEnumerable<DiagramRow> IComparableWorld<ReplicaWorld>.ChangesSince(ReplicaWorld before) =>
        Diagram.Changes(before.Observed(), Observed(), alwaysReads: false);

    Cause IComparableWorld<ReplicaWorld>.CauseOf(Move move)
    {
        var (me, other, broker) = (move.Owner + 1, move.Other + 1, Brokers[move.Owner]);
        return move.Kind switch
        {
            Deliver => Arrival(other, me, Links.Queue(move.Other, move.Owner)[0]),
            Order => Diagram.Command(me, broker.Orders[0]),
            Store => Diagram.StoreRequest(me, broker.ToStore[0], move.Detail == 1),
            StoreAnswer => Diagram.Delivery(Diagram.Ensemble, me, broker.FromStore[0]).AsRoutine(),
            Connect => Diagram.At(other, $"connects to broker {me}").AsRoutine(),
            Produce => Diagram.Production(me, Setup.Records - Records + 1, move.Detail == 0),
            Consume => Diagram.Consumption(me),
            Fire => Diagram.At(me, Reaction((ReplicaAlarm)move.Detail)).AsRoutine(),
            FlushDone => Diagram.At(me, "writes its log to disk"),
            Restart => Diagram.Restart(me),
            Register => Diagram.Registration(me),
            Elect => Diagram.Election(me),
            Unreachable => Diagram.At(me, $"fails to reach broker {broker.Awaiting?.Leader}").AsRoutine(),
            Lag => Diagram.At(me, "waits too long", " for its followers", ChoiceKind.OtherFault),
            Kill => Diagram.Kill(me, move.Other == 1 ? ", but its last messages stay in flight" : ""),
            PowerLoss => Diagram.PowerLoss(me, move.Detail),
            Expire => Diagram.Expiry(me, broker.IsUp),
            Break => BreakBetween(me, other, move.Detail),
            BatchArrival => Cause.Of(new(Diagram.Client, me, $"write {BatchName.Of(move.Detail)}"),
                $"The client's idempotent producer sends {BatchName.Of(move.Detail)} to broker {me}", ChoiceKind.Act),
            _ => Diagram.At(Diagram.Client, "starts a new producer", ", which replaces the old one",
                ChoiceKind.OtherFault),
        };
    }

    private Cause Arrival(int from, int to, Packet packet) => packet is Packet.Carries
        ? Diagram.Delivery(from, to, packet)
        : Cause.Of(PartitionDiagram.Message(from, to, packet),
            $"Broker {to} sees its connection to broker {from} {(packet is Packet.Up ? "open" : "close")}").AsRoutine();

    private static string Reaction(ReplicaAlarm alarm) => alarm switch
    {
        ReplicaAlarm.LagCheck => "looks for slow followers",
        ReplicaAlarm.Retry => "repeats its request",
        _ => "saves its high watermark",
    };

    /// <summary>Describes how a connection between brokers <c>a</c> and <c>b</c> breaks. The bit mask <c>kept</c> says
    /// which messages already in flight still arrive: bit 0 stands for those sent by <c>a</c>, and bit 1 for those sent
    /// by <c>b</c>.</summary>
    private Cause BreakBetween(int a, int b, int kept)
    {
        if (kept is 0 or 3)
            return Diagram.At(a, "loses its connection",
                $" to broker {b}, {(kept == 0 ? "and all messages in flight" : "but messages in flight still arrive")}",
                ChoiceKind.OtherFault);
        var (from, to) = kept == 1 ? (b, a) : (a, b);
        var lost = Links.Queue(from - 1, to - 1).OfType<Packet.Carries>().Select(PartitionText.Label);
        return Cause.Of(new(from, to, lost.FirstOrDefault("connection")),
            $"A connection breaks, and the messages from broker {from} to broker {to} are lost", ChoiceKind.Drop);
    }

    private IEnumerable<MessageInFlight> InFlight(ReplicaBroker broker, int i) =>
    [
        .. Diagram.Traffic(i + 1, broker.ToStore, [.. broker.Orders, .. broker.FromStore]),
        .. from sender in Enumerable.Range(0, Brokers.Length)
           where sender != i
           from packet in Links.Queue(sender, i)
           select PartitionDiagram.Message(sender + 1, i + 1, packet),
    ];
}
