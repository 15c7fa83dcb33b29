using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the brokers elect a controller. A broker is the controller while its session owns the
/// znode <c>/controller</c>.</summary>
public partial class Controller
{
    private Step OnConnected(ControllerState s, Connected m)
    {
        var unconnected = s.Phase == ControllerPhase.Unconnected
            ? new Step(s, [])
            : OnSessionLost(s, "the broker has reconnected to the ensemble");
        return unconnected.Then(s => WatchController(s with
        {
            Phase = ControllerPhases.After(s.Phase, ControllerTrigger.SessionConnected),
            Session = m.Session,
        }));
    }

    /// <summary>The broker has lost its connection to the ensemble, so it immediately stops being the controller.
    /// Another broker may already be the controller.</summary>
    [Rule("CTRL-SEAT-4")]
    protected virtual Step OnSessionLost(ControllerState s, string why) =>
        new(Forgetting(s, ControllerTrigger.SessionLost), Resignation(s, why));

    private static ControllerState Forgetting(ControllerState s, ControllerTrigger why) =>
        ControllerState.Initial with
        {
            Phase = ControllerPhases.After(s.Phase, why),
            Defaults = s.Defaults,
            Roster = s.Roster,
            Reach = s.IsController ? Reach.Unknown : new() { Controller = s.Reach.Controller },
        };

    /// <summary>Watches the znode <c>/controller</c>. Reads the controller epoch, then that znode, and then the epoch
    /// again. If the two epochs differ, an election has happened in between.</summary>
    private Step WatchController(ControllerState s) =>
        ReadWatched(s, MetadataKey.ControllerEpoch, MetadataKey.Controller, MetadataKey.ControllerEpoch);

