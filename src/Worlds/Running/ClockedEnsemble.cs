using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Nodes;
using Reference.Zab;

namespace Reference.Worlds.Running;

/// <summary>Three ZAB servers, and a client that hands its writes to the newest leader.</summary>
/// <remarks>As with TCP, a link that has lost a message delivers no later ones. Its servers open a new link once they
/// reach each other.</remarks>
internal sealed class ClockedEnsemble : ClockedCluster
{
    private const int Servers = 3, Kept = 8, EntriesShown = 4, MostWaiting = 3, DialMs = 500;

    private static readonly ImmutableSortedSet<NodeId> Members = [new(1), new(2), new(3)];

    private static readonly Peer[] Cores = [.. Members.Select(id => new Peer(new(id, Members)
    {
        RetainedTransactions = Kept,
        MaxUnansweredVotes = AlarmTimes.MaxUnansweredVotesFor(alarm => MsOf(alarm)),
    }))];

    private ImmutableArray<NodeState> _states = [.. Members.Select(_ => Peer.Recover(Durable.New))];
    private ImmutableArray<PeerNode> _hosts = [.. Members.Select(_ => PeerNode.On(Durable.New))];

    /// <summary>The open links. The link between servers a and b has bit a + b.</summary>
    private int _links;

    private int _waiting;
    private Zxid _committed;

    public ClockedEnsemble() : base(firstWriteMs: 1450)
    {
        for (var node = 1; node <= Servers; node++) Take(node, new Started());
        foreach (var (a, b) in Pairs) Connect(a, b);
    }

    public override int Nodes => Servers;

    protected override string Caption => (_committed == Zxid.Zero ? "Nothing is committed yet."
        : $"Committed up to {_committed}.") + (_waiting > 0 ? " The client waits for a leader." : "");

    private static (int A, int B)[] Pairs { get; } = [(1, 2), (1, 3), (2, 3)];

    public override string NameOf(int node) => $"server {node}";

    protected override object StateOf(int node) => _states[node - 1];

    protected override void Write() => _waiting = Math.Min(_waiting + 1, MostWaiting);

    protected override void Handle(int node, int from, object what)
    {
        switch (what)
        {
            case Message message: Take(node, new Received(new(from), message)); break;
            case Alarm alarm: Take(node, new AlarmFired(alarm)); break;
            case Input input: Take(node, input); break;
            case Sync: FinishWrites(node); break;
            case Dial dial when Reaches(node, dial.To): Connect(node, dial.To); break;
        }
    }

    protected override void OnKilled(int node)
    {
        foreach (var peer in _states[node - 1].Connected) Close(node, peer.Value);
        foreach (var peer in Members.Remove(new(node))) _links &= ~LinkOf(node, peer.Value);
    }

    protected override void OnRestarted(int node)
    {
        SetHost(node, PeerNode.On(_hosts[node - 1].Disk));
        _states = _states.SetItem(node - 1, Peer.Recover(_hosts[node - 1].Disk));
        Take(node, new Started());
    }

    protected override void OnLost(int from, int to, object what) => _links &= ~LinkOf(from, to);

    protected override void Settle()
    {
        foreach (var (a, b) in Pairs)
            if ((_links & LinkOf(a, b)) == 0 && Reaches(a, b) && DueMs(a, new Dial(b)) is null)
                SetTimer(a, new Dial(b), DialMs);
        if (_waiting == 0) return;
        var leader = Enumerable.Range(1, Servers).Where(node => IsUp(node) && _states[node - 1].IsEstablished)
            .OrderBy(node => _states[node - 1].Epoch).LastOrDefault();
        for (; leader > 0 && _waiting > 0; _waiting--) Take(leader, new Proposed(Payload.Empty));
    }

    protected override NodePicture DrawNode(int node, long atMs)
    {
        var (state, disk) = (_states[node - 1], _hosts[node - 1].Disk);
        List<Block> stored = [new(BlockKind.Epoch, ZabText.Epoch(disk.CurrentEpoch))];
        if (disk.AcceptedEpoch != disk.CurrentEpoch)
            stored.Add(new(BlockKind.Epoch, ZabText.Promise(disk.AcceptedEpoch)));
        var entries = disk.History.Entries;
        var first = Math.Max(0, entries.Count - EntriesShown);
        if (first > 0 || disk.History.Base != Zxid.Zero) stored.Add(new(BlockKind.Older, "…"));
        var bar = stored.Count + Math.Max(0, disk.History.IndexAfter(state.Committed) - first);
        for (var i = first; i < entries.Count; i++) stored.Add(new(BlockKind.Entry, $"{entries[i].Zxid}"));
        if (IsUp(node) && entries.Count > 0) stored.Insert(bar, new(BlockKind.HighWatermark, "committed up to here"));
        var role = state.Leading is null ? NodeRole.Follower : NodeRole.Leader;
        return new(NameOf(node), $"{node}", role, ZabText.Status(state))
        {
            Memory = [.. state.Outstanding.Writes.TakeLast(2).Select(write =>
                new Block(write is Append ? BlockKind.Entry : BlockKind.Epoch, ZabText.Of(write)))],
            Disk = [.. stored],
            Timeout = TimeoutOf(node, atMs),
        };
    }

