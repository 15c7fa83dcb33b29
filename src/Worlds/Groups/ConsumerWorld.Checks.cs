using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Groups;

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

    private IEnumerable<string> Ids => Group?.Consumers?.Members.Keys ?? Group?.Members.Keys ?? [];

    /// <summary>Adds the check that the group settles from each state. A member that hangs goes on hanging.</summary>
    public Recovering<ConsumerWorld> WithRecovery() => new(this, Recover, variants: 1);

    private static void Recover(RecoveryRun<ConsumerWorld> run)
    {
        var (round, coordinator) = (0, run.World._members.Length);
        run.Change(w => w with { _left = w._left.SetItem(Tick, RecoveryRounds) });
        run.Await(GroupSettles, RecoveryRounds, Round, w => string.Join("; ", w._members));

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
                && (Group!.Consumers is { } g ? g.State == "Stable" : Group.Phase == GroupPhase.Stable)));
    }

    private void Check()
    {
        var read = 0;
        foreach (var member in _members.Where(member => member.Reads != 0))
        {
            var isMember = Ids.Contains(member.Id);
            Reach(Zombie, !isMember);
            if (isMember && (read & member.Reads) != 0) Fail(OneReaderPerPartition, string.Join("; ", _members));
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
            foreach (var partition in Reader.In(member.Reads))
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
        if (commit is { IsKept: true, IsOvertaken: false } && Group?.Consumers is not null && Ids.Contains(commit.Id)
            && !IsAccepted(commit)) Fail(OwnersCanCommit, $"{commit} is refused");
    }

    /// <summary>Asks the coordinator, and forgets that it has been asked.</summary>
    private bool IsAccepted(Commit commit)
    {
        var offsets = ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty
            .Add(new(Topic, commit.Partition), new(0, -1, "", _nowMs));
        var request = new CommitRequested(Abandoned, Name, commit.Epoch, commit.Id, null, offsets, _nowMs);
        return _coordinator.Core.Take(_coordinator.State, request).Effects.Any(effect => effect is Append);
    }

    private void CheckResponse(Reader member, ConsumerHeartbeatAnswer answer)
    {
        if (member.Epoch == MemberAssignment.Joining
            && answer.Error is GroupError.FencedMemberEpoch or GroupError.GroupMaxSizeReached)
            Fail(MembersCanComeBack, $"{member.Id} gets {answer.Error}");
        if (answer.Error != GroupError.None || Group?.Consumers?.Members.ContainsKey(member.Id) != true) return;

        var fetch = new OffsetsRequested(Abandoned, Name, [], _nowMs) { Member = (member.Id, answer.Epoch) };
        if (_coordinator.Core.Take(_coordinator.State, fetch).Effects is not [Answer { Body.Error: GroupError.None }])
            Fail(OwnersCanCommit, $"{member.Id} can't even read the offsets in epoch {answer.Epoch}");
    }

    private void CheckStep(CoordinatorState before, GroupInput input, Step<CoordinatorState, GroupEffect> step)
    {
        var after = step.State;
        if (_setup.IsJudged && ConsumersJudge.Refuses(before, input, step) is { } refusal)
            Fail(new(ConsumersJudge.Invariant, ConsumersJudge.Claim, ""), $"{refusal}");
        foreach (var invariant in CoordinatorState.Invariants.Where(invariant => !invariant.Holds(after)))
            Fail(new(invariant.Rule, invariant.Claim, ""), string.Join("; ", _members));
        foreach (var invariant in CoordinatorState.StepInvariants.Where(invariant => !invariant.Holds((before, after))))
            Fail(new(invariant.Rule, invariant.Claim, ""), string.Join("; ", _members));
        Reach(Upgraded, Group?.Consumers?.Members.Values.Any(member => member.Classic is not null) ?? false);
        Reach(Downgraded, Group is { Superseded.IsEmpty: false, Members.IsEmpty: false });
    }

    private void Fail(Broken property, string facts)
    {
        if (_setup.CheckedIds.IsEmpty || _setup.CheckedIds.Contains(property.Invariant))
            Broken ??= property with { Facts = facts };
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

        public override string ToString() => $"the commit of {Id} for partition {Partition} in epoch {Epoch}";
    }
}
