using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Gives one ZAB server valid, stale and wrong messages. <see cref="ObservedServer"/> judges it.</summary>
internal sealed class ServerWorld(Rules rules) : RandomWorld<ServerWorld>, IWorld<ServerWorld>, IEndsQuietly
{
    private EnsembleSetup _setup = null!;
    private ObservedServer _server = null!;

    private enum Kind
    {
        Start, Connect, ValidMessage, AnyMessage, Disk, Propose, Snapshot, Alarm,
        Vote, DoubtfulMessage, OddInput, Disconnect, Restart, Silence, Campaign,
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "start", "connect", "valid message", "any message", "disk", "propose", "snapshot", "alarm",
        "!vote", "!message that ends a term", "!odd input", "!disconnect", "!restart", "!silence", "!campaign",
    ];

    public static IReadOnlyList<string> Goals { get; } = [.. ServerGoals.All.Select(goal => goal.Name)];

    /// <summary>A silence has a random length, of up to the longest deadline.</summary>
    QuietEnd IEndsQuietly.QuietEnd => new((int)Kind.Silence, Ticks: 4);

    protected override void Start()
    {
        _setup = EnsembleSetup.Random(Dice);
        Note(_setup.ToString);
        Boot(Dice.AnyIn(Dice.OneIn(2) ? _setup.Members : _setup.All), Dice.Disk());
    }

    protected override void AddMoves(List<Move> moves)
    {
        foreach (var peer in _setup.All.Remove(_server.Self))
        {
            if (_server.Links.ContainsKey(peer)) Add(Kind.ValidMessage, LeaderOr(peer).Value);
            else Add(Kind.Connect, peer.Value);
            if (_server.State.Epoch == 0) Add(Kind.Vote, peer.Value);
        }
        if (!_server.Links.IsEmpty) AddAll(Kind.AnyMessage, Kind.DoubtfulMessage, Kind.Disconnect);
        if (!_server.Pending.IsEmpty) Add(Kind.Disk);
        if (_server.State.IsEstablished) AddAll(Kind.Propose, Kind.Silence, Kind.Silence);
        if (_server.Service.Serves || _server.NextSnapshotInput is SnapshotTaken) Add(Kind.Snapshot);
        if (_server is { State.Leader: null, HasVote: true } && _setup.Members.Contains(_server.Self))
            Add(Kind.Campaign);
        AddAll(Kind.Alarm, Kind.OddInput, Kind.Restart, Kind.Silence);

        void Add(Kind kind, int peer = 0) => moves.Add(new((int)kind, _server.Self.Value - 1, peer));

        void AddAll(params ReadOnlySpan<Kind> kinds)
        {
            foreach (var kind in kinds) Add(kind);
        }
    }

    protected override void Take(Move move)
    {
        switch ((Kind)move.Kind)
        {
            case Kind.Restart: Boot(_server.Self, Dice.OneIn(4) ? Durable.Empty : _server.DiskAfterCrash(Dice)); break;
            case Kind.Alarm: Wait(Dice.Below(_setup.TickMs + 1)); break;
            case Kind.Silence: WaitInSilence(_server.NowMs + Dice.Below((int)(_setup.InitMs + _setup.SyncMs))); break;
            case Kind.Campaign: Campaign(); break;
            case var kind: Give(InputOf(kind, new(move.Other))); break;
        }
        // An input that may end the term is first tried on a copy, so that runs get far.
        if (Broken is not null || _server.Links.IsEmpty) return;
        var doubtful = InputOf(Dice.AnyOf(Kind.DoubtfulMessage, Kind.AnyMessage, Kind.Disconnect), default);
        if (_server.After(doubtful).Broken is not null) Give(doubtful);
    }

    private Input InputOf(Kind kind, NodeId peer) => kind switch
    {
        Kind.Connect => new Connected(peer),
        // A copy of a follower's history ends the term even if it succeeds.
        Kind.ValidMessage when _server.State.Leading is { CatchUp: not null, MostRecent.Candidate: var source } =>
            From(source, all => all.InTurn(_ => true)),
        Kind.ValidMessage => From(peer, all => all.InTurn(m => !_server.After(new Received(peer, m)).HasLeft)),
        Kind.AnyMessage => From(AnyLink(), all => all.Any()),
        Kind.DoubtfulMessage => From(LeaderOr(AnyLink()), all => all.InTurn(_ => true)),
        Kind.Vote => From(peer, all => all.Ballot()),
        Kind.Disk => new Persisted(1 + Dice.Below(_server.Pending.Count)),
        Kind.Propose => new Proposed(Dice.Payload()),
        Kind.Snapshot => _server.NextSnapshotInput,
        Kind.Disconnect => new Disconnected(AnyLink()),
        _ => OddInput(new(1 + Dice.Below(_setup.All.Count + 1))),
    };

