using Reference.Labs.Judging;
using Reference.Zab;
using static Reference.Labs.Judging.EnsembleSearches;
using static Reference.Labs.Judging.Examiner;
using static Reference.Worlds.Zoo.ZooWorlds;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Labs;

/// <summary>The lab <c>sync</c>: how a follower gets a new leader's history.</summary>
public interface ISync : ISolution
{
    /// <summary>When a follower begins to write the leader's epoch as its current epoch.</summary>
    Moment WritesEpoch { get; }

    /// <summary>When a follower acknowledges the leader's history.</summary>
    Moment Acknowledges { get; }

    /// <summary>When a follower begins to apply that history.</summary>
    Moment Applies { get; }

    /// <summary>Returns the last zxid that the leader shares with a follower, or null to send a snapshot.</summary>
    Zxid? CommonPoint(IReadOnlyList<Zxid> leader, IReadOnlyList<Zxid> followerEnds);

    /// <summary>Returns how many transactions of its log a follower keeps.</summary>
    int Keep(IReadOnlyList<Zxid> log, Zxid commonPoint);

    /// <summary>Returns whether a new proposal goes to a follower to which the leader has sent its history.</summary>
    bool Forwards(bool hasAcknowledged);

    /// <summary>Returns whether the leader commits its history, and begins to serve.</summary>
    bool MayServe(int promised, int acknowledged, int servers);
}

/// <summary>The moments of a follower's synchronization, in their order.</summary>
public enum Moment
{
    /// <summary>DIFF, TRUNC or SNAP arrives.</summary>
    CopyBegins,

    /// <summary>NEWLEADER arrives, behind the last transaction of the history.</summary>
    CopyEnds,

    /// <summary>All writes that began at <see cref="CopyEnds"/> or earlier have finished.</summary>
    OnDisk,

    /// <summary>UPTODATE arrives.</summary>
    UpToDate,
}

internal sealed class SyncLab(PeerSettings settings, ISync solution, Asker asker) : LabPeer(settings, asker)
{
    /// <summary>Ordered by how recent they are, so each can lead those before it.</summary>
    private static readonly Durable[] Disks =
    [
        Disk(0, 0), Disk(1, 1, (1, 1)), Disk(1, 1, (1, 1), (1, 2), (1, 3)), Disk(2, 2, (1, 1), (2, 1)),
        Disk(2, 2, (1, 1), (2, 1), (2, 2), (2, 3)), Disk(3, 3, (1, 1), (1, 2), (3, 1)),
        Disk(4, 4, (1, 1), (2, 1), (2, 2), (4, 1)), Disk(5, 5, (5, 1)),
    ];

    private Moment WritesEpoch => When(nameof(ISync.WritesEpoch), () => solution.WritesEpoch);

    public static Trials Of(ISync solution) => (examiner, checks) =>
    {
        var searches = new EnsembleSearches(
            settings => new SyncLab(settings, solution, new(examiner, settings.Self.Value)), checks);
        return
        [
            .. from leader in Disks.Index().Skip(1)
               from follower in Disks[..(leader.Index + 1)]
               select Explore("2 servers with their own histories",
                   searches.Appointed(2, proposals: 0) with { Disks = [leader.Item, follower] }),
            .. from late in Disks[1..3]
               select Explore("3 servers, 1 proposal, 1 snapshot",
                   searches.Appointed(3, proposals: 1, snapshots: 1) with { Disks = [Disks[3], Disks[3], late] }),
            // This one is slow, and only shows the harm of steps that the model has refused.
            .. checks.IsEmpty ? [] : (Trial[])[Explore("3 servers, 2 epochs",
                searches.Appointed(3, proposals: 0) with { Rounds = 2, Disks = [Disks[1], Disks[1], Disk(1, 1)] })],
            searches.WalkAppointed(5),
            searches.Walk(3, runs: 20),
            searches.Walk(4, runs: 12),
            searches.Walk(5, runs: 8),
            searches.Recover(),
        ];
    };

