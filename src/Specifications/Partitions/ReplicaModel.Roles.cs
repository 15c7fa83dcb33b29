using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Models how a correct replica handles the controller's commands, such as the commands to lead or follow
/// (REPL-ROLE, REPL-LEAD).</summary>
internal sealed partial record ReplicaModel
{
    public ReplicaPhase Phase { get; private set; } = ReplicaPhase.Offline;

    /// <summary>The latest leader epoch that the replica knows from the controller or from its disk.</summary>
    public LeaderEpoch Epoch { get; private set; }

    /// <summary>The latest partition state that the replica knows. Null before the controller's first command, and
    /// after the replica is deleted.</summary>
    public PartitionState? Partition { get; private set; }

    public BrokerSet Replicas { get; private set; } = [];

    public bool Leads => Phase == ReplicaPhase.Leading;

    public bool Follows => Phase is ReplicaPhase.Truncating or ReplicaPhase.Fetching;

    private void Obey(LeaderAndIsrReceived command)
    {
        var state = command.State;
        var isLastResort = state.LeaderEpoch > Epoch && Candidates(state).All(broker => broker == Me);

        if (state.LeaderEpoch < Epoch) Refuse(ReplicaError.StaleControllerEpoch);
        else if (state.LeaderEpoch == Epoch && Phase != ReplicaPhase.Offline) KeepRole(command);
        else if (state.Leader == Me && MayLackRecords && !isLastResort) Refuse(ReplicaError.StorageError);
        else TakeRole(command);
    }

    /// <summary>Returns the brokers that the controller can elect as the next leader.</summary>
    private static IEnumerable<BrokerId> Candidates(PartitionState state) => state.Isr.Concat(state.Elr);

    private void KeepRole(LeaderAndIsrReceived command)
    {
        if (command.State.Leader != Partition!.Leader) return;
        AdoptIfNewer(command.State);
        Replicas = command.Replicas;
        if (Leads) TrackFollowers(command.NowMs);
    }

    private void AdoptIfNewer(PartitionState state)
    {
        if (state.Version > Partition!.Version) Partition = state;
    }

    private void TakeRole(LeaderAndIsrReceived command)
    {
        var resumes = command.State.LeaderEpoch == Epoch;
        (Partition, Replicas, Epoch) = (command.State, command.Replicas, command.State.LeaderEpoch);
        if (!Candidates(Partition).Contains(Me)) MayLackRecords = false;

        if (Partition.Leader == Me) Lead(command.NowMs, resumes);
        else if (Partition.Leader == BrokerId.None) Resign(ReplicaPhase.Leaderless);
        else Follow();
        if (Leads || Follows) Expect(new SetAlarm(ReplicaAlarm.Checkpoint));
    }

    private void Lead(long nowMs, bool resumes)
    {
        (Phase, Log, EndAtElection) = (ReplicaPhase.Leading, Log.Enter(Epoch), Log.End);
        (MayLackRecords, IsIncomplete) = (false, false);
        (Followers, StoreRequest, _possibleIsr) = ([], null, resumes ? Replicas : []);
        TrackFollowers(nowMs);
        Expect(new SetAlarm(ReplicaAlarm.LagCheck));
        if (resumes) AskStore(new ReadState(Epoch));
    }

    private void Follow()
    {
        Resign(ReplicaPhase.Truncating);
        if (IsIncomplete) ReplaceLog(0);
        IsIncomplete = false;
        ContinueFollowing(logsAgree: false);
    }

    private void Stop(StopReplicaReceived command)
    {
        if (command.LeaderEpoch != LeaderEpoch.None && command.LeaderEpoch < Epoch)
        {
            Refuse(ReplicaError.FencedLeaderEpoch);
            return;
        }
        Resign(ReplicaPhase.Offline);
        if (command.Delete) ForgetEverything();
    }

    private void ForgetEverything()
    {
        Expect(new DeleteLog());
        EmptyLogAt(0);
        (Partition, Replicas, Epoch) = (null, [], LeaderEpoch.None);
        (MayLackRecords, IsIncomplete) = (false, false);
    }

    private void Resign(ReplicaPhase next)
    {
        Answer(_ => true, ReplicaError.NotLeader);
        (Phase, Followers, StoreRequest, _idempotent) = (next, [], null, null);
    }

    private void Refuse(ReplicaError error) => Expect(new RefuseOrder(error, Why: ""));
}
