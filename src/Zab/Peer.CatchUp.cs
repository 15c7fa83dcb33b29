// Catch-up reuses two of ZAB's messages in the opposite direction. These aliases name what they mean there.
using EndOfHistory = Reference.Zab.NewLeader;
using HistoryRequest = Reference.Zab.AckEpoch;

namespace Reference.Zab;

/// <summary>The rules for catch-up, which a leader uses if its history is too old. It may be the only server that can
/// reach a quorum, so it copies the most recent history among its followers, steps down, and is elected
/// again.</summary>
/// <remarks>The copy uses the messages of normal synchronization, in the opposite direction. The leader can't continue
/// in the same epoch, because the copied history may have other members, or show that a server lost its promise along
/// with its disk (ZAB-VOTE-3).</remarks>
public partial class Peer
{
    /// <summary>Returns whether this leader may copy the history of a follower that is ahead of it. The whole ensemble
    /// waits for the copy, so only a leader that was elected while backing off may do this. In addition, either the
    /// follower has voted for this leader, or the leader has a failure on its count.</summary>
    /// <remarks>A restored leader may not, because it would enter the follower's epoch, and no longer count as
    /// restored.</remarks>
    [Rule("ZAB-DISC-10")]
    protected virtual bool MayCatchUpWith(NodeState s, NodeId follower) =>
        s.IsBackingOff && !s.Durable.IsRestored && (Supporters(s).Contains(follower) || s.Failures > 0);

    [Rule("ZAB-DISC-10")]
    private static Leading WithFollowerAhead(Leading term, NodeId follower, AckEpoch m) => term with
    {
        // Break ties by server id. GiveUpEpoch tries these followers in turn, and could skip one if their order varied.
        Ahead = [.. term.Ahead.Add(new(follower, m.CurrentEpoch, m.LastZxid))
            .OrderByDescending(Recency).ThenBy(history => history.Candidate)],
    };

    /// <summary>Handles an epoch that can't begin. The leader asks a follower for its more recent history, or steps
    /// down if no follower's history is recent enough. After each failure it asks the next suitable follower, because
    /// the previous one may be unable to send.</summary>
    [Rule("ZAB-DISC-9"), Rule("ZAB-DISC-10")]
    protected virtual Step GiveUpEpoch(NodeState s)
    {
        var sources = s.Leading!.Ahead.Where(history => IsRecentEnough(s, history)).ToList();
        if (sources is []) return Leave(s, "a quorum answered NEWEPOCH, but too few servers promised the epoch");
        var source = sources[s.Failures % sources.Count];
        return new(s with { Leading = s.Leading with { MostRecent = source, CatchUp = FollowerStage.Awaiting } },
            [new Send(source.Candidate, HistoryRequestOf(s))]);
    }

    private HistoryRequest HistoryRequestOf(NodeState s) => AckEpochOf(s, promised: false);

    /// <summary>Returns whether the servers that have answered NEWEPOCH still form a quorum after excluding the
    /// followers whose history is more recent than <paramref name="history"/>.</summary>
    private bool IsRecentEnough(NodeState s, Vote history) => IsQuorum(s, Voters(s.Leading!)
        .Where(l => l.Stage == LearnerStage.Promised).Select(l => l.Id).Append(Self)
        .Except(s.Leading!.Ahead.TakeWhile(other => Recency(other) != Recency(history)).Select(v => v.Candidate)));

    private static (int, Zxid) Recency(Vote history) => (history.CurrentEpoch, history.LastZxid);

    /// <summary>A follower sends its history to a leader that asks for it. The last message names its current epoch.
    /// </summary>
    [Rule("ZAB-DISC-10")]
    protected virtual Step OnHistoryWanted(NodeState s, NodeId from, HistoryRequest m) =>
        AwaitsHistory(s, from)
            ? new(s with { Following = s.Following! with { HasSentHistory = true } },
                HistoryFor(s, from, m.LastZxid, m.EpochEnds, s.Durable.CurrentEpoch))
            : Ignore(s, "the sender is not a leader that may ask for this server's history");

    /// <summary>Applies one message of the history that the leader is copying. Like a synchronizing follower, the
    /// leader never truncates delivered transactions, and writes <c>currentEpoch</c> last. Nothing waits for these
    /// writes, because the leader's next epoch reaches the disk after them.</summary>
    [Rule("ZAB-DISC-11")]
    protected virtual Step CopyHistory(NodeState s, Message message)
    {
        var source = s.Leading!.MostRecent!.Value;
        var begun = s with { Leading = s.Leading with { CatchUp = FollowerStage.Receiving } };
        var step = (s.Leading.CatchUp, message) switch
        {
            (FollowerStage.Awaiting, Diff m) when m.From == s.LastZxid => new(begun, []),
            (FollowerStage.Awaiting, Trunc m) when m.To >= s.Delivered && s.Durable.History.Contains(m.To) =>
                TruncateTo(begun, m.To),
            (FollowerStage.Awaiting, Snap m) when m.Zxid >= s.LastZxid =>
                Install(begun with { Committed = m.Zxid, Delivered = m.Zxid }, m).Then(new Restore(m.Zxid, m.Content)),
            (FollowerStage.Receiving, Propose m) when s.LastZxid.IsFollowedBy(m.Zxid) =>
                Write(s, new Append(m.Zxid, m.Txn)),
            (FollowerStage.Receiving, EndOfHistory) when s.LastZxid == source.LastZxid =>
                Write(Excused(s), new EnterEpoch(source.CurrentEpoch))
                    .Then(n => Leave(n, "the leader has copied a more recent history, and needs a new epoch")),
            _ => Leave(s, "the follower's history doesn't fit the leader's"),
        };
        if (step.State.Leading is not null && !MayLead(step.State))
            step = step.Then(n => Leave(n, "the copied history doesn't have this server as a voter"));
        return step with { State = AbandonWrites(step.State) };
    }

    private static bool CopiesFrom(NodeState s, NodeId follower) =>
        s.Leading is { CatchUp: not null, MostRecent.Candidate: var source } && source == follower;
}
