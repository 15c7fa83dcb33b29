using Reference.Labs;
using Reference.Zab;

// README.md has the task. Replace the answers below, and let "dotnet run" judge them.
public sealed class MyVote : IVote
{
    // Which epoch does a server name in its vote for itself?
    public int EpochOfVote(int acceptedEpoch, int currentEpoch) => 0;

    // Does a server give up the other vote for this one? Each has a Candidate, a CurrentEpoch and a LastZxid.
    public bool IsBetter(Vote vote, Vote other) => false;

    // Does a candidate count a vote that was cast for it in that round?
    public bool Counts(int roundOfVote, int ownRound) => false;

    // May so many of all servers decide? The count includes the candidate.
    public bool IsQuorum(int count, int servers) => false;
}