    private Step OnControllerChanged(ControllerState s) => s.Phase switch
    {
        ControllerPhase.Standby or ControllerPhase.Electing =>
            WatchController(s with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.ControllerChanged) })
                .Then(s => s.Reach.YieldedFor.IsEmpty ? Done(s) : StandLast(s)),
        ControllerPhase.Loading or ControllerPhase.Active => WatchController(s),
        _ => Ignore(s, "there is no session"),
    };

    private Step OnControllerRead(
        ControllerState s, MetadataNode? epochNode, MetadataNode? controller, MetadataNode? after)
    {
        var mine = controller is not null && controller.Owner == s.Session;
        if (s.IsController) return mine ? Done(s) : StepDown(s, "this session no longer owns /controller");
        if (s.Writes.Any(w => w is BecomeController or RemoveController))
            return Ignore(s, "a write to /controller is in flight");
        if (epochNode?.Version != after?.Version || epochNode?.Value != after?.Value) return WatchController(s);
        if (mine && epochNode is not null)
            return OnElected(s, ((ControllerEpochZnode)epochNode.Value).Epoch, epochNode.Version);
        if (controller is null && s.Reach.IsYielding) return Ignore(s, "the other brokers may stand first");
        if (controller is null)
            return IsMaxEpoch(epochNode) ? Done(s, new CannotElect()) : TryBecomeController(s, epochNode);
        var holder = ((ControllerZnode)controller.Value).Broker;
        var next = s with { Doubted = BrokerSet.Empty };
        if (holder == settings.Me || IsControllerDead(s, holder)) return EvictController(next, epochNode);
        return Done(next with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.OtherElected) });
    }

    /// <summary>Returns whether the controller epoch is <c>int.MaxValue</c>, which no broker can raise. The epoch gets
    /// this high only if an operator sets it by hand.</summary>
    [Rule("CTRL-SEAT-6")]
    protected virtual bool IsMaxEpoch(MetadataNode? epochNode) => epochNode?.Value == ControllerEpochZnode.Max;

    /// <summary>Tries to make this broker the controller. One transaction creates the znode <c>/controller</c> and
    /// raises the controller epoch. The transaction fails if another broker was faster.</summary>
    [Rule("CTRL-SEAT-1")]
    protected virtual Step TryBecomeController(ControllerState s, MetadataNode? epochNode)
    {
        var epoch = epochNode is null ? 1 : ((ControllerEpochZnode)epochNode.Value).Epoch + 1;
        var version = epochNode is null ? 0 : epochNode.Version + 1;
        var create = new CreateEntry(MetadataKey.Controller, new ControllerZnode(settings.Me), Ephemeral: true);
        MetadataOperation raise = epochNode is null
            ? new CreateEntry(MetadataKey.ControllerEpoch, new ControllerEpochZnode(epoch))
            : new SetEntry(MetadataKey.ControllerEpoch, new ControllerEpochZnode(epoch), epochNode.Version);
        var electing = s with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.ControllerChanged) };
        return new(
            electing with { Writes = s.Writes.Add(new BecomeController(epoch, version)) },
            [new Write([create, raise])]);
    }

    /// <summary>Returns whether the current controller seems dead because connections to it are refused. In that case,
    /// this broker deletes the znode <c>/controller</c> to start a new election.</summary>
    [Rule("CTRL-SEAT-5")]
    protected virtual bool IsControllerDead(ControllerState s, BrokerId holder) => s.Doubted.Contains(holder);

    /// <summary>Deletes a stale <c>/controller</c> znode, which belongs to a dead broker or to an earlier session of
    /// this broker. The deletion fails if a new controller has been elected in the meantime.</summary>
    [Rule("CTRL-SEAT-2")]
    protected virtual Step EvictController(ControllerState s, MetadataNode? epochNode)
    {
        if (epochNode is null)
            return Done(s with { Phase = ControllerPhases.After(s.Phase, ControllerTrigger.OtherElected) });
        var check = new CheckVersion(MetadataKey.ControllerEpoch, epochNode.Version);
        return new(
            s with { Writes = s.Writes.Add(new RemoveController()) },
            [new Write([check, new RemoveEntry(MetadataKey.Controller)])]);
    }

    /// <summary>This broker has become the controller. The controller reads all metadata, and sets watches that report
    /// later changes.</summary>
    [Rule("CTRL-LOAD-1")]
    protected virtual Step OnElected(ControllerState s, int epoch, int version)
    {
        var electing = ControllerPhases.After(s.Phase, ControllerTrigger.ControllerChanged);
        var elected = s with
        {
            Phase = ControllerPhases.After(electing, ControllerTrigger.Elected),
            Epoch = epoch,
            EpochVersion = version,
            Doubted = BrokerSet.Empty,
        };
        return ReadWatched(elected, MetadataKey.Brokers)
            .Then(s => ReadWatched(s, MetadataKey.Topics))
            .Then(s => ReadWatched(s, MetadataKey.Deletions))
            .Then(s => ReadWatched(s, MetadataKey.IsrChanges));
    }

    /// <summary>This broker is no longer the controller. The broker ignores the responses to all reads and writes that
    /// it sent as controller.</summary>
    [Rule("CTRL-SEAT-3")]
    protected virtual Step StepDown(ControllerState s, string why)
    {
        var resigned = Forgetting(s, ControllerTrigger.Deposed) with
        {
            Session = s.Session,
            StaleReads = s.StaleReads + s.PendingReads,
            Writes = s.Writes.Aggregate(Sequence<PendingWrite>.Empty, (writes, _) => writes.Add(new StaleWrite())),
        };
        return new Step(resigned, Resignation(s, why)).Then(WatchController);
    }

    private static ImmutableArray<Effect> Resignation(ControllerState s, string why)
    {
        if (!s.IsController) return [];
        return [.. s.Calls.Select(c => NotController(c.Key, c.Value)), new Resign(why)];
    }

    private static Effect NotController(CallId id, Call call) => call switch
    {
        TopicsCall topics => new AnswerTopics(id, [.. topics.Topics.Select(t =>
            topics.Done.GetValueOrDefault(t) ?? new TopicResult(t, ErrorCode.NotController))]),
        DeferredCall deferred =>
            NotController(id, TopicsCall.Of(TopicsAction.Create, deferred.Request.Topics.Select(t => t.Name))),
        PartitionsCall partitions => partitions.Answer(id, ErrorCode.NotController),
        IsrsCall => new AnswerIsrs(id, ErrorCode.NotController, []),
        ProducerIdsCall => new AnswerProducerIds(id, ErrorCode.NotController),
        _ => new AnswerShutdown(id, ErrorCode.NotController, []),
    };
}