    private Countdown? TimeoutOf(int node, long atMs)
    {
        const string Joins = "If discovery or synchronization takes this long, the server gives up and votes again "
            + "(initLimit).";
        var state = _states[node - 1];
        var (alarm, name, meaning) = state switch
        {
            { IsEstablished: true } => (Alarm.QuorumCheck, "quorum check",
                "When the bar is empty, the leader steps down unless it has heard a quorum meanwhile (syncLimit)."),
            { Following.Stage: FollowerStage.Serving } => (Alarm.LeaderSilent, "leader timeout",
                "Each message of the leader fills the bar. When it is empty, the follower votes again (syncLimit)."),
            { Phase: Phase.Discovery } => (Alarm.Discovery, "join timeout", Joins),
            { Phase: Phase.Synchronization } => (Alarm.Synchronization, "join timeout", Joins),
            _ => (Alarm.ElectionResend, "next vote", "When the bar is empty, the server repeats its vote."),
        };
        return DueMs(node, alarm) is { } due ? new(name, Left(due, atMs, MsOf(alarm)), meaning) : null;
    }

    private static int LinkOf(int a, int b) => 1 << (a + b);

    /// <summary>The times are in proportion to the slow network, not to those in a <c>zoo.cfg</c>.</summary>
    private static int MsOf(Alarm alarm) => alarm switch
    {
        Alarm.ElectionSettles => 150,
        Alarm.Heartbeat or Alarm.ElectionResend => 1500,
        Alarm.QuorumCheck or Alarm.LeaderSilent => 2600,
        _ => 4000,
    };

    private void Connect(int a, int b)
    {
        Lose(a, b);
        Lose(b, a);
        _links |= LinkOf(a, b);
        Take(a, new Connected(new(b)));
        Take(b, new Connected(new(a)));
    }

    private void Close(int node, int peer)
    {
        if ((_links & LinkOf(node, peer)) == 0) return;
        Send(node, peer, new Disconnected(new(node)), "connection closed", isRoutine: true);
        _links &= ~LinkOf(node, peer);
    }

    private void Transmit(int from, int to, Message? message)
    {
        var isLost = (_links & LinkOf(from, to)) == 0;
        if (message is null) Close(from, to);
        else Send(from, to, message, ZabText.Of(message), isRoutine: message is Ping or Pong, isLost: isLost);
    }

    private void FinishWrites(int node)
    {
        var writes = _hosts[node - 1].Pending;
        SetHost(node, _hosts[node - 1].AfterWrites(writes.Count));
        var many = writes.Count > 2 ? writes.OfType<Append>().LastOrDefault() : null;
        Note(node, many is null ? $"saves {ZabText.Of(writes)}" : $"saves up to {many.Zxid}");
        Take(node, new Persisted(writes.Count));
        if (_hosts[node - 1].Disk.History.Entries.Count > 2 * Kept) Take(node, new SnapshotWanted());
        if (_hosts[node - 1].Saving is not { } snapshot) return;
        Take(node, new SnapshotTaken(snapshot.Last));
        SetHost(node, _hosts[node - 1].AfterSnapshot(_states[node - 1].Durable.History.Base));
    }

    private void Take(int node, Input input)
    {
        var before = _states[node - 1];
        var step = Cores[node - 1].Take(before, input);
        _states = _states.SetItem(node - 1, step.State);
        Check(NodeState.StepInvariants, (before, step.State), node);
        Narrate(node, input, before, step.State);
        foreach (var effect in step.Effects)
        {
            SetHost(node, _hosts[node - 1].After(effect,
                (to, message) => Transmit(node, to.Value, message), alarm => SetTimer(node, alarm, MsOf(alarm))));
            if (!_hosts[node - 1].Pending.IsEmpty && DueMs(node, new Sync()) is null)
                SetTimer(node, new Sync(), DiskMs);
        }
    }

    private void SetHost(int node, PeerNode host) => _hosts = _hosts.SetItem(node - 1, host);

    private void Narrate(int node, Input input, NodeState before, NodeState after)
    {
        if (before.IsEstablished && !after.IsEstablished)
            Note(node, "steps down", MarkKind.Change, $"Server {node} hears no quorum, so it stops leading.");
        if (before.Following is not null && after.Following is null)
            Note(node, "leaves its leader", MarkKind.Change, $"Server {node} has lost its leader, and votes again.");
        if (before.Leading is null && after.Leading is not null)
            Note(node, "is elected", MarkKind.Change, $"A quorum votes for server {node}.");
        if (!before.IsEstablished && after.IsEstablished)
            Note(node, $"leads epoch {after.Epoch}", MarkKind.Change, $"Server {node} leads epoch {after.Epoch}.");
        if (before.Following?.Stage != FollowerStage.Serving && after.Following?.Stage == FollowerStage.Serving)
            Note(node, $"follows server {after.Leader}", news: $"Server {node} is up to date, and follows.");
        if (input is Proposed) Note(node, $"proposes {after.LastZxid}");
        if (after.LastZxid < before.LastZxid)
            Note(node, $"deletes {before.LastZxid}", MarkKind.Change,
                $"Server {node} deletes {before.LastZxid}, which was never committed.");
        if (after.Committed > _committed)
        {
            _committed = after.Committed;
            Note(node, $"commits {_committed}", MarkKind.Commit,
                $"Write {_committed} is committed, because a quorum has it on disk.");
        }
        else if (input is Received { Message: Commit }) Note(node, $"applies {after.Delivered}");
    }

    /// <summary>The timer for the end of a server's writes to disk.</summary>
    private sealed record Sync;

    /// <summary>The timer for a new link.</summary>
    private sealed record Dial(int To);
}
