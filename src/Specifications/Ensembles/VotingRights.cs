using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Checks that a follower sends nothing that its leader could wrongly count towards a quorum. For example, a
/// follower that has lost its data has no right to vote, and must not promise to join the leader's epoch.</summary>
internal static class VotingRights
{
    private static readonly Requirement
        Promises = new("ZAB-VOTE-1", "a follower promises to join an epoch only if its CEPOCH said that it may vote"),
        Votes = new("ZAB-ELECT-9", "a follower sends its leader no notification, which would count as a vote");

    public static Broken? Check(ServerModel sender, ImmutableArray<Effect> effects) =>
        effects.OfType<Send>().Select(send => Check(sender, send)).FirstOrDefault(broken => broken is not null);

    private static Broken? Check(ServerModel sender, Send send)
    {
        return send.Message switch
        {
            AckEpoch { Promised: true } => Promises.Check(ServerModel.MayVote(sender.DialogWith(send.To.Value)), Facts),
            Notification { Standing: Standing.Following } m => Votes.Check(m.Vote.Candidate != send.To, Facts),
            _ => null,
        };

        string Facts() => $"server {sender.Self} sends server {send.To} the message {send.Message}";
    }
}
