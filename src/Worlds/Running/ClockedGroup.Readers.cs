using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Worlds.Groups;
using Reference.Worlds.Nodes;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Running;

/// <summary>A second group, which reads the same topic with the consumer protocol. Its members are the nodes after the
/// coordinator.</summary>
internal sealed partial class ClockedGroup
{
    private const string ReadersName = "h";

    private ImmutableArray<GroupReader> _readers;
    private ImmutableArray<long> _readByReaders;

    private bool HasTwoGroups => !_readers.IsEmpty;

    private ConsumerGroup? Readers => _coordinator.State.Groups.GetValueOrDefault(ReadersName)?.Kind as ConsumerGroup;

    /// <summary>Both groups use the assignor <c>range</c>, so that they divide the partitions alike.</summary>
    private ClusterFacts Facts => ClusterFacts.None with
    {
        Topics = ClusterFacts.None.Topics.Add(Topic, new(GroupReader.TopicId, Partitions)),
        Settings = new() { Timeouts = new(SessionMs, HeartbeatMs), Assignors = [ServerAssignors.Range] },
    };

    private static int NodeOf(string id) => int.Parse(id.Split('.')[0], null);

    private GroupReader ReaderAt(int node) => _readers[node - Broker - 1];

    private void Put(int node, GroupReader reader) => _readers = _readers.SetItem(node - Broker - 1, reader);

    private void StartReader(int node)
    {
        Put(node, GroupReader.New(MemberKind.Dynamic, node - 1, incarnation: Now));
        SetTimer(node, Errand.Tick, TickMs);
    }

    private void HandleAtReader(int node, object what)
    {
        var reader = ReaderAt(node);
        switch (what)
        {
            case Errand.Tick: SendHeartbeat(node); break;
            case Errand.GiveUp: Put(node, reader with { IsWaiting = false, SendsAll = true }); break;
            case Answer { Body: ConsumerHeartbeatAnswer answer } when (answer.Member ?? reader.Id) == reader.Id:
                Reconcile(node, (reader with { IsWaiting = false }).After(answer, assignsLate: false));
                break;
        }
    }

    private void SendHeartbeat(int node)
    {
        SetTimer(node, Errand.Tick, HeartbeatMs);
        if (ReaderAt(node) is not { IsWaiting: false } reader) return;

        Put(node, reader with { IsWaiting = true, SendsAll = false, MustAcknowledge = false });
        var heartbeat = reader.Heartbeat(node - 1, MaxPollMs) with { Group = ReadersName };
        Ask(node, RequestName(heartbeat), heartbeat);
    }

    /// <summary>Like Java's consumer, a member reports a change of its partitions at once.</summary>
    private void Reconcile(int node, GroupReader told)
    {
        var (had, has) = (ReaderAt(node).Reads, told.Told);
        Put(node, has == had ? told : told.Reconciled());
        if (has == had) return;

        foreach (var p in GroupReader.In(has & ~had))
            _readByReaders = _readByReaders.SetItem(p, OffsetOf(ReadersName, p));
        if ((had & ~has) != 0) Note(node, $"gives up {ShortNames(GroupReader.In(had & ~has))}", MarkKind.Change);
        if ((has & ~had) != 0) Note(node, $"owns {ShortNames(GroupReader.In(has))}");
        SendHeartbeat(node);
    }

    private void ProcessAtReader(int node)
    {
        var reader = ReaderAt(node);
        foreach (var p in GroupReader.In(IsUp(node) && !IsCutOff(node) ? reader.Reads : 0))
        {
            if (_readByReaders[p] == _ends[p]) continue;
            _readByReaders = _readByReaders.SetItem(p, _ends[p]);
            Note(node, $"reads P{p}");
            Ask(node, $"offset {_ends[p]} of P{p}",
                GroupReader.Commit(node - 1, reader.Id, reader.Epoch, p, _ends[p], Now) with { Group = ReadersName });
        }
    }

    private NodePicture DrawReader(int node, long atMs) => GroupPicture.Of(node - 2, ReaderAt(node)) with
    {
        Memory = GroupPicture.Blocks(GroupReader.In(ReaderAt(node).Reads).Select(partition => $"P{partition}")),
        SessionLeft = Left(Readers?.Deadlines.GetValueOrDefault(ReaderAt(node).Id).SessionMs, atMs, SessionMs),
    };
}
