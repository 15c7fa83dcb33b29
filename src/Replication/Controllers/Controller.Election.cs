using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the brokers elect a controller. A broker is the controller while its session owns the
/// znode <c>/controller</c>.</summary>
public partial class Controller
{
    private Step OnConnected(ControllerState s, Connected m)
    {
        var free = s.Phase == ControllerPhase.Unconnected ? new Step(s, [])
            : OnSessionLost(s, "the broker has reconnected to the ensemble");
        return free.Then(s => LookAtSeat(s
            with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.SessionConnected), Session = m.Session }));
    }

    /// <summary>The broker has lost its connection to the ensemble, so it immediately stops being the controller.
    /// Another broker may already be the controller.</summary>
    [Rule("CTRL-SEAT-4")]
    protected virtual Step OnSessionLost(ControllerState s, string why) =>
        new(ControllerState.Initial with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.SessionLost) },
            Resignation(s, why));

    /// <summary>Reads the znode <c>/controller_epoch</c>, then <c>/controller</c>, and then <c>/controller_epoch</c>
    /// again. If the controller epoch hasn't changed, no new controller was elected between these reads.</summary>
    private Step LookAtSeat(ControllerState s) =>
        Look(s, MetadataKey.ControllerEpoch, MetadataKey.Controller, MetadataKey.ControllerEpoch);

    private Step OnSeatChanged(ControllerState s) => s.Phase switch
    {
        ControllerPhase.Standby or ControllerPhase.Electing =>
            LookAtSeat(s with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.SeatChanged) }),
        ControllerPhase.Loading or ControllerPhase.Active => LookAtSeat(s),
        _ => Ignore(s, "there is no session"),
    };

    private Step OnSeatRead(ControllerState s, MetadataNode? term, MetadataNode? seat, MetadataNode? after)
    {
        var mine = seat is not null && seat.Owner == s.Session;
        if (s.IsController) return mine ? Done(s) : Depose(s, "this session no longer owns /controller");
        if (s.Writes.Any(w => w is TakeSeat or ClearSeat)) return Ignore(s, "a write to /controller is in flight");
        if (term?.Version != after?.Version || term?.Value != after?.Value) return LookAtSeat(s);
        if (mine && term is not null) return OnElected(s, ((ControllerTerm)term.Value).Epoch, term.Version);
        if (seat is null) return IsLastTerm(term) ? Done(s, new CannotElect()) : StandForSeat(s, term);
        var holder = ((ControllerSeat)seat.Value).Broker;
        var heard = s with { Doubted = BrokerSet.Empty };
        if (holder == settings.Me || IsSeatOfTheDead(s, holder)) return ClearSeatOf(heard, term);
        return Done(heard with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.SeatTaken) });
    }

    /// <summary>Returns whether the controller epoch is <c>int.MaxValue</c>, which no broker can raise. The epoch gets
    /// this high only if an operator sets it by hand.</summary>
    [Rule("CTRL-SEAT-6")]
    protected virtual bool IsLastTerm(MetadataNode? term) => term?.Value == ControllerTerm.Last;

    /// <summary>Tries to make this broker the controller. One transaction creates the znode <c>/controller</c> and
    /// raises the controller epoch. The transaction fails if another broker was faster.</summary>
    [Rule("CTRL-SEAT-1")]
    protected virtual Step StandForSeat(ControllerState s, MetadataNode? term)
    {
        var epoch = term is null ? 1 : ((ControllerTerm)term.Value).Epoch + 1;
        var version = term is null ? 0 : term.Version + 1;
        MetadataOperation raise = term is null
            ? new CreateEntry(MetadataKey.ControllerEpoch, new ControllerTerm(epoch))
            : new SetEntry(MetadataKey.ControllerEpoch, new ControllerTerm(epoch), term.Version);
        var standing = s with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.SeatChanged) };
        return new(
            standing with { Writes = s.Writes.Add(new TakeSeat(epoch, version)) },
            [new Write([new CreateEntry(MetadataKey.Controller, new ControllerSeat(settings.Me), Ephemeral: true),
                raise])]);
    }

    /// <summary>Returns whether the current controller seems dead because connections to it are refused. In that case,
    /// this broker deletes the znode <c>/controller</c> to start a new election.</summary>
    [Rule("CTRL-SEAT-5")]
    protected virtual bool IsSeatOfTheDead(ControllerState s, BrokerId holder) => s.Doubted.Contains(holder);

    /// <summary>Deletes a stale <c>/controller</c> znode, which belongs to a dead broker or to an earlier session of
    /// this broker. The deletion fails if a new controller has been elected in the meantime.</summary>
    [Rule("CTRL-SEAT-2")]
    protected virtual Step ClearSeatOf(ControllerState s, MetadataNode? term)
    {
        if (term is null) return Done(s with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.SeatTaken) });
        return new(
            s with { Writes = s.Writes.Add(new ClearSeat()) },
            [new Write([new CheckVersion(MetadataKey.ControllerEpoch, term.Version),
                new RemoveEntry(MetadataKey.Controller)])]);
    }

    /// <summary>This broker has become the controller. The controller reads all metadata, and sets watches that report
    /// later changes.</summary>
    [Rule("CTRL-LOAD-1")]
    protected virtual Step OnElected(ControllerState s, int epoch, int version)
    {
        var standing = ControllerPhases.After(s.Phase, ControllerTrigger.SeatChanged);
        var elected = s
            with { Phase = ControllerPhases.After(standing, ControllerTrigger.Elected), Epoch = epoch,
                EpochVersion = version, Doubted = BrokerSet.Empty };
        return Look(elected, MetadataKey.Brokers)
            .Then(s => Look(s, MetadataKey.Topics))
            .Then(s => Look(s, MetadataKey.Deletions))
            .Then(s => Look(s, MetadataKey.IsrChanges));
    }

    /// <summary>This broker is no longer the controller. The broker ignores the responses to all reads and writes that
    /// it sent as controller.</summary>
    [Rule("CTRL-SEAT-3")]
    protected virtual Step Depose(ControllerState s, string why)
    {
        var resigned = ControllerState.Initial with
        {
            Phase = ControllerPhases.After(s.Phase, ControllerTrigger.Deposed),
            Session = s.Session,
            Stale = s.Stale + s.Awaited,
            Writes = s.Writes.Aggregate(Sequence<Purpose>.Empty, (writes, _) => writes.Add(new Bygone())),
        };
        return new Step(resigned, Resignation(s, why)).Then(LookAtSeat);
    }

    private static ImmutableArray<Effect> Resignation(ControllerState s, string why)
    {
        if (!s.IsController) return [];
        return [.. s.Calls.Select(c => NotController(c.Key, c.Value)), new Resign(why)];
    }

    private static Effect NotController(CallId id, Call call) => call is TopicsCall topics
        ? new AnswerTopics(id,
            [.. topics.Order.Select(t => topics.Done.GetValueOrDefault(t)
                ?? new TopicResult(t, ErrorCode.NotController))])
        : new AnswerShutdown(id, ErrorCode.NotController, []);
}
