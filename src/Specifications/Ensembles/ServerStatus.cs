using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>The facts that a server reports about itself. The real server and its specification must agree on
/// them.</summary>
internal sealed record ServerStatus(
    Phase Phase, Standing Standing, int? Leader, int Epoch, bool IsEstablished, int Round, Vote Vote,
    bool MayVote, int AcceptedEpochOnDisk, int CurrentEpochOnDisk, Zxid Last, Zxid Committed, Zxid Applied)
{
    public static ServerStatus Of(ServerModel m) => new(
        m.Phase, m.Standing, m.Term.Leader, m.Term.Epoch, m.IsEstablished, m.Round, m.Vote,
        m.Disk.MayVote, m.Disk.AcceptedEpoch, m.Disk.CurrentEpoch, new(m.Log.Last), new(m.Applied), new(m.Applied));

    public static ServerStatus Of(NodeState s) => new(
        s.Phase, s.Standing, s.Leader?.Value, s.Epoch, s.IsEstablished, s.Round, s.Vote,
        s.HasVote, s.SyncedAcceptedEpoch, s.SyncedCurrentEpoch, s.LastZxid, s.Committed, s.Delivered);
}

/// <summary>The facts that a leader knows about one of its followers.</summary>
internal sealed record FollowerStatus(int Id, bool ServesClients, bool MayVote, bool IsLive, Zxid Acknowledged)
{
    public static IEnumerable<FollowerStatus> AllOf(ServerModel model) =>
        model.Leads ? model.Term.Dialogs.Select(dialog => Of(model.Term, dialog.Key, dialog.Value)) : [];

    public static IEnumerable<FollowerStatus> AllOf(NodeState state) => state.Leading?.Learners.Select(Of) ?? [];

    private static FollowerStatus Of(Term term, int id, Transcript dialog) => new(id, dialog.Has<UpToDate>(),
        ServerModel.MayVote(dialog), term.Live.Contains(id), new(ServerModel.Acknowledged(dialog)));

    private static FollowerStatus Of(Learner follower) => new(follower.Id.Value, follower.Stage == LearnerStage.Serving,
        follower.HasVote, follower.Heard, follower.Position);
}
