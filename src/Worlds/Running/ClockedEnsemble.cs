using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Worlds.Nodes;
using Reference.Zab;

namespace Reference.Worlds.Running;

/// <summary>Up to five ZAB servers, and a client that hands its writes to the newest leader.</summary>
/// <remarks>As with TCP, a link that has lost a message delivers no later ones. Its servers open a new link once they
/// reach each other.</remarks>
internal sealed class ClockedEnsemble : ClockedCluster
{
    private const int Kept = 8, EntriesShown = 4, MostWaiting = 3, DialMs = 500, SyncLimitMs = 2600;

    private ImmutableArray<Peer> _cores;
    private ImmutableArray<NodeState> _states;
    private ImmutableArray<PeerNode> _hosts;

    /// <summary>The open links, each with the bit of <see cref="LinkOf"/>.</summary>
    private int _links;

    private int _waiting;
    private Zxid _committed;

    public ClockedEnsemble(int servers, bool? electsAsZooKeeper = null) : base(firstWriteMs: 1450)
    {
        (Nodes, ElectsAsZooKeeper) = (servers, electsAsZooKeeper);
        Links = [.. Servers.SelectMany(a => Servers.Skip(a).Select(b => (a, b)))];
        _cores = [.. Servers.Select(NewCore)];
        _states = [.. Servers.Select(_ => Peer.Recover(Durable.New))];
        _hosts = [.. Servers.Select(_ => PeerNode.On(Durable.New))];
        foreach (var node in Servers) Take(node, new Started());
        foreach (var (a, b) in Links) Connect(a, b);
    }

    public override int Nodes { get; }

    /// <summary>Null if the servers elect by our rules, and a reader can't switch that.</summary>
    public bool? ElectsAsZooKeeper { get; private set; }

    protected override string Caption =>
        ElectsAsZooKeeper switch { true => "ZooKeeper's election · ", false => "Our election · ", null => "" }
        + (_committed == Zxid.Zero ? "Nothing is committed yet." : $"Committed up to {_committed}.")
        + (_waiting > 0 ? " The client waits for a leader." : "");

    protected override string? SwitchText => ElectsAsZooKeeper is { } isZooKeepers
        ? $"The servers restart with {(isZooKeepers ? "our" : "ZooKeeper's")} election" : null;

    private IEnumerable<int> Servers => Enumerable.Range(1, Nodes);

    public override string NameOf(int node) => $"server {node}";

    protected override object StateOf(int node) => _states[node - 1];

    protected override void Write() => _waiting = Math.Min(_waiting + 1, MostWaiting);

    protected override void SwitchElection()
    {
        var news = $"{SwitchText}.";
        (ElectsAsZooKeeper, _links) = (!ElectsAsZooKeeper, 0);
        _cores = [.. Servers.Select(NewCore)];
        foreach (var node in Servers.Where(IsUp))
        {
            Lose(0, node);
            Restart(node, news);
        }
    }

    protected override void Handle(int node, int from, object what)
    {
        if (from > 0) CancelTimer(node, new Silence(from));
        switch (what)
        {
            case Message message: Take(node, new Received(new(from), message)); break;
            case Alarm alarm: Take(node, new AlarmFired(alarm)); break;
            case Input input: Take(node, input); break;
            case Sync: FinishWrites(node); break;
            case Dial dial when Reaches(node, dial.To): Connect(node, dial.To); break;
            case Silence(var peer):
                Note(node, $"closes link to {peer}", news: $"Server {node} closes its silent link to server {peer}.");
                _links &= ~LinkOf(node, peer);
                Take(node, new Disconnected(new(peer)));
                break;
        }
    }

    protected override void OnKilled(int node)
    {
        foreach (var peer in _states[node - 1].Connected) Close(node, peer.Value);
        foreach (var peer in Servers) _links &= ~LinkOf(node, peer);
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
        foreach (var (a, b) in Links)
        {
            var (isOpen, reaches) = ((_links & LinkOf(a, b)) != 0, Reaches(a, b));
            if (!isOpen && reaches && DueMs(a, new Dial(b)) is null) SetTimer(a, new Dial(b), DialMs);
            WatchLink(a, b, works: isOpen && reaches);
            WatchLink(b, a, works: isOpen && reaches);
        }
        if (_waiting == 0) return;
        var leader = Servers.Where(node => IsUp(node) && _states[node - 1].IsEstablished)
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
        if (state.IsEstablished && Servers.Min(peer => DueMs(node, new Silence(peer))) is { } closes)
            return new("link timeout", Left(closes, atMs, SyncLimitMs),
                "When the bar is empty, the leader closes a silent link (syncLimit). Without a quorum, it steps down.");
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

    private int LinkOf(int a, int b) => 1 << (Nodes * Math.Min(a, b) + Math.Max(a, b));

    /// <summary>The times are in proportion to the slow network, not to those in a <c>zoo.cfg</c>. A candidate's
    /// wait must outlast a round trip, or else a backoff would end before any peer could answer.</summary>
    private static int MsOf(Alarm alarm) => alarm switch
    {
        Alarm.ElectionSettles => 1000,
        Alarm.Heartbeat or Alarm.ElectionResend => 1500,
        Alarm.QuorumCheck or Alarm.LeaderSilent => SyncLimitMs,
        _ => 4000,
    };

    private Peer NewCore(int node)
    {
        var settings = new PeerSettings(new(node), [.. Servers.Select(id => new NodeId(id))])
        {
            RetainedTransactions = Kept,
            MaxUnansweredVotes = AlarmTimes.MaxUnansweredVotesFor(alarm => MsOf(alarm)),
        };
        return ElectsAsZooKeeper is true ? new FastLeaderElection(settings) : new Peer(settings);
    }

    /// <summary>Like the real host, a server closes a link that stays silent (ZAB-LINK-2). Otherwise it would remain a
    /// candidate without reaching a quorum. The bytes that keep an idle link alive aren't drawn.</summary>
    private void WatchLink(int node, int peer, bool works)
    {
        var silence = new Silence(peer);
        if (works || !IsUp(node) || !_states[node - 1].Connected.Contains(new(peer))) CancelTimer(node, silence);
        else if (DueMs(node, silence) is null) SetTimer(node, silence, SyncLimitMs);
    }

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
        var step = _cores[node - 1].Take(before, input);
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
        if (before.Leading is not null && after.Leading is null)
            Note(node, "steps down", MarkKind.Change, input is Received { Message: not Notification }
                ? $"Server {node} was behind a follower, so it needs a new election."
                : $"Server {node} hears no quorum, so it stops leading.");
        if (before.Leading?.CatchUp is null && after.Leading?.CatchUp is not null)
            Note(node, "catches up", MarkKind.Change, $"Server {node} copies the newer history of a follower.");
        if (before.Following is not null && after.Following is null)
            Note(node, "leaves its leader", MarkKind.Change, $"Server {node} has lost its leader, and votes again.");
        if (input is Connected && before.Vote.IsBlank && !after.Vote.IsBlank) Note(node, "reaches a quorum");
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

    /// <summary>The timer that closes a silent link.</summary>
    private sealed record Silence(int Peer);
}
