using Reference.Labs;
using Reference.Zab;

// README.md has the task. Replace the answers below, and let "dotnet run" judge them.
public sealed class MyCommit : ICommit
{
    // Up to where does a follower acknowledge? With Zxid.Zero, it stays silent.
    public Zxid Acknowledge(Zxid received, Zxid onDisk) => Zxid.Zero;

    // Up to where does the leader commit? It knows Servers, Committed, Proposed, OnDisk and Acknowledged.
    public Zxid CommitPoint(Proposals leader) => leader.Committed;

    // Which transactions of its log does a server apply now, and in which order?
    public IEnumerable<Zxid> Apply(IReadOnlyList<Zxid> log, Zxid applied, Zxid committed) => [];
}
