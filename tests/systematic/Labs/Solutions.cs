using Reference.Labs;
using Reference.Zab;

namespace Reference.Systematic.Labs;

// Each class is a right solution. The variant "other" is a second one, and every other variant has one mistake, which
// is named after the zoo's bug if there is one.

public sealed class Voter(string variant) : IVote
{
    public int EpochOfVote(int acceptedEpoch, int currentEpoch) => variant == "B10" ? acceptedEpoch : currentEpoch;

    public bool IsBetter(Vote vote, Vote other) => Rank(vote).CompareTo(Rank(other)) > (variant == "other" ? -1 : 0);

    public bool Counts(int roundOfVote, int ownRound) => variant == "A5" || roundOfVote == ownRound;

    public bool IsQuorum(int count, int servers) => variant switch
    {
        "A1" => 2 * count >= servers,
        "recursion" => !IsQuorum(count, servers),
        "hangs" => new ManualResetEvent(false).WaitOne(),
        "two" => count >= 2,
        "all" => count == servers,
        _ => 2 * count > servers,
    };

    private (int, Zxid, int) Rank(Vote vote) => (variant is "A3" or "A4" ? 0 : vote.CurrentEpoch,
        variant == "A3" ? Zxid.Zero : vote.LastZxid,
        variant switch { "other" => -vote.Candidate.Value, "ties" => 0, _ => vote.Candidate.Value });
}

public sealed class Committer(string variant) : ICommit
{
    public Zxid Acknowledge(Zxid received, Zxid onDisk) => variant switch
    {
        "C3" => received,
        "C17" when received.Epoch == onDisk.Epoch => received,
        _ => onDisk,
    };

    public Zxid CommitPoint(Proposals leader)
    {
        var copies = leader.Acknowledged.Append(variant == "C4" ? leader.Proposed : leader.OnDisk).ToList();
        var place = variant switch
        {
            "two" => 1,
            "all" => leader.Servers - 1,
            "connected" => copies.Count / 2,
            "slowest" => Math.Max(copies.Count - 1, leader.Servers / 2),
            "four" when leader.Servers == 5 => 3,
            _ => leader.Servers / 2,
        };
        if (variant != "other") return copies.OrderDescending().ElementAtOrDefault(place);
        return copies.Find(z => z > leader.Committed && z <= leader.OnDisk && copies.Count(c => c >= z) > place);
    }

    public IEnumerable<Zxid> Apply(IReadOnlyList<Zxid> log, Zxid applied, Zxid committed) =>
        variant == "C1" ? [committed] : log.Where(zxid => zxid > applied && zxid <= committed);
}

public sealed class Synchronizer(string variant) : ISync
{
    public Moment WritesEpoch =>
        variant switch { "A9" => Moment.CopyBegins, "B12" => Moment.UpToDate, _ => Moment.CopyEnds };

    public Moment Acknowledges =>
        variant switch { "B2" => Moment.CopyEnds, "late" => Moment.UpToDate, _ => Moment.OnDisk };

    public Moment Applies => variant == "B1" ? Moment.CopyEnds : Moment.UpToDate;

    public Zxid? CommonPoint(IReadOnlyList<Zxid> leader, IReadOnlyList<Zxid> followerEnds) => variant switch
    {
        "other" when followerEnds[^1] <= leader[0] => null,
        "last" => leader.Cast<Zxid?>().LastOrDefault(zxid => zxid <= followerEnds[^1]),
        _ => leader.Where(z => followerEnds.Any(end => end.Epoch == z.Epoch && end >= z)).Max(z => (Zxid?)z),
    };

    public int Keep(IReadOnlyList<Zxid> log, Zxid commonPoint) => variant switch
    {
        "B3" => log.Count,
        "counter" => Math.Min(log.Count, (int)commonPoint.Counter),
        "B4" => log.Count(zxid => zxid <= commonPoint) + 1,
        "B5" => log.Count(zxid => zxid < commonPoint),
        _ => log.Count(zxid => zxid <= commonPoint),
    };

