using Reference.Labs.Judging;
using Reference.Zab;
using static Reference.Labs.Judging.EnsembleSearches;
using static Reference.Labs.Judging.Examiner;
using static Reference.Worlds.Zoo.ZooWorlds;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Labs;

/// <summary>The lab <c>commit</c>: when a proposal is acknowledged, committed and applied.</summary>
public interface ICommit : ISolution
{
    /// <summary>Returns up to where a follower acknowledges, or zero to stay silent.</summary>
    Zxid Acknowledge(Zxid received, Zxid onDisk);

    /// <summary>Returns up to where the leader commits.</summary>
    Zxid CommitPoint(Proposals leader);

    /// <summary>Returns the transactions of its log that a server applies now, in their order.</summary>
    IEnumerable<Zxid> Apply(IReadOnlyList<Zxid> log, Zxid applied, Zxid committed);
}

/// <summary>What a leader knows of its proposals.</summary>
/// <param name="Servers">The size of the ensemble, with the leader and the servers that are down.</param>
/// <param name="Acknowledged">The last acknowledgement of each follower that is connected.</param>
public sealed record Proposals(
    int Servers, Zxid Committed, Zxid Proposed, Zxid OnDisk, IReadOnlyList<Zxid> Acknowledged)
{
    public override string ToString() => $"Servers {Servers}, Committed {Committed}, Proposed {Proposed}, "
        + $"OnDisk {OnDisk}, Acknowledged {Text(Acknowledged)}";
}

internal sealed class CommitLab(PeerSettings settings, ICommit solution, Asker asker) : LabPeer(settings, asker)
{
    public static Trials Of(ICommit solution) => (examiner, checks) =>
    {
        var searches = new EnsembleSearches(
            settings => new CommitLab(settings, solution, new(examiner, settings.Self.Value)), checks);
        var old = Disk(1, 1, (1, 1), (1, 2));
        return
        [
            Explore("3 servers, 2 proposals", searches.Appointed(3, proposals: 2)),
            Explore("2 servers in a later epoch", searches.Appointed(2, proposals: 3) with { Disks = [old, old] }),
            searches.WalkAppointed(5),
            searches.Walk(3, runs: 20),
            searches.Walk(4, runs: 12),
            searches.Walk(5, runs: 12),
            searches.Recover(),
        ];
    };

    protected override Step OnPropose(NodeState s, NodeId from, Propose m)
    {
        var step = base.OnPropose(s, from, m);
        if (step is not { Ignored: null, State.Following.Stage: >= FollowerStage.Entered }) return step;
        var (history, unwritten) = (s.Durable.History, s.Outstanding.Writes.Count(write => write is Append));
        if (unwritten > history.Entries.Count) return step; // a snapshot has overtaken the log
        var onDisk = unwritten == history.Entries.Count ? history.Base : history.Entries[^(unwritten + 1)].Zxid;
        var point = Acknowledged(m.Zxid, onDisk);
        return point > onDisk ? step.Then(n => base.AnswerPropose(n, point)) : step;
    }

    protected override Step AnswerPropose(NodeState s, Zxid zxid) =>
        Acknowledged(s.LastZxid, zxid) is var point && point > Zxid.Zero ? base.AnswerPropose(s, point) : new(s, []);

    /// <summary>Asks until the answer stays, so a solution may commit one transaction at a time.</summary>
    protected override Zxid CommitPoint(NodeState s)
    {
        var leader = new Proposals(Members.Count, s.Committed, s.LastZxid, s.Leading!.Position,
            [.. s.Leading.Learners.Where(l => l.Stage >= LearnerStage.Synchronized).Select(l => l.Position)]);
        var point = Asker.Ask($"CommitPoint({leader})", () => solution.CommitPoint(leader),
            zxid => zxid <= s.Committed || s.Durable.History.Contains(zxid), "there is no such proposal");
        return point > s.Committed ? CommitPoint(s with { Committed = point }) : s.Committed;
    }

    protected override Step DeliverCommitted(NodeState s)
    {
        if (s.Committed <= s.Delivered) return new(s, []);
        var entries = s.Durable.History.Entries;
        IReadOnlyList<Zxid> log = [.. entries.Select(entry => entry.Zxid)];
        var chosen = Asker.Ask($"Apply({Text(log)}, {s.Delivered}, {s.Committed})",
            () => solution.Apply(log, s.Delivered, s.Committed).Take(log.Count + 1).ToList(),
            all => all.TrueForAll(log.Contains), "a server can apply only what its log has");
        return new(s with { Delivered = chosen.Append(s.Delivered).Max() },
            [.. chosen.Select(zxid => new Deliver(zxid, entries.First(entry => entry.Zxid == zxid).Txn))]);
    }

    private Zxid Acknowledged(Zxid received, Zxid onDisk) =>
        Asker.Ask($"Acknowledge({received}, {onDisk})", () => solution.Acknowledge(received, onDisk));
}
