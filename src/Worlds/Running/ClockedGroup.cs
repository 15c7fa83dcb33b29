using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Worlds.Groups;
using Reference.Worlds.Nodes;

namespace Reference.Worlds.Running;

/// <summary>The members of a classic consumer group, and their coordinator.</summary>
/// <remarks>A write puts a record into the next partition, whose owner then commits its offset. If the coordinator is
/// killed, another broker takes its place and reads its log.</remarks>
internal sealed partial class ClockedGroup : ClockedCluster
{
    private const string Name = MemberNode.GroupName, Topic = GroupReader.Topic;
    private const int TickMs = 400, HeartbeatMs = 1200, SessionMs = 3000, MaxPollMs = 5000, TimeoutMs = 1000;

    private static readonly ConsumerGroupSettings Settings =
        new([Topic], [Assignor.Range], null, SessionMs, HeartbeatMs, MaxPollMs);

    private ImmutableArray<MemberNode> _members;

    /// <summary>The end of each partition, and how far its latest owner has read.</summary>
    private ImmutableArray<long> _ends, _read;

    /// <param name="members">The size of the classic group.</param>
    /// <param name="partitions">The size of the topic.</param>
    /// <param name="readers">The size of a second group, which uses the consumer protocol.</param>
    public ClockedGroup(int members, int partitions, int readers = 0) : base(firstWriteMs: 2000)
    {
        _members = [.. Enumerable.Range(0, members)
            .Select(m => new MemberNode(new(new(Settings), Settings, m, partitions, GetsLateAnswers: true)))];
        _readers = [.. new GroupReader[readers]];
        _ends = _read = _readByReaders = [.. new long[partitions]];
        for (var node = 1; node <= Nodes; node++) OnRestarted(node);
    }

    private enum Errand { Tick, Find, GiveUp, TakeOver }

    public override int Nodes => Broker + _readers.Length;

    protected override string WriteText => "A record arrives";

    protected override string Caption => HasTwoGroups ? "Left: classic. Right: consumer protocol."
        : $"{Partitions} partitions, P0 to P{Partitions - 1}. Records to process: "
            + $"{Enumerable.Range(0, Partitions).Sum(p => _ends[p] - OffsetOf(Name, p))}.";

    private int Broker => _members.Length + 1;

    private int Partitions => _ends.Length;

    public override string NameOf(int node) =>
        node == Broker ? "the coordinator" : $"member {(node < Broker ? node : node - 1)}";

    protected override object StateOf(int node) => node < Broker ? _members[node - 1].State.Phase
        : node > Broker ? ReaderAt(node)
        : GroupPicture.Dump(_members.Select(m => m.State), _coordinator.State);

    protected override void Write()
    {
        var partition = (int)(_ends.Sum() % Partitions);
        _ends = _ends.SetItem(partition, _ends[partition] + 1);
    }

    protected override void Handle(int node, int from, object what)
    {
        if (node == Broker) HandleAtCoordinator(what);
        else if (node > Broker) HandleAtReader(node, what);
        else HandleAtMember(node, what);
    }

    private void HandleAtMember(int node, object what)
    {
        switch (what)
        {
            case Errand.Tick:
                SetTimer(node, Errand.Tick, TickMs);
                Take(node, new Polled(Now));
                Take(node, new Ticked(Now));
                break;
            case Errand.Find when Reaches(node, Broker): Take(node, new CoordinatorFound(Now)); break;
            case Errand.Find: SetTimer(node, Errand.Find, TickMs); break;
            case Errand.GiveUp: Take(node, new CoordinatorLost(Now)); break;
            case Answer answer: Receive(node, answer); break;
        }
    }

    protected override void OnKilled(int node)
    {
        if (node != Broker) return;
        SetTimer(node, Errand.TakeOver, TimeoutMs + TickMs);
        for (var member = 1; member <= Nodes; member++)
            if (member != Broker) GiveUpLater(member);
    }

