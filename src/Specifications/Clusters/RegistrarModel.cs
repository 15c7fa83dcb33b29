using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies how a broker registers in ZooKeeper (CTRL-REG). The broker's goal is to be registered with its
/// current session. After each read from ZooKeeper, the broker must take the next step towards this goal.</summary>
/// <param name="cluster">The cluster id in the broker's data folder, or null for a new folder.</param>
/// <param name="report">The registration that the broker must create.</param>
internal sealed class RegistrarModel(RegistrarSettings settings, string? cluster, BrokerRegistration report)
{
    private static readonly Requirement OneCluster = new("CTRL-REG-1",
        "a broker creates or adopts the cluster id, and refuses to serve another cluster");
    private static readonly Requirement KnowsItsEpoch = new("CTRL-REG-2",
        "a broker reports the beginning and the end of each of its registrations");
    private static readonly Requirement ClearsLeftovers = new("CTRL-REG-3",
        "a broker deletes the registration of its earlier session");
    private static readonly Requirement WaitsForItsId = new("CTRL-REG-4",
        "a broker whose id is taken waits for a limited time, and then stops");
    private static readonly Requirement Registers = new("CTRL-REG-5",
        "a broker watches its registration, and registers whenever its id is free");
    private static readonly Requirement MarksItsFolder = new("CTRL-REBOOT-2",
        "a broker marks its data folder once, as soon as it no longer has to report a power failure");
    private static readonly Requirement RepeatsItsReport = new("CTRL-REBOOT-4",
        "a broker deletes its registration if the content was meant for an earlier registration");

    private RequiredEffects _required = new();
    private MetadataOperation? _writing;
    private long _session;
    private BrokerEpoch _epoch = BrokerEpoch.Unknown;
    private bool _hasMarked;
    private bool _hasDeadline;

    /// <summary>Whether another broker is registered in ZooKeeper under this broker's id, as far as this broker
    /// knows.</summary>
    private bool _isIdTaken;

    public bool HasGivenUp { get; private set; }

    private MetadataKey OwnKey => Znodes.Broker(settings.Me);

    /// <summary>Checks that a broker has reacted correctly to one input while registering in ZooKeeper. <c>step</c> is
    /// the broker's actual reaction. Returns an updated copy of this object, and the requirement that the broker has
    /// violated, if any.</summary>
    public (RegistrarModel Model, Broken? Broken) After(Input input, Step<RegistrarState, Effect> step)
    {
        var next = (RegistrarModel)MemberwiseClone();
        next._required = new();
        if (!HasGivenUp) next.Learn(input);
        return (next, next._required.Compare(step.Effects)
            ?? KnowsItsEpoch.Same((next._session, next._epoch), (step.State.Session, step.State.Epoch)));
    }

    private void Learn(Input input)
    {
        if (input is Connected or Disconnected or Expired)
            (_session, _writing, _hasDeadline, _isIdTaken) = ((input as Connected)?.Session ?? 0, null, false, false);
        switch (input)
        {
            case Expired: LearnEpoch(BrokerEpoch.Unknown); break;
            case Connected: RequireRead(); break;
            case Changed changed when changed.Key == OwnKey && _session != 0 && _writing is null: RequireRead(); break;
            case Found found when _writing is null:
                LearnZnodes(found.Entries.ToDictionary(entry => entry.Key, entry => entry.Node));
                break;
            case AlarmFired when _isIdTaken: GiveUp(WaitsForItsId); break;
            case AlarmFired: _hasDeadline = false; break;
            case Wrote result:
                var hasRegistered = _writing is CreateEntry { Ephemeral: true } && result.Error == MetadataError.None;
                if (hasRegistered) LearnEpoch(new(result.Zxid));
                RequireRead();
                break;
        }
    }

    private void LearnZnodes(Dictionary<MetadataKey, MetadataNode?> znodes)
    {
        _isIdTaken = false;
        if (znodes[Znodes.Cluster]?.Value is not ClusterIdZnode stored)
        {
            RequireWrite(OneCluster,
                new CreateEntry(Znodes.Cluster, new ClusterIdZnode(cluster ?? settings.NewCluster)));
            return;
        }
        if (cluster is null) _required.Add(OneCluster, new JoinCluster(stored.Id));
        cluster ??= stored.Id;
        if (cluster == stored.Id) LearnRegistration(znodes[OwnKey]);
        else GiveUp(OneCluster);
    }

    private void LearnRegistration(MetadataNode? node)
    {
        if (node?.Owner == _session && node.IsOverwritten())
        {
            if (node.Czxid != _epoch.Value) LearnEpoch(BrokerEpoch.Unknown);
            RequireWrite(RepeatsItsReport, new RemoveEntry(OwnKey, node.Version));
            return;
        }
        LearnEpoch(node?.Owner == _session ? new(node.Czxid) : BrokerEpoch.Unknown);
        if (node?.Value is not BrokerRegistration found)
        {
            RequireTailMark();
            RequireWrite(Registers, new CreateEntry(OwnKey, report, Ephemeral: true));
            _hasDeadline = false;
        }
        else if (node.Owner == _session)
        {
            if (!found.ReportsLoss()) report = report.WithoutLoss();
            RequireTailMark();
        }
        else if (found.Directory == "" || found.Directory != settings.Directory)
        {
            if (!_hasDeadline) _required.Add(WaitsForItsId, new SetAlarm(new RegistrationDue(), settings.IdWaitMs));
            (_hasDeadline, _isIdTaken) = (true, true);
        }
        else RequireWrite(ClearsLeftovers, new RemoveEntry(OwnKey, node.Version));
    }

    private void LearnEpoch(BrokerEpoch epoch)
    {
        if (epoch == _epoch) return;
        if (_epoch != BrokerEpoch.Unknown) _required.Add(KnowsItsEpoch, new Unregistered(""));
        if (epoch != BrokerEpoch.Unknown) _required.Add(KnowsItsEpoch, new Registered(epoch));
        _epoch = epoch;
    }

    private void RequireRead()
    {
        (_writing, _isIdTaken) = (null, false);
        _required.Add(Registers, new Watch([OwnKey]));
        _required.Add(Registers, new Read([OwnKey]));
        _required.Add(OneCluster, new Read([Znodes.Cluster]));
    }

    private void RequireWrite(Requirement requirement, MetadataOperation operation)
    {
        _required.Add(requirement, new Write([operation]));
        _writing = operation;
    }

    private void RequireTailMark()
    {
        if (_hasMarked || !report.TailKept) return;
        _required.Add(MarksItsFolder, new MarkTailKept());
        _hasMarked = true;
    }

    private void GiveUp(Requirement requirement)
    {
        _required.Add(requirement, new Refuse(""));
        HasGivenUp = true;
    }
}
