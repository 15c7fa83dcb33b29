using Reference.Labs;
using Reference.Zab;

// README.md has the task. Replace the answers below, and let "dotnet run" judge them.
public sealed class MySync : ISync
{
    // Which is the last zxid that the leader shares with a follower? With null, it sends a snapshot.
    public Zxid? CommonPoint(IReadOnlyList<Zxid> leader, IReadOnlyList<Zxid> followerEnds) => Zxid.Zero;

    // How many transactions of its log does the follower keep?
    public int Keep(IReadOnlyList<Zxid> log, Zxid commonPoint) => log.Count;

    // When does the follower do each of these: at CopyBegins, CopyEnds, OnDisk or UpToDate?
    public Moment WritesEpoch => Moment.CopyBegins;
    public Moment Acknowledges => Moment.CopyBegins;
    public Moment Applies => Moment.CopyBegins;

    // Does the leader commit its history, and begin to serve? Both counts can include the leader.
    public bool MayServe(int promised, int acknowledged, int servers) => false;

    // Does a new proposal go to a follower to which the leader has sent its history?
    public bool Forwards(bool hasAcknowledged) => false;
}