    protected override void OnRestarted(int node)
    {
        if (node == Broker) Become(_coordinator.Successor(Now, new ClusterMetadataChanged(Facts, Now)));
        else if (node > Broker) StartReader(node);
        else
        {
            _members = _members.SetItem(node - 1, _members[node - 1].Restarted());
            SetTimer(node, Errand.Tick, 130 * (node - 1));
        }
    }

    protected override void OnLost(int from, int to, object what) => GiveUpLater(from == Broker ? to : from);

    /// <summary>Each member processes the new records of its partitions, and commits the offsets.</summary>
    protected override void Settle()
    {
        for (var node = 1; node < Broker; node++)
        {
            if (_members[node - 1].State is not { Phase: ConsumerPhase.Stable } member || !IsUp(node)) continue;
            foreach (var partition in member.Owned)
            {
                var p = partition.Partition;
                if (_read[p] == _ends[p] || IsCutOff(node)) continue;
                _read = _read.SetItem(p, _ends[p]);
                Note(node, $"reads P{p}");
                Ask(node, $"offset {_ends[p]} of P{p}", _members[node - 1].Commit(partition, _ends[p], Now));
            }
        }
        for (var node = Broker + 1; node <= Nodes; node++) ProcessAtReader(node);
    }

    protected override NodePicture DrawNode(int node, long atMs)
    {
        if (node == Broker) return DrawCoordinator();
        if (node > Broker) return DrawReader(node, atMs);
        var state = _members[node - 1].State;
        return GroupPicture.OfMember(node - 1, state, isUp: true) with
        {
            Memory = GroupPicture.Blocks(state.Owned.Select(partition => $"P{partition.Partition}")),
            SessionLeft = Current?.Members.GetValueOrDefault(state.Member) is { } known
                ? known.IsWaiting ? 1 : Left(known.DeadlineMs, atMs, SessionMs) : 0,
        };
    }

    private static string Names(IEnumerable<TopicPartition> partitions) =>
        string.Join(' ', partitions.Select(partition => $"P{partition.Partition}").DefaultIfEmpty("no partitions"));

    private void GiveUpLater(int node)
    {
        if (IsUp(node) && DueMs(node, Errand.GiveUp) is null) SetTimer(node, Errand.GiveUp, TimeoutMs);
    }

    private void Ask(int node, string label, GroupRequest request) =>
        Send(node, Broker, request, label, isRoutine: label is "HEARTBEAT");

    private void Receive(int node, Answer answer)
    {
        if (_members[node - 1].InputFor(answer, Now) is { } input) Take(node, input);
        if (_members[node - 1].State.MustRejoin) Take(node, new Polled(Now));
    }

    private void Take(int node, ConsumerInput input)
    {
        var (next, step, errands) = _members[node - 1].Take(input);
        var ids = errands.Count(errand => errand.Request is JoinRequested { Member: "" });
        _members = _members.SetItem(node - 1, next with { IdCount = next.IdCount + ids });
        foreach (var lose in step.Effects.OfType<Lose>())
            Note(node, $"gives up {Names(lose.Partitions)}", MarkKind.Change,
                $"Member {node} has lost touch with the group, so it gives up its partitions.");
        foreach (var revoke in HasTwoGroups ? step.Effects.OfType<Revoke>() : [])
            Note(node, $"gives up {Names(revoke.Partitions)}", MarkKind.Change);
        foreach (var assign in step.Effects.OfType<Assign>())
        {
            foreach (var (_, p) in assign.Partitions) _read = _read.SetItem(p, OffsetOf(Name, p));
            Note(node, $"owns {Names(assign.Partitions)}");
        }
        foreach (var (_, request, result) in errands)
            if (request is not null) Ask(node, GroupText.RequestName(request), request);
            else if (result is CoordinatorFound) SetTimer(node, Errand.Find, DiskMs);
            else Take(node, result! with { NowMs = Now });
    }
}
