using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>
/// Which power failures the simulation allows under an Apache Kafka controller, which ignores our brokers' reports of
/// lost records.
/// </summary>
internal enum OverlookedLosses
{
    /// <summary>None: our own controller is active, and acts on each report at once.</summary>
    None,

    /// <summary>
    /// Only those that Apache Kafka survives too: the broker is never the only electable replica, and no write that
    /// adds it to the ISR is still in flight at its restart.
    /// </summary>
    Survivable,

    /// <summary>
    /// Also those in which a write that adds the broker to the ISR lands after its restart (KAFKA-14139).
    /// </summary>
    WithLateWrites,
}

/// <summary>
/// An Apache Kafka controller ignores a broker's report of lost records, and lets the broker serve. The report stays
/// until the broker withdraws it, or one of our controllers acts on it.
/// </summary>
public sealed partial record IsrWorld
{
    private const int Withdrawn = 2, Heeded = 3;        // details of Register

    private static readonly BrokerEpoch BrokerEpochUnderKafka = new(1);

    /// <summary>
    /// Whether a report of lost records is still pending. Our controller handles all reports before it elects a leader.
    /// </summary>
    private bool IsAnyReportOpen => Setup.Overlooked != OverlookedLosses.None && _brokers.Any(b => Reports(b.Value));

    private static bool Reports(IsrBroker broker) => broker is { IsUp: true, IsRegistered: true, KeptTail: false };

    private IEnumerable<Move> ReportMoves(int i, IsrBroker broker)
    {
        if (broker is { IsUp: false, KeptTail: false }
            && (Setup.Overlooked == OverlookedLosses.WithLateWrites || !IsAboutToJoin(i)))
            yield return new(Restart, i, 0, ByKafka);
        if (!Reports(broker)) yield break;
        if (WithdrawsReport(i, broker)) yield return new(Register, i, 0, Withdrawn);
        if (HasEpochsLeft) yield return new(Register, i, 0, Heeded);
    }

    private IsrWorld AfterReportMove(int i, IsrBroker broker, int detail) => detail switch
    {
        Withdrawn => With(i, broker with { KeptTail = true }, $"{i + 1} withdraws its report of lost records"),
        Heeded => With(i, broker with { KeptTail = true }, "").Readmit(i, keptTail: false),
        _ => With(i, broker with
        {
            IsUp = true,
            IsRegistered = true,
            BrokerEpoch = NextBrokerEpoch,
            Orders = [Stored with { Elr = ElrUnderKafka(i) }],
        }, $"{i + 1} starts, and Kafka's controller overlooks that it may have lost records"),
    };

    /// <summary>Returns whether broker i clears its report of a power failure after a request from Kafka.</summary>
    private bool WithdrawsReport(int i, IsrBroker broker) =>
        LastEffectUnderKafka(i, broker, new KafkaRequestApplied(BrokerEpochUnderKafka))
            is RewriteOwnRegistration { Registration.ReportsNoLoss: true };

    /// <summary>Returns the ELR that broker i adds to a command from Kafka, which has none.</summary>
    private BrokerSet ElrUnderKafka(int i)
    {
        var order = new PartitionOrder(new("t", 0), Stored with { Elr = [] }, [.. Setup.AllBrokers], IsNew: false);
        return LastEffectUnderKafka(i, Broker(i), new KafkaCommandArrived([order])) is AddElrs added
            ? added.Elrs[0].Elr
            : [];
    }

    /// <summary>Gives the broker's rules an input, and answers all their reads of ZooKeeper at once.</summary>
    private KafkaOrderEffect? LastEffectUnderKafka(int i, IsrBroker broker, KafkaOrderInput? input)
    {
        var (rules, state) = (Setup.KafkaOrders(Id(i), Setup.Replicas[i]), KafkaOrderState.Initial);
        var own = new RegisteredBroker(Id(i), BrokerEpochUnderKafka, 0, new([], broker.KeptTail));
        KafkaOrderEffect? effect = null;
        while (input is not null)
        {
            (state, var effects, _) = rules.Take(state, input);
            input = (effect = effects.SingleOrDefault()) switch
            {
                ReadCommandStates e => new CommandStatesRead([(e.Orders[0], Stored)]),
                ReadOwnRegistration => new OwnRegistrationRead(own, own.Epoch),
                ReadOwnReplicas e => new OwnReplicasRead(e.Own, [(new("t", 0), broker.State)]),
                ReadStoredElrs e => new StoredElrsRead(e, [.. e.Replicas.Select(_ => Stored.Elr)]),
                _ => null,
            };
        }
        return effect;
    }

    private bool IsAboutToJoin(int i) =>
        _brokers.Any(b => b.Value.ToStore.OfType<WriteIsr>().Any(write => write.Joiner == Id(i)));

    /// <summary>
    /// Returns whether a crash of this broker must spare its unflushed records. Only the run's first crash may be a
    /// power failure, and only if another replica could be elected.
    /// </summary>
    private bool MustKeepPower(int i) => Setup.Overlooked != OverlookedLosses.None
        && (CrashesLeft < Setup.Crashes || Stored.Isr.Union(Stored.Elr).IsSubsetOf([Id(i)]));

    private bool WouldLeadAloneAfterLoss(int i) =>
        Setup.Overlooked != OverlookedLosses.None && !Broker(i).KeptTail && RegisteredIsr().Count == 1;
}
