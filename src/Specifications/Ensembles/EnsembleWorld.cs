using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Simulates an ensemble whose servers run the production ZAB code. Each step of a server is compared with its
/// specification, <see cref="ServerModel"/>. All servers must apply the same log.</summary>
internal sealed partial class EnsembleWorld(Rules rules) : RandomWorld<EnsembleWorld>, IWorld<EnsembleWorld>
{
    private EnsembleSetup _setup = null!;
    private EnsembleHistory _history = null!;
    private ImmutableArray<CheckedServer> _servers;
    private Network _network = Network.Empty;

    private enum Kind { Start, Connect, Deliver, Disk, Propose, Snapshot, Alarm, Disconnect, Restart, Recover }

    public static IReadOnlyList<string> Kinds { get; } =
        ["start", "connect", "deliver", "disk", "propose", "!snapshot", "!alarm", "!disconnect", "!restart", "!calm"];

    public static IReadOnlyList<string> Goals { get; } = [.. ServerGoals.Common.Select(goal => goal.Name), Recovered];

    private IEnumerable<ServerModel> Models => _servers.Select(server => server.Model);

    protected override void Start()
    {
        _setup = EnsembleSetup.Random(Dice);
        Note(_setup.ToString);
        var disk = DiskModel.Empty with { MayVote = Dice.OneIn(2) };
        _history = EnsembleHistory.New(_setup.Nodes);
        _servers = [.. _setup.Members.Select(id => CheckedServer.Boot(rules, id, _setup, disk))];
        foreach (var id in _setup.Members) Give(id, new Started());
    }

    protected override void AddMoves(List<Move> moves)
    {
        moves.AddRange(PendingWork());
        moves.AddRange(Models.Where(model => model.IsEstablished).Select(model => MoveOf(Kind.Propose, model.Self)));
        moves.AddRange(_setup.Members.Select(id => MoveOf(Kind.Snapshot, id)));
        moves.AddRange(MoveOf(Kind.Alarm), MoveOf(Kind.Disconnect), MoveOf(Kind.Restart), MoveOf(Kind.Recover));
    }

    protected override void Take(Move move)
    {
        var (id, peer) = (move.Owner + 1, move.Other);
        switch ((Kind)move.Kind)
        {
            case Kind.Connect: Connect(id, peer); break;
            case Kind.Deliver: Deliver(peer, id); break;
            case Kind.Disk: Give(id, Server(id).FinishSomeWrites(Dice)); break;
            case Kind.Propose: Give(id, new Proposed(Dice.Payload())); break;
            case Kind.Snapshot: Give(id, Server(id).NextSnapshotInput); break;
            case Kind.Alarm: FireAnyAlarm(Dice.AnyIn(_setup.Members)); break;
            case Kind.Disconnect: BreakSomeLinks(Dice.AnyIn(_setup.Members)); break;
            case Kind.Restart: Restart(Dice.AnyIn(_setup.Members)); break;
            case Kind.Recover: Recover(); break;
        }
    }

    private static Move MoveOf(Kind kind, int id = 1, int peer = 0) => new((int)kind, id - 1, peer);

    private CheckedServer Server(int id) => _servers[id - 1];

    /// <summary>Returns the message deliveries, disk writes and reconnections that are waiting to happen.</summary>
    private IEnumerable<Move> PendingWork()
    {
        foreach (var (from, to) in _network.BusyLinks) yield return MoveOf(Kind.Deliver, to, from);
        foreach (var id in _setup.Members)
        {
            if (!Server(id).Model.PendingWrites.IsEmpty) yield return MoveOf(Kind.Disk, id);
            for (var peer = 1; peer < id; peer++)
                if (!HasLink(id, peer) && !HasLink(peer, id)) yield return MoveOf(Kind.Connect, id, peer);
        }
    }

    private bool HasLink(int id, int peer) => Server(id).Model.Links.Contains(peer);

    private void Connect(int one, int other)
    {
        _network = _network.Clear(one, other);
        Give(one, new Connected(new(other)));
        Give(other, new Connected(new(one)));
    }

    private void Deliver(int from, int to)
    {
        _network = _network.Take(from, to, out var input);
        Give(to, input);
    }

    private void FireAnyAlarm(int id) => Give(id, new AlarmFired(Dice.AnyIn(Server(id).Alarms).Alarm));

    private void BreakSomeLinks(int id)
    {
        foreach (var peer in Dice.SomeOf(Server(id).Model.Links))
        {
            _network = _network.Clear(id, peer).Close(id, peer);
            Give(id, new Disconnected(new(peer)));
        }
    }

    /// <summary>Restarts a simulated server. Sometimes the restart also erases the server's disk, but only if the
    /// remaining voting servers form a quorum.</summary>
    private void Restart(int id)
    {
        var otherVoters = Models.Count(model => model.Self != id && model.Disk.MayVote);
        var mayLoseDisk = 2 * otherVoters > _servers.Length;
        var disk = mayLoseDisk && Dice.OneIn(3) ? DiskModel.Empty : Server(id).DiskAfterCrash(Dice);
        foreach (var peer in Server(id).Model.Links) _network = _network.Close(id, peer);
        _servers = _servers.SetItem(id - 1, CheckedServer.Boot(rules, id, _setup, disk));
        Give(id, new Started());
    }

    private void Give(int id, Input input)
    {
        if (Broken is not null) return;
        var server = Server(id).After(input, _nowMs);
        var taken = server.LastStep;
        _servers = _servers.SetItem(id - 1, server);
        _network = _network.AfterStepOf(server);
        _history = _history.After(taken.Node, taken.Before, input, taken.Step);
        Note(() => StepDescription.Of(taken), taken.Node.Value);
        Report(server.Check());
        Report(server.Check(TakenStep.Invariants, taken));
        Report(server.Check(EnsembleHistory.Invariants, _history));
        foreach (var goal in ServerGoals.Common) Reach(goal.Name, goal.Reached(taken));
    }
}