    public bool Forwards(bool hasAcknowledged) => variant != "B13" || hasAcknowledged;

    public bool MayServe(int promised, int acknowledged, int servers) => variant switch
    {
        "all" => acknowledged == servers,
        "half" => acknowledged >= 2 && 2 * acknowledged >= servers,
        _ => 2 * (variant == "C2" ? promised : acknowledged) > servers,
    };
}

public sealed class Marker(string variant) : IWatermark
{
    public long HighWatermark(Copies copies) => variant switch
    {
        "majority" when 2 * copies.Isr.Count < copies.Ends.Count => 0,
        not ("D9" or "majority") when copies.Isr.Count < copies.MinInSync => 0,
        "other" when !copies.Isr.SequenceEqual(copies.ProposedIsr) => 0,
        "D6" => copies.ProposedIsr.Min(broker => copies.Ends[broker]),
        "D7" => copies.Isr.Min(broker => copies.Ends[broker]),
        "all" => copies.Ends.Values.Min(),
        _ => copies.Isr.Union(copies.ProposedIsr).Min(broker => copies.Ends[broker]),
    };

    public bool MayAcknowledge(long offset, LeaderLog log) => variant == "D10" || offset < log.HighWatermark;

    public long ReadableUpTo(LeaderLog log) =>
        variant switch { "D12" => log.End, "unread" => 0, _ => log.HighWatermark };

    public bool MayReportEnd(LeaderLog log) => variant == "D11" || log.HighWatermark >= log.EpochStart;

    public bool MayJoin(long followerEnd, LeaderLog log) => variant switch
    {
        "other" => followerEnd == log.End,
        "D5" => followerEnd >= log.HighWatermark,
        "closed" => false,
        _ => followerEnd >= Math.Max(log.HighWatermark, log.EpochStart),
    };
}

public sealed class Truncator(string variant) : ITruncation
{
    public Cut OnNewLeader(IReadOnlyList<int> log, int highWatermark) =>
        variant == "D1" ? new(highWatermark, false) : new(log.Count, variant != "other" || highWatermark < log.Count);

    public bool MayAnswer(int leaderEpoch, int followerEpoch) =>
        variant == "D3" || leaderEpoch == followerEpoch || (variant == "other" && leaderEpoch > followerEpoch);

    public Cut OnAnswer(IReadOnlyList<int> log, int epoch, int end)
    {
        var keep = log.Take(end).Count(stamp => stamp <= epoch);
        return variant switch
        {
            "other" => keep < log.Count ? new(log.Count - 1, true) : new(keep, false),
            "D2" => new(end, false),
            "once" => new(keep, false),
            "forever" => new(keep, true),
            _ => new(keep, keep > 0 && log[keep - 1] != epoch),
        };
    }
}

public sealed class Pinger(string variant) : IHeartbeats
{
    public Timers ChooseTimers(int delay, int deadline) => variant switch
    {
        "other" => new(delay == 0 ? 1 : 2, (deadline - delay - 1) / 2, deadline - delay - 2),
        "hasty" => new(1, 4, 4),
        "tight" when delay == 1 => new(1, 6, deadline),
        "patient" => new(1, 2 * delay + 4, deadline + 1),
        "lazy" => new(1, deadline - 2, 2 * delay + 4),
        _ => new(1, 2 * delay + 4, 2 * delay + 4),
    };

    public bool RestartsTimeout(int sender, int leader, bool isPing) =>
        variant == "C6" || (sender == leader && (isPing || variant != "other"));

    public bool StaysLeader(int heard, int connected, int servers) => variant switch
    {
        "C5" => true,
        "all" => heard + 1 == servers,
        "two" => heard > 0,
        "half" => heard > 0 && 2 * (heard + 1) >= servers,
        "four" => heard >= Math.Max(1, servers - 2),
        "linked" => 2 * (heard + 1) > connected + 1,
        "connected" => 2 * (connected + 1) > servers,
        _ => 2 * (heard + 1) > servers,
    };
}
