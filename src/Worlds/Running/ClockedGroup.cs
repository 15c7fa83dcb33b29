using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Groups;

namespace Reference.Worlds.Running;

/// <summary>Three members of a consumer group that share six partitions, and their coordinator.</summary>
/// <remarks>A write puts a record into the next partition, whose owner then commits its offset. If the coordinator is
/// killed, another broker takes its place and reads its log.</remarks>
internal sealed partial class ClockedGroup : ClockedCluster
{
    private const string Name = "g", Topic = "t";
    private const int Members = 3, CoordinatorNode = 4, Partitions = 6;
    private const int TickMs = 400, HeartbeatMs = 1200, SessionMs = 3000, MaxPollMs = 5000, TimeoutMs = 1000;

    private static readonly GroupConsumer Consumer =
        new(new([Topic], [Assignor.Range], null, SessionMs, HeartbeatMs, MaxPollMs));

    private static readonly ImmutableSortedDictionary<string, int> Topics = Group.ByName<int>().Add(Topic, Partitions);

    private ImmutableArray<ConsumerState> _members = [.. Enumerable.Repeat(ConsumerState.Start, Members)];

    /// <summary>The end of each partition, and how far its latest owner has read.</summary>
    private ImmutableArray<long> _ends = [.. new long[Partitions]], _read = [.. new long[Partitions]];

    private int _ids;

    public ClockedGroup() : base(firstWriteMs: 2000)
    {
        for (var node = 1; node <= CoordinatorNode; node++) OnRestarted(node);
    }

    private enum Errand { Tick, Find, GiveUp, TakeOver }

    private enum Asked { Join, Sync, Heartbeat, Other }

    public override int Nodes => CoordinatorNode;

    protected override string WriteText => "A record arrives";

    protected override string Caption => $"{Partitions} partitions, P0 to P{Partitions - 1}. Records to process: "
        + $"{Enumerable.Range(0, Partitions).Sum(p => _ends[p] - OffsetOf(p))}.";

    public override string NameOf(int node) => node == CoordinatorNode ? "the coordinator" : $"member {node}";

    protected override object StateOf(int node) =>
        node == CoordinatorNode ? GroupPicture.Dump(_members, _coordinator) : _members[node - 1].Phase;

    protected override void Write()
    {
        var partition = (int)(_ends.Sum() % Partitions);
        _ends = _ends.SetItem(partition, _ends[partition] + 1);
    }

    protected override void Handle(int node, int from, object what)
    {
        if (node == CoordinatorNode)
        {
            HandleAtCoordinator(what);
            return;
        }
        switch (what)
        {
            case Errand.Tick:
                SetTimer(node, Errand.Tick, TickMs);
                Take(node, new Polled(Now));
                Take(node, new Ticked(Now));
                break;
            case Errand.Find when Reaches(node, CoordinatorNode): Take(node, new CoordinatorFound(Now)); break;
            case Errand.Find: SetTimer(node, Errand.Find, TickMs); break;
            case Errand.GiveUp: Take(node, new CoordinatorLost(Now)); break;
            case Answer answer: Receive(node, answer); break;
        }
    }

    protected override void OnKilled(int node)
    {
        if (node != CoordinatorNode) return;
        SetTimer(node, Errand.TakeOver, TimeoutMs + TickMs);
        for (var member = 1; member <= Members; member++) GiveUpLater(member);
    }

    protected override void OnRestarted(int node)
    {
        if (node == CoordinatorNode) StartCoordinator();
        else
        {
            // Responses to the former process must match no request of this one.
            var request = _members[node - 1].Request + 1;
            _members = _members.SetItem(node - 1, ConsumerState.Start with { Request = request });
            SetTimer(node, Errand.Tick, 130 * (node - 1));
        }
    }

    protected override void OnLost(int from, int to, object what) => GiveUpLater(Math.Min(from, to));

