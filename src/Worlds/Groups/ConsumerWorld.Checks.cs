using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Models;
using Reference.Replication.Groups;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

/// <summary>What the members of a consumer group can rely on.</summary>
internal sealed partial record ConsumerWorld
{
    /// <summary>Once faults stop, each member takes this many steps in a tick.</summary>
    private const int RoundsPerTick = 8;

    private const int RecoveryRounds = (SessionMs + RebalanceMs + TickMs) / TickMs * RoundsPerTick;

    private const string Moved = "a partition has a second owner", Upgraded = "a classic member is in a consumer group",
        Downgraded = "a group with members is classic again", Zombie = "a removed member reads on";

    [Rule("GROUP-INV-13")]
    private static readonly Broken OneReaderPerPartition =
        new("GROUP-INV-13", "two members that the group still has never read the same partition", "");

    [Rule("GROUP-INV-14")]
    private static readonly Broken FormerOwnersCommitNothing =
        new("GROUP-INV-14", "a member that has lost a partition commits nothing for it after its successor has", "");

    [Rule("GROUP-INV-15")]
    private static readonly Broken OwnersCanCommit =
        new("GROUP-INV-15", "a member's commit is accepted as long as it keeps the partition, however late it is", "");

    [Rule("GROUP-INV-16")]
    private static readonly Broken EachRequestGetsOneResponse =
        new("GROUP-INV-16", "each request gets exactly one response", "");

    [Rule("GROUP-INV-17")]
    private static readonly Broken MembersCanComeBack =
        new("GROUP-INV-17", "a member that joins is never fenced, and a static member's place stays open for it", "");

    [Rule("GROUP-LIVE-3")]
    private static readonly ProgressProperty<ConsumerWorld> GroupSettles = new("GROUP-LIVE-3",
        "the group becomes stable with just its running members, and they read all partitions", w => w.IsSettled());

    /// <summary>All commits that members could have sent. Each may arrive at any later time.</summary>
    private ImmutableArray<Commit> _commits = [];

    public static IReadOnlyList<string> Goals { get; } = [Moved, Upgraded, Downgraded, Zombie];

    private IEnumerable<string> Ids => Group?.MemberIds ?? [];

    private ConsumerGroup? Consumers => Group?.Kind as ConsumerGroup;

    private string Readings => Words.List(_members.Select((member, m) => $"{MemberName(m)} {member}"));

    /// <summary>Adds the check that the group settles from each state. A member that hangs goes on hanging.</summary>
    public Recovering<ConsumerWorld> WithRecovery() => new(this, Recover, variants: 1);

    private static void Recover(RecoveryRun<ConsumerWorld> run)
    {
        var (round, coordinator) = (0, run.World._members.Length);
        run.Change(w => w with { _left = w._left.SetItem(Tick, RecoveryRounds) });
        run.Await(GroupSettles, RecoveryRounds, Round, w => w.Readings);

        void Round()
        {
            for (var m = 0; m < coordinator; m++)
            {
                run.Do(new(Reconcile, m));
                run.Do(new(Act, m));
                while (run.Do(new(Store, coordinator))) continue;
            }
            if (++round % RoundsPerTick == 0) run.Do(new(Tick, coordinator));
        }
    }

    private bool IsSettled()
    {
        var running = _members.Where(member => !member.IsDead).ToList();
        return _open.IsEmpty && Ids.SequenceEqual(running.Select(member => member.Id)) && (running is []
            || (running.Sum(member => member.Reads) == (1 << Partitions) - 1
                && Group!.Status.State == "Stable"));
    }

    private void Check()
    {
        var read = 0;
        foreach (var member in _members.Where(member => member.Reads != 0))
        {
            var isMember = Ids.Contains(member.Id);
            Reach(Zombie, !isMember);
            if (isMember && (read & member.Reads) != 0) Fail(OneReaderPerPartition, Readings);
            if (isMember) read |= member.Reads;
        }
        NoteCommits();
        foreach (var commit in _commits) CheckCommit(commit);
    }

    private void NoteCommits()
    {
        var commits = _commits.Select(commit => commit with { IsKept = commit.IsKept && IsRead(commit) }).ToList();

        // Like Java's consumer, a classic member commits only in a generation whose assignment it has got.
        foreach (var member in _members.Where(member => member.Classic?.State.SendsHeartbeats ?? true))
            foreach (var partition in GroupReader.In(member.Reads))
            {
                var own = new Commit(member.Id, member.Epoch, partition, IsKept: member.Classic is null);
                if (!commits.Exists(c => (c.Id, c.Epoch, c.Partition) == (own.Id, own.Epoch, partition)))
                    commits.Add(own);
                bool IsRival(Commit c) => c.Partition == partition && c.Id != own.Id && !c.IsOvertaken;
                if (commits.Exists(IsRival) && IsAccepted(own))
                    commits = commits.ConvertAll(c => IsRival(c) ? c with { IsOvertaken = true } : c);
            }
        _commits = [.. commits.OrderBy(c => c.Id, StringComparer.Ordinal).ThenBy(c => (c.Epoch, c.Partition))];

        bool IsRead(Commit c) => _members.Any(member => member.Id == c.Id && (member.Reads >> c.Partition & 1) != 0);
    }