    /// <summary>Returns an input that may be a duplicate, come at the wrong time, or name an unknown server.</summary>
    private Input OddInput(NodeId anyone) =>
        Dice.AnyOf(new Connected(anyone), new Disconnected(anyone), From(anyone, all => all.Any()),
            new Proposed(Dice.Payload()), _server.NextSnapshotInput,
                new SnapshotTaken(_server.Service.Applied.Next(0)));

    private NodeId LeaderOr(NodeId peer) =>
        _server.State.Leader is { } leader && leader != _server.Self ? leader : peer;

    private NodeId AnyLink() => Dice.AnyIn(_server.Links).Key;

    private Received From(NodeId peer, Func<RandomMessages, Message> draw) =>
        new(peer, draw(new(Dice, _server, peer, _setup)));

    private void Boot(NodeId id, Durable disk)
    {
        _server = _setup.Boot(rules, id, disk with { EarlyCrashes = Dice.OneIn(2) ? 0 : Dice.Below(5) });
        Give(new Started());
        // The note of the last commit may be ahead of a log whose last writes were lost.
        var noted = Dice.AnyOf(Dice.ZxidIn(disk.History), Dice.ZxidIn(Dice.Log(disk.AcceptedEpoch)));
        if (Dice.OneIn(4)) Give(new CommitRecalled(noted));
    }

    /// <summary>Lets most voters elect the server, and takes it some way into its term. Random votes rarely do.
    /// </summary>
    private void Campaign()
    {
        var voters = _setup.Members.Remove(_server.Self).Where(_ => !Dice.OneIn(8)).ToList();
        foreach (var peer in voters.Where(peer => !_server.Links.ContainsKey(peer))) Give(new Connected(peer));
        foreach (var peer in voters) Give(From(peer, all => all.VoteFor(Vote.Blank(peer))));
        foreach (var peer in voters) Give(From(peer, all => all.VoteFor(_server.State.Vote)));
        for (var left = Dice.Below(8 * _setup.Members.Count); left > 0 && !_server.Links.IsEmpty; left--)
        {
            if (Broken is not null || _server.HasLeft) return;
            if (!_server.Pending.IsEmpty) Give(InputOf(Kind.Disk, default));
            else if (_server.State.Leader is null) Wait(_setup.VoteMs);
            else Give(InputOf(Dice.OneIn(16) ? Kind.Connect : Kind.ValidMessage, AnyLink()));
        }
    }

    /// <summary>Lets time pass while some peers go on sending heartbeats, and the others are silent. The peers of
    /// a busy leader may only acknowledge, because its pings are queued behind its proposals.</summary>
    private void WaitInSilence(long untilMs)
    {
        var (alive, isBusy) = (Dice.SomeOf(_server.Links.Keys), Dice.OneIn(3));
        if (Dice.OneIn(3)) alive = [.. _server.Links.Keys.Where(peer => !_server.Links[peer].Votes)];
        while (Broken is null && _server.NowMs < untilMs)
        {
            Wait(Math.Min(untilMs - _server.NowMs, _setup.PingMs));
            Message heartbeat = _server.State.Leading is null ? new Ping() : new Pong();
            if (isBusy && _server.State.IsEstablished) Give(new Proposed(Dice.Payload()));
            if (isBusy && _server.State.IsEstablished) heartbeat = new Ack(_server.Written.History.Last);
            foreach (var peer in alive) Give(new Received(peer, heartbeat));
        }
    }

    private void Wait(long ms)
    {
        _server = _server.Wait(ms);
        Report(_server.Broken);
        if (_server.DueAlarm is { } alarm) Give(alarm);
    }

    private void Give(Input input)
    {
        var server = _server = _server.After(input);
        Note(server.ToString, server.Self.Value);
        Pin(input, server.Last.Step.Effects);
        Report(server.Broken ?? (input is CommitRecalled ? server.Refused() : null));
        foreach (var goal in ServerGoals.All) Reach(goal.Name, goal.Reached(server.Last));
    }
}