    /// <summary>Each member processes the new records of its partitions, and commits the offsets.</summary>
    protected override void Settle()
    {
        for (var node = 1; node <= Members; node++)
        {
            if (_members[node - 1] is not { Phase: ConsumerPhase.Stable } member || !IsUp(node)) continue;
            foreach (var partition in member.Owned)
            {
                var p = partition.Partition;
                if (_read[p] == _ends[p] || IsCutOff(node)) continue;
                _read = _read.SetItem(p, _ends[p]);
                Note(node, $"reads P{p}");
                var offsets = ImmutableSortedDictionary<TopicPartition, CommittedOffset>.Empty
                    .Add(partition, new(_ends[p], -1, "", Now));
                Ask(node, $"offset {_ends[p]} of P{p}", new CommitRequested(
                    Token(node, Asked.Other, 0), Name, member.Generation, member.Member, null, offsets, 0));
            }
        }
    }

    protected override NodePicture DrawNode(int node, long atMs)
    {
        if (node == CoordinatorNode) return DrawCoordinator();
        var state = _members[node - 1];
        return GroupPicture.OfMember(node - 1, state, isUp: true) with
        {
            Memory = GroupPicture.Blocks(state.Owned.Select(partition => $"P{partition.Partition}")),
            SessionLeft = Current?.Members.GetValueOrDefault(state.Member) is { } known
                ? known.IsWaiting ? 1 : Left(known.DeadlineMs, atMs, SessionMs) : 0,
        };
    }

    /// <summary>A token says who has asked what. <c>number</c> is that of the request, or a heartbeat's
    /// generation.</summary>
    private static long Token(int node, Asked asked, long number) => number << 4 | (long)asked << 2 | (long)node;

    private static string Names(IEnumerable<TopicPartition> partitions) =>
        string.Join(' ', partitions.Select(partition => $"P{partition.Partition}").DefaultIfEmpty("no partitions"));

    private void GiveUpLater(int node)
    {
        if (IsUp(node) && DueMs(node, Errand.GiveUp) is null) SetTimer(node, Errand.GiveUp, TimeoutMs);
    }

    private void Ask(int node, string label, GroupRequest request) =>
        Send(node, CoordinatorNode, request, label, isRoutine: request is HeartbeatReceived);

    private void Receive(int node, Answer answer)
    {
        var number = answer.Token >> 4;
        switch ((Asked)(answer.Token >> 2 & 3))
        {
            case Asked.Join: Take(node, new JoinAnswered(number, (JoinAnswer)answer.Body, Topics, Now)); break;
            case Asked.Sync: Take(node, new SyncAnswered(number, (SyncAnswer)answer.Body, Now)); break;
            case Asked.Heartbeat: Take(node, new HeartbeatAnswered((int)number, answer.Body.Error, Now)); break;
        }
        if (_members[node - 1].MustRejoin) Take(node, new Polled(Now));
    }

    private void Take(int node, ConsumerInput input)
    {
        var step = Consumer.Take(_members[node - 1], input);
        _members = _members.SetItem(node - 1, step.State);
        foreach (var effect in step.Effects) Run(node, effect);
    }

    private void Run(int node, ConsumerEffect effect)
    {
        switch (effect)
        {
            case FindCoordinator: SetTimer(node, Errand.Find, DiskMs); break;
            case SendJoin join:
                Ask(node, "JOIN", new JoinRequested(Token(node, Asked.Join, join.Request), Name, join.Member,
                    $"{node}.{++_ids}", null, "c", "h", SessionMs, MaxPollMs, "consumer", join.Protocols, false, 0));
                break;
            case SendSync sync:
                Ask(node, "SYNC", new SyncRequested(Token(node, Asked.Sync, sync.Request), Name, sync.Generation,
                    sync.Member, null, sync.Assignments, 0));
                break;
            case SendHeartbeat beat:
                Ask(node, "HEARTBEAT", new HeartbeatReceived(
                    Token(node, Asked.Heartbeat, beat.Generation), Name, beat.Generation, beat.Member, null, 0));
                break;
            case SendLeave leave:
                Ask(node, "LEAVE", new LeaveRequested(Token(node, Asked.Other, 0), Name, [(leave.Member, null)], 0));
                break;
            case Revoke: Take(node, new Released(Now)); break;
            case Replication.Groups.Membership.Lose lose:
                Note(node, $"gives up {Names(lose.Partitions)}", MarkKind.Change,
                    $"Member {node} has lost touch with the group, so it gives up its partitions.");
                break;
            case Assign { Partitions: var owned }:
                foreach (var (_, p) in owned) _read = _read.SetItem(p, OffsetOf(p));
                Note(node, $"owns {Names(owned)}");
                break;
        }
    }
}
