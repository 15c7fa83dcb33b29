using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>What is assumed of a power failure that Kafka's controller overlooks.</summary>
internal enum OverlookedLosses
{
    /// <summary>There is none: our controller acts on each report at once.</summary>
    None,

    /// <summary>Only those that Kafka survives too. The broker isn't made the only replica that can be elected, and no
    /// write that adds it to the ISR outlasts its restart.</summary>
    Survivable,

    /// <summary>Such a write may outlast the restart, as in KAFKA-14139.</summary>
    WithLateWrites,
}

/// <summary>Kafka's controller ignores a report of lost records. So the report stands while its broker serves, until
/// the broker withdraws it or a controller of ours acts on it.</summary>
public sealed partial record IsrWorld
{
    private const int Withdrawn = 2, Heeded = 3;        // details of Register

    /// <summary>Our controller acts on all reports before it elects.</summary>
    private bool IsAnyReportOpen => Setup.Overlooked != OverlookedLosses.None && _brokers.Any(b => Reports(b.Value));

    private static bool Reports(IsrBroker broker) => broker is { IsUp: true, IsRegistered: true, KeptTail: false };

    private IEnumerable<Move> ReportMoves(int i, IsrBroker broker)
    {
        if (broker is { IsUp: false, KeptTail: false }
            && (Setup.Overlooked == OverlookedLosses.WithLateWrites || !IsAboutToJoin(i)))
            yield return new(Restart, i, 0, ByKafka);
        if (!Reports(broker)) yield break;
        if (!Setup.Replicas[i].KeepsReport(broker.State, Stored.Elr)) yield return new(Register, i, 0, Withdrawn);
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
            Orders = [Stored.Leader == Id(i) ? Stored : Stored with { Elr = [] }],      // CTRL-MIX-14
        }, $"{i + 1} starts, and Kafka's controller overlooks that it may have lost records"),
    };

    private bool IsAboutToJoin(int i) =>
        _brokers.Any(b => b.Value.ToStore.OfType<WriteIsr>().Any(write => write.Joiner == Id(i)));

    /// <summary>Only the first crash is a power failure, and only if another replica could be elected.</summary>
    private bool MustKeepPower(int i) => Setup.Overlooked != OverlookedLosses.None
        && (CrashesLeft < Setup.Crashes || Stored.Isr.Union(Stored.Elr).IsSubsetOf([Id(i)]));

    private bool WouldLeadAloneAfterLoss(int i) =>
        Setup.Overlooked != OverlookedLosses.None && !Broker(i).KeptTail && RegisteredIsr().Count == 1;
}
