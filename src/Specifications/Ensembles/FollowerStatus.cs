using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>The facts that a leader knows about one of its followers.</summary>
internal sealed record FollowerStatus(int Id, bool ServesClients, bool MayVote, bool IsLive, Zxid Acknowledged)
{
    public static IEnumerable<FollowerStatus> AllOf(ServerModel model) =>
        model.Leads ? model.Term.Dialogs.Select(dialog => Of(model.Term, dialog.Key, dialog.Value)) : [];

    public static IEnumerable<FollowerStatus> AllOf(NodeState state) => state.Leading?.Learners.Select(Of) ?? [];

    private static FollowerStatus Of(Term term, int id, Transcript dialog) => new(id, dialog.Has<UpToDate>(),
        ServerModel.MayVote(dialog), term.Live.Contains(id), new(ServerModel.Acknowledged(dialog)));

    private static FollowerStatus Of(Learner follower) => new(follower.Id.Value, follower.Stage == LearnerStage.Serving,
        follower.HasVote, follower.WasHeardFrom, follower.Position);
}
