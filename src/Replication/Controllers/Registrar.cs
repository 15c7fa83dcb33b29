using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.RegistrarState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>Registers a broker with the ensemble, and registers it again if the registration disappears. The class does
/// no I/O, and its caller keeps the state.</summary>
public class Registrar(RegistrarSettings settings)
{
    private MetadataKey OwnKey => MetadataKey.Broker(settings.Me);

    /// <summary>Handles one input of the state machine that registers a broker in ZooKeeper. Returns the new state, and
    /// the actions that the broker must carry out one after the other.</summary>
    public Step Take(RegistrarState s, Input input) => input switch
    {
        Connected m => OnConnected(s, m),
        Disconnected => OnSessionLost(s, null),
        Expired => OnSessionLost(s, "the session expired"),
        Changed m => OnChanged(s, m),
        Found m => OnFound(s, m.Entries),
        Wrote m => OnWrote(s, m),
        Denied => OnDenied(s),
        AlarmFired { Alarm: RegistrationDue } => OnDue(s),
        _ => new(s, [], "the registration doesn't need this input"),
    };

    private Step OnConnected(RegistrarState s, Connected m)
    {
        if (s.Phase == RegistrarPhase.Refused) return new(s, [], "this broker can't register");
        var unconnected = s.Phase == RegistrarPhase.Unconnected ? new Step(s, []) : OnSessionLost(s, null);
        return unconnected.Then(s => ReadWatched(s with
        {
            Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.SessionConnected),
            Session = m.Session,
        }));
    }

    /// <summary>The broker has lost its connection to the ensemble, or its session has ended. The broker's registration
    /// survives a lost connection, but ends with the session.</summary>
    private static Step OnSessionLost(RegistrarState s, string? ended)
    {
        if (s.Phase == RegistrarPhase.Refused) return new(s, [], "this broker can't register");
        var phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.SessionLost);
        // A new ZooKeeper leader renews all sessions, so restart the wait for a conflicting registration to expire.
        var lost = s with { Phase = phase, Session = 0, IsIdTaken = false };
        return ended is null || s.Epoch == BrokerEpoch.Unknown
            ? new(lost, [])
            : new(lost with { Epoch = BrokerEpoch.Unknown }, [new Unregistered(ended)]);
    }

    /// <summary>The ensemble denies a request, so the broker starts its registration again after a pause.</summary>
    [Rule("CTRL-STORE-2")]
    private static Step OnDenied(RegistrarState s) => s.Phase is RegistrarPhase.Unconnected or RegistrarPhase.Refused
        ? new(s, [], "this broker isn't about to register")
        : OnSessionLost(s, null).Then(new StartOver());

    /// <summary>Reads the cluster id and this broker's registration. A watch then reports the next change of the
    /// registration.</summary>
    private Step ReadWatched(RegistrarState s) =>
        new(s, [new Watch([OwnKey]), new Read([MetadataKey.Cluster, OwnKey])]);

    private Step OnChanged(RegistrarState s, Changed m) => m.Key != OwnKey
        ? new(s, [], "the registration doesn't watch this znode")
        : s.Phase switch
        {
            RegistrarPhase.Unconnected or RegistrarPhase.Refused => new(s, [], "this broker isn't about to register"),
            RegistrarPhase.Founding or RegistrarPhase.Clearing or RegistrarPhase.Registering =>
                new(s, [], "the broker reads again after the write in flight"),
            _ => ReadWatched(s with { Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.MustReread) }),
        };

    private Step OnFound(RegistrarState s, ImmutableArray<MetadataEntry> entries)
    {
        // If two reads were in flight, the second one can show a change that no watch will report.
        if (s.Phase is RegistrarPhase.Registered or RegistrarPhase.Waiting)
            s = s with { Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.MustReread) };
        if (s.Phase != RegistrarPhase.Looking) return new(s, [], "this read is outdated");
        if (entries[0].Node is not { Value: ClusterIdZnode cluster }) return CreateClusterId(s);
        if (s.Cluster is not null && s.Cluster != cluster.Id)
            return Refuse(s,
                $"The data folder belongs to cluster {s.Cluster}, but the ensemble serves cluster {cluster.Id}.");
        return Join(s, cluster.Id).Then(s => OnOwnEntry(s, entries[1].Node));
    }

    /// <summary>ZooKeeper has no cluster id yet, so this broker stores one: the id from its data folder, or else a new
    /// id. The write fails if another broker is faster.</summary>
    [Rule("CTRL-REG-1")]
    protected virtual Step CreateClusterId(RegistrarState s) => new(
        s with { Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.NoCluster) },
        [new Write([new CreateEntry(MetadataKey.Cluster, new ClusterIdZnode(s.Cluster ?? settings.NewCluster))])]);

    private static Step Join(RegistrarState s, string cluster) =>
        s.Cluster is null ? new(s with { Cluster = cluster }, [new JoinCluster(cluster)]) : new(s, []);

    private Step OnOwnEntry(RegistrarState s, MetadataNode? node)
    {
        var gone = s.Epoch != BrokerEpoch.Unknown && node?.Czxid != s.Epoch.Value
            ? new Step(s with { Epoch = BrokerEpoch.Unknown }, [new Unregistered("the registration has disappeared")])
            : new Step(s, []);
        if (node is null) return gone.Then(Register);
        var registration = (BrokerRegistration)node.Value;
        if (IsOwn(s, node) && node.IsOverwrittenRegistration()) return gone.Then(s => RemoveStale(s, node));
        if (IsOwn(s, node)) return gone.Then(s => OnOwnFound(s, new(node.Czxid), registration));
        return IsFromOldSession(registration)
            ? gone.Then(s => RemoveStale(s, node))
            : gone.Then(s => AwaitFreeId(s, registration));
    }

    /// <summary>Returns whether the broker's registration znode belongs to its current ZooKeeper session. The znode is
    /// ephemeral, so it lasts only as long as the session that created it.</summary>
    [Rule("CTRL-REG-2")]
    protected virtual bool IsOwn(RegistrarState s, MetadataNode node) => node.Owner == s.Session;

    /// <summary>Returns whether this broker created the given registration in an earlier ZooKeeper session. A broker
    /// recognizes its own registrations by the data folder that they name.</summary>
    [Rule("CTRL-REG-3")]
    protected virtual bool IsFromOldSession(BrokerRegistration registration) =>
        settings.Directory.Length > 0 && registration.Directory == settings.Directory;

    /// <summary>Deletes a stale registration of this broker, so that the broker can register again. A registration is
    /// stale if it is left over from an earlier session, or if the controller has overwritten it by mistake.</summary>
    [Rule("CTRL-REG-3")]
    protected virtual Step RemoveStale(RegistrarState s, MetadataNode node) =>
        new(s with { Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.StaleFound) },
            [new Write([new RemoveEntry(OwnKey, node.Version)])]);

    /// <summary>Makes this broker wait for a while, because its broker id is already registered in ZooKeeper. The
    /// existing registration may be about to disappear.</summary>
    [Rule("CTRL-REG-4")]
    protected virtual Step AwaitFreeId(RegistrarState s, BrokerRegistration registration)
    {
        var waiting = s with { Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.IdTaken), IsIdTaken = true };
        return s.IsIdTaken ? new(waiting, []) : new(waiting, [new SetAlarm(new RegistrationDue(), settings.IdWaitMs)]);
    }

    private Step OnDue(RegistrarState s)
    {
        if (s.Phase != RegistrarPhase.Waiting)
            return new(s with { IsIdTaken = false }, [], "no other registration uses this broker's id");
        return Refuse(s, $"Another live broker uses broker.id={settings.Me}. Give each broker its own id.");
    }

    private static Step Refuse(RegistrarState s, string why) =>
        new(s with { Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.Conflict) }, [new Refuse(why)]);

    /// <summary>Registers this broker in ZooKeeper. The registration lists any partitions for which the broker has lost
    /// records.</summary>
    [Rule("CTRL-REG-5")]
    protected virtual Step Register(RegistrarState s)
    {
        var registration = new BrokerRegistration(settings.Endpoints, s.TailKept, settings.Directory, settings.JmxPort)
        {
            IsRestart = s.IsRestart,
            Flushes = s.Flushes && !s.TailKept,
            Lost = LostOf(s),
            Rack = settings.Rack,
        };
        var phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.NothingFound);
        return MarkTailOnce(s with { Phase = phase, IsIdTaken = false })
            .Then(new Write([new CreateEntry(OwnKey, registration, Ephemeral: true)]));
    }

    /// <summary>Returns the partitions whose logs have lost acknowledged records. The broker lists these partitions in
    /// its registration.</summary>
    [Rule("CTRL-DISK-1")]
    protected virtual LostLogs LostOf(RegistrarState s) => s.Lost;

    private static Step MarkTailOnce(RegistrarState s) => s is { TailKept: true, IsTailMarked: false }
        ? new(s with { IsTailMarked = true }, [new MarkTailKept()])
        : new(s, []);

    private Step OnWrote(RegistrarState s, Wrote m) => s.Phase switch
    {
        RegistrarPhase.Registering when m.Error == MetadataError.None => OnCreated(s, new(m.Zxid)),
        RegistrarPhase.Registering or RegistrarPhase.Clearing or RegistrarPhase.Founding =>
            ReadWatched(s with { Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.MustReread) }),
        _ => new(s, [], "no write was in flight"),
    };

    /// <summary>Called when the broker has created its registration znode. The broker reads the znode back, and watches
    /// it for changes.</summary>
    private Step OnCreated(RegistrarState s, BrokerEpoch epoch)
    {
        var created = s with { Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.MustReread), Epoch = epoch };
        return new Step(created, [new Registered(epoch)]).Then(ReadWatched);
    }

    /// <summary>Called when the broker finds its own registration znode in ZooKeeper. The broker adopts the znode's
    /// contents, which the controller may have changed.</summary>
    private Step OnOwnFound(RegistrarState s, BrokerEpoch epoch, BrokerRegistration registration)
    {
        var registered = s with
        {
            Phase = RegistrarPhases.After(s.Phase, RegistrarTrigger.OwnFound),
            Epoch = epoch,
            TailKept = registration.TailKept,
            IsRestart = registration.IsRestart,
            Lost = registration.Lost,
        };
        var marked = MarkTailOnce(registered);
        return s.Epoch == epoch ? marked : marked.Then(new Registered(epoch));
    }
}