    protected override Zxid? CommonPoint(History history, ImmutableArray<Zxid> ends)
    {
        IReadOnlyList<Zxid> leader = [history.Base, .. history.Entries.Select(entry => entry.Zxid)];
        return Asker.Ask($"CommonPoint({Text(leader)}, {Text(ends)})", () => solution.CommonPoint(leader, ends));
    }

    protected override Step TruncateTo(NodeState s, Zxid zxid)
    {
        IReadOnlyList<Zxid> log = [.. s.Durable.History.Entries.Select(entry => entry.Zxid)];
        var kept = Asker.Ask($"Keep({Text(log)}, {zxid})", () => solution.Keep(log, zxid),
            count => count >= 0 && count <= log.Count, "it must lie between 0 and the log's length");
        return kept == log.Count ? new(s, []) : base.TruncateTo(s, kept == 0 ? s.Durable.History.Base : log[kept - 1]);
    }

    protected override bool ReceivesProposals(Learner learner)
    {
        var hasAcknowledged = learner.Stage >= LearnerStage.Synchronized;
        return base.ReceivesProposals(learner)
            && Asker.Ask($"Forwards({Text(hasAcknowledged)})", () => solution.Forwards(hasAcknowledged));
    }

    protected override Step Establish(NodeState s)
    {
        var term = s.Leading!;
        var (promised, acknowledged) = (term.Promises.Distinct().Count(), term.Acks.Distinct().Count());
        if (!Asker.Ask($"MayServe({promised}, {acknowledged}, {Members.Count})",
            () => solution.MayServe(promised, acknowledged, Members.Count))) return new(s, []);

        // The core counts too, so it is shown the acknowledgements of all.
        return base.Establish(s with { Leading = term with { Acks = [.. Members] } })
            .Then(n => new(n with { Leading = n.Leading! with { Acks = term.Acks } }, []));
    }

    protected override Step StartReceiving(NodeState s) => base.StartReceiving(s).Then(n => At(Moment.CopyBegins, n));

    protected override Step OnNewLeader(NodeState s, NodeId from, NewLeader m)
    {
        var step = base.OnNewLeader(s, from, m);
        if (step is not { Ignored: null, State.Following: { } following }) return step;

        // The core learns of the moment OnDisk from the write of an epoch, so there always is one.
        var epoch = WritesEpoch == Moment.CopyEnds ? m.Epoch : s.Durable.CurrentEpoch;
        return Write(s with { Following = following }, new EnterEpoch(epoch)).Then(n => At(Moment.CopyEnds, n));
    }

    protected override Step AnswerNewLeader(NodeState s) => s.Outstanding.Writes.Any(write => write is EnterEpoch)
        ? new(s, [])
        : At(Moment.OnDisk, base.AnswerNewLeader(s).State);

    protected override Step OnUpToDate(NodeState s, NodeId from, UpToDate m) =>
        base.OnUpToDate(s, from, m) is var step && step.Ignored is null ? step.Then(n => At(Moment.UpToDate, n)) : step;

    private Step At(Moment now, NodeState s)
    {
        var (step, last) = (new Step(s, []), now == Moment.CopyBegins ? s.LastZxid : s.Following!.Target);
        if (WritesEpoch == now && now != Moment.CopyEnds) step = Write(s, new EnterEpoch(s.Epoch));
        if (When(nameof(ISync.Acknowledges), () => solution.Acknowledges) == now)
            step = step.Then(new Send(s.Vote.Candidate, new AckNewLeader(s.Epoch, last)));
        return When(nameof(ISync.Applies), () => solution.Applies) == now && now != Moment.UpToDate
            ? step.Then(n => DeliverCommitted(n with { Committed = last }))
            : step;
    }

    private Moment When(string name, Func<Moment> call) =>
        Asker.Ask(name, call, Enum.IsDefined, "that is no moment");
}
