using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies when a broker becomes the controller, and when it resigns.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement Candidacy = new("CTRL-SEAT-1",
        "a broker that finds no controller tries to become the controller in the next epoch, if there is a next epoch");
    private static readonly Requirement Eviction = new("CTRL-SEAT-2",
        "a broker deletes the znode /controller of its own earlier session, or of a broker that refuses connections");
    private static readonly Requirement Resignation = new("CTRL-SEAT-3",
        "a controller resigns when it loses its connection to the ensemble, or learns that it was replaced");
    private static readonly Requirement Activation = new("CTRL-LOAD-2",
        "a new controller starts its work as soon as it has read all metadata");

    private long _session;
    private int _epoch;
    private int _epochVersion;

    private void Connect(long session)
    {
        Disconnect();
        (_session, Phase) = (session, ControllerPhase.Electing);
        RequireReadOfController();
    }

    private void Disconnect()
    {
        ForgetCluster();
        (_unanswered, Phase) = ([], ControllerPhase.Unconnected);
    }

    private void StepDown()
    {
        ForgetCluster();
        (_unanswered, Phase) = ([.. _unanswered.Select(_ => new Request(null))], ControllerPhase.Electing);
        RequireReadOfController();
    }

    private void ForgetCluster()
    {
        if (IsController) _required.Add(Resignation, new Resign(""));
        foreach (var call in _calls.Keys) EndCall(call, ErrorCode.NotController);
        foreach (var request in _shutdowns) AnswerShutdown(request, ErrorCode.NotController);
        (_brokers, _unreachable, _stopping) = ([], [], []);
        (_topics, _partitions, _deletionRequests) = (_topics.Clear(), [], []);
        _epoch = 0;
    }

    private void RequireReadOfController() =>
        RequireWatchedRead(Znodes.ControllerEpoch, Znodes.Controller, Znodes.ControllerEpoch);

    private void LearnOfControllerChange()
    {
        if (Phase == ControllerPhase.Standby) Phase = ControllerPhase.Electing;
        RequireReadOfController();
    }

    private void LearnWhoIsController(MetadataNode? owner, MetadataNode? epoch, bool isConsistent)
    {
        var isMine = owner?.Owner == _session;
        if ((IsController && isMine) || OperationsInFlight.Any(operation => operation.Key == Znodes.Controller)) return;

        if (IsController) StepDown();
        else if (!isConsistent) RequireReadOfController();
        else if (isMine) BecomeController(epoch!.Value, epoch.Version);
        else if (owner?.Value is ControllerZnode other) LearnOfOtherController(other.Broker, epoch);
        else if (epoch?.Value is ControllerEpochZnode { Epoch: int.MaxValue })
            _required.Add(Candidacy, new CannotElect());
        else RequireCandidacy(epoch);
    }

    private void RequireCandidacy(MetadataNode? epoch)
    {
        var create = new CreateEntry(Znodes.Controller, new ControllerZnode(settings.Me), Ephemeral: true);
        MetadataOperation raise = epoch?.Value is ControllerEpochZnode last
            ? new SetEntry(Znodes.ControllerEpoch, new ControllerEpochZnode(last.Epoch + 1), epoch.Version)
            : new CreateEntry(Znodes.ControllerEpoch, new ControllerEpochZnode(1));
        _required.Add(Candidacy, new Write([create, raise]));
        Phase = ControllerPhase.Electing;
    }

    private void LearnOfOtherController(BrokerId other, MetadataNode? epoch)
    {
        var isDead = other == settings.Me || _unreachable.Contains(other);
        _unreachable = [];
        if (isDead && epoch is not null)
        {
            _epochVersion = epoch.Version;
            RequireWrite(Eviction, Znodes.Remove(Znodes.Controller));
        }
        else Phase = ControllerPhase.Standby;
    }

    private void LearnElectionResult(MetadataOperation last, bool succeeded)
    {
        if (succeeded && last is CreateEntry first) BecomeController(first.Value, version: 0);
        else if (succeeded && last is SetEntry raise) BecomeController(raise.Value, raise.Version + 1);
        else RequireReadOfController();
    }

    private void BecomeController(MetadataValue epoch, int version)
    {
        (Phase, _unreachable) = (ControllerPhase.Loading, []);
        (_epoch, _epochVersion) = (((ControllerEpochZnode)epoch).Epoch, version);
        RequireWatchedRead(Znodes.Brokers, Znodes.Topics, Znodes.Deletions, Znodes.IsrChanges);
    }

    private void Activate()
    {
        Phase = ControllerPhase.Active;
        _required.Add(Activation, new Activate(_epoch));
        RequireWatchedRead(Znodes.PreferredElection);
        if (settings.AutoLeaderRebalance) RequireRebalanceTimer();
        foreach (var p in _partitions)
        {
            var leaderIsNewer = p.State is { } state && Find(state.Leader)?.Znode.Epoch.Value > p.Mzxid;
            Update(p with { Reasons = p.Reasons with { LeaderLeft = leaderIsNewer } });
        }
        foreach (var broker in _brokers) ConnectTo(broker.Znode);
    }
}
