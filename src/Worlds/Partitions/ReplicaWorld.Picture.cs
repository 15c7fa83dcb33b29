using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Shows the state and the events of the simulation to a user.</summary>
public sealed partial record ReplicaWorld
{
    private PartitionCast Cast => new(Brokers.Length);

    /// <inheritdoc/>
    public Picture Draw() => Cast.Draw(Observed(), i => Brokers[i].IsRegistered, Brokers.SelectMany(InFlight));

    /// <inheritdoc/>
    public string Dump() =>
        string.Concat(Brokers.Select((broker, i) => $"broker {i + 1}: {broker.State}\n")) + $"partition: {Stored}";

    IEnumerable<Happening> IComparableWorld<ReplicaWorld>.ChangesSince(ReplicaWorld before) =>
        Cast.Changes(before.Observed(), Observed(), alwaysReads: false);

    Cause IComparableWorld<ReplicaWorld>.CauseOf(Move move)
    {
        var (me, other, broker) = (move.Owner + 1, move.Other + 1, Brokers[move.Owner]);
        return move.Kind switch
        {
            Deliver => Arrival(other, me, Links.Queue(move.Other, move.Owner)[0]),
            Order => Cast.Command(me, broker.Orders[0]),
            Store => Cast.StoreRequest(me, broker.ToStore[0], move.Detail == 1),
            Stored_ => Cast.Delivery(Cast.Ensemble, me, broker.FromStore[0]).Routine(),
            Connect => Cast.At(other, $"connects to broker {me}").Routine(),
            Produce => Cast.Production(me, Setup.Records - Records + 1, move.Detail == 0),
            Consume => Cast.Consumption(me),
            Ring => Cast.At(me, Reaction((ReplicaAlarm)move.Detail)).Routine(),
            FlushDone => Cast.At(me, "writes its log to disk"),
            Restart => Cast.Restart(me),
            Register => Cast.Registration(me),
            Elect => Cast.Election(me),
            Unreachable => Cast.At(me, $"fails to reach broker {broker.Asking?.Leader}").Routine(),
            Lag => Cast.At(me, "waits too long", " for its followers", ChoiceKind.OtherFault),
            Kill => Cast.Kill(me, move.Other == 1 ? ", but its last messages stay in flight" : ""),
            PowerLoss => Cast.PowerLoss(me, move.Detail),
            Expire => Cast.Expiry(me, broker.IsUp),
            Break => BreakBetween(me, other, move.Detail),
            Arrive => Cause.Of(new(Cast.Client, me, $"write {BatchName.Of(move.Detail)}"),
                $"The client's idempotent producer sends {BatchName.Of(move.Detail)} to broker {me}", ChoiceKind.Act),
            _ => Cast.At(Cast.Client, "starts a new producer", ", which replaces the old one", ChoiceKind.OtherFault),
        };
    }

    private Cause Arrival(int from, int to, Packet packet) => packet is Packet.Carries
        ? Cast.Delivery(from, to, packet)
        : Cause.Of(PartitionCast.Message(from, to, packet),
            $"Broker {to} sees its connection to broker {from} {(packet is Packet.Up ? "open" : "close")}").Routine();

    private static string Reaction(ReplicaAlarm alarm) => alarm switch
    {
        ReplicaAlarm.LagCheck => "looks for slow followers",
        ReplicaAlarm.Retry => "repeats its request",
        _ => "saves its high watermark",
    };

    /// <summary>Describes a broken connection between brokers <c>a</c> and <c>b</c>. The bit mask <c>kept</c> says
    /// whose messages are still delivered: bit 0 stands for <c>a</c>, and bit 1 for <c>b</c>.</summary>
    private Cause BreakBetween(int a, int b, int kept)
    {
        if (kept is 0 or 3)
            return Cast.At(a, "loses its connection",
                $" to broker {b}, {(kept == 0 ? "and all messages in flight" : "but messages in flight still arrive")}",
                ChoiceKind.OtherFault);
        var (from, to) = kept == 1 ? (b, a) : (a, b);
        var lost = Links.Queue(from - 1, to - 1).OfType<Packet.Carries>().Select(PartitionWords.Label);
        return Cause.Of(new(from, to, lost.FirstOrDefault("connection")),
            $"A connection breaks, and the messages from broker {from} to broker {to} are lost", ChoiceKind.Drop);
    }

    private IEnumerable<MessageInFlight> InFlight(ReplicaBroker broker, int i) =>
    [
        .. Cast.Traffic(i + 1, broker.ToStore, [.. broker.Orders, .. broker.FromStore]),
        .. from sender in Enumerable.Range(0, Brokers.Length)
           where sender != i
           from packet in Links.Queue(sender, i)
           select PartitionCast.Message(sender + 1, i + 1, packet),
    ];
}