    private void CheckCommit(Commit commit)
    {
        Reach(Moved, commit.IsOvertaken);
        if (commit.IsOvertaken && IsAccepted(commit)) Fail(FormerOwnersCommitNothing, $"{commit} is accepted");
        if (commit is not { IsKept: true, IsOvertaken: false } || Group?.Kind is not ConsumerGroup group
            || !Ids.Contains(commit.Id) || IsAccepted(commit)) return;

        var (m, partition) = (_members.TakeWhile(member => member.Id != commit.Id).Count(), $"P{commit.Partition}");
        var request = RequestFor(commit, m);
        Narrate(request);
        Narrate(_coordinator.State, request, _coordinator.Core.Take(_coordinator.State, request));
        Fail(OwnersCanCommit, new Verdict("The owner of a partition can't commit.",
            new($"Member {m + 1} has read {partition} since epoch {commit.Epoch}.",
                "No other member has had it meanwhile.", m + 1, partition),
            new($"Yet its commit from epoch {commit.Epoch} is refused.",
                $"Its epoch rose to {group.AssignmentOf(commit.Id).Epoch} while the commit was under way.", Column)));
    }

    private CommitRequested RequestFor(Commit commit, int m = 0) =>
        GroupReader.Commit(m, commit.Id, commit.Epoch, commit.Partition, offset: 0, _nowMs);

    /// <summary>Asks the coordinator, and forgets that it has been asked.</summary>
    private bool IsAccepted(Commit commit) =>
        _coordinator.Core.Take(_coordinator.State, RequestFor(commit)).Effects.Any(effect => effect is Append);

    private void CheckResponse(int m, ConsumerHeartbeatAnswer answer)
    {
        var member = _members[m];
        if (member.Epoch == MemberAssignment.Joining
            && answer.Error is GroupError.FencedMemberEpoch or GroupError.GroupMaxSizeReached)
            Fail(MembersCanComeBack, new Verdict("A member can't come back.",
                new($"Member {m + 1} joins again.", "The group has a place for it.", m + 1),
                new($"Yet the coordinator refuses it with {answer.Error}.",
                    "It stays out until its old session ends, and nobody reads its partitions.", Column)));
        if (answer.Error != GroupError.None || Consumers?.Members.ContainsKey(member.Id) != true) return;

        var fetch = new OffsetsRequested(Abandoned, Name, [], _nowMs) { Member = (member.Id, answer.Epoch) };
        if (_coordinator.Core.Take(_coordinator.State, fetch).Effects is not [Answer { Body.Error: GroupError.None }])
            Fail(OwnersCanCommit, $"{MemberName(m)} can't even read the offsets in epoch {answer.Epoch}");
    }

    private void CheckStep(CoordinatorState before, GroupInput input, Step<CoordinatorState, GroupEffect> step)
    {
        var after = step.State;
        if (_setup.IsJudged && ConsumersJudge.Refuses(before, input, step) is { } refusal)
            Fail(new(ConsumersJudge.Invariant, ConsumersJudge.Claim, ""), $"{refusal}");
        foreach (var invariant in CoordinatorState.Invariants.Where(invariant => !invariant.Holds(after)))
            Fail(new(invariant.Rule, invariant.Claim, ""), Readings);
        foreach (var invariant in CoordinatorState.StepInvariants.Where(invariant => !invariant.Holds((before, after))))
            Fail(new(invariant.Rule, invariant.Claim, ""), Readings);
        Reach(Upgraded, Consumers?.Members.Values.Any(member => member.Classic is not null) ?? false);
        Reach(Downgraded, Group is { Kind: ClassicGroup { Superseded.IsEmpty: false }, Members.IsEmpty: false });
    }

    private void Fail(Broken property, string facts) => Fail(property,
        new Verdict("The group breaks a promise.", new($"{Words.Capital(property.Claim)}."), new($"Yet {facts}.")));

    private void Fail(Broken property, Verdict verdict)
    {
        if (Broken is null && (_setup.CheckedIds.IsEmpty || _setup.CheckedIds.Contains(property.Invariant)))
            (Broken, _verdict) = (property with { Facts = verdict.Second.Text }, verdict);
    }

    private void Reach(string goal, bool isReached)
    {
        if (isReached) Reached |= 1ul << Goals.TakeWhile(other => other != goal).Count();
    }

    /// <param name="IsKept">Whether a member of the consumer protocol has read the partition ever since.</param>
    /// <param name="IsOvertaken">Whether another reader of the partition could commit since.</param>
    private readonly record struct Commit(string Id, int Epoch, int Partition, bool IsKept, bool IsOvertaken = false)
        : IFingerprinted
    {
        public void AddTo(ref Fingerprint f)
        {
            f.Add(Id);
            f.Add(Epoch);
            f.Add(Partition);
            f.Add(IsKept);
            f.Add(IsOvertaken);
        }

        public override string ToString() => $"the commit of {MemberName(Id)} for P{Partition} in epoch {Epoch}";
    }
}
