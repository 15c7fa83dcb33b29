using Microsoft.Coyote.Runtime;
using Microsoft.Coyote.Specifications;
using Reference.Zab;
using Chooser = Microsoft.Coyote.Random.Generator;

namespace Reference.Simulation;

/// <summary>Runs real ensemble servers on simulated networks, disks and clocks. The simulation checks all invariants
/// after each step of a server.</summary>
internal sealed class SimWorld
{
    private const int MaxLogLength = 200;

    private readonly Chooser _choices = Chooser.Create();
    private readonly HostSetup _setup;
    private readonly Dictionary<NodeId, NodeState> _states = [];
    private readonly List<(string Path, long Zxid)> _acknowledged = [];
    private readonly Queue<(NodeId? Node, object What)> _log = [];
    private ulong _drawn;
    private EnsembleHistory _ensemble;

    private readonly Action<string> _onBroken;

    /// <param name="setup">The number of servers, and the faults that may happen.</param>
    /// <param name="onBroken">Receives the description of a broken invariant before Coyote does.</param>
    public SimWorld(HostSetup setup, Action<string> onBroken)
    {
        (_setup, _onBroken) = (setup, onBroken);
        Network = new(this);
        Events = new(this, setup.OwnTaskOneIn);
        SnapCount = Chance(3) ? 4 : 1000;
        All = [.. Enumerable.Range(1, setup.Servers).Select(id => new SimServer(this, id, setup.Disk))];
        _ensemble = EnsembleHistory.New([.. All.Select(s => new NodeId(s.Id))]);
    }

    public int Servers => _setup.Servers;

    /// <summary>The number of transactions between two snapshots.</summary>
    public int SnapCount { get; }

    public ImmutableArray<SimServer> All { get; }

    public SimNetwork Network { get; }

    public PendingEvents Events { get; }

    /// <summary>Counts the servers' steps, and the operations on the simulated network, disks and clocks. If this
    /// number stops growing, all processes are waiting.</summary>
    public long Activity { get; private set; }

    /// <summary>The writes that were acknowledged to the client.</summary>
    public IReadOnlyList<(string Path, long Zxid)> Acknowledgements => _acknowledged;

    /// <summary>A bit mask of the coverage goals that this run has reached. Each bit stands for one entry of
    /// <see cref="EnsembleHistory.Goals"/>.</summary>
    public ulong Reached { get; private set; }

    /// <summary>Returns the port on which a server accepts connections from other servers.</summary>
    public static int PeerPortOf(int id) => 1000 + id;

    /// <summary>Returns the port on which a server accepts connections from clients.</summary>
    public static int ClientPortOf(int id) => 2000 + id;

    public void CountActivity() => Activity++;

    /// <summary>Returns a number from 0 to <paramref name="bound"/> − 1. The testing tool Coyote chooses the
    /// number.</summary>
    public int Below(int bound) => bound == 1 ? 0 : _choices.NextInteger(bound);

    /// <summary>Returns true with the probability 1 / <paramref name="oneIn"/>.</summary>
    public bool Chance(int oneIn) => Below(oneIn) == 0;

    /// <summary>Generates a pseudorandom number to use as a session id or a password. Every run gets the same sequence
    /// of numbers.</summary>
    public ulong NextRandom() => ++_drawn * 0x9E3779B97F4A7C15;

    /// <summary>Remembers an event. If an invariant breaks, the report lists the latest events.</summary>
    public void Log(object what, NodeId? node = null)
    {
        if (_log.Count == MaxLogLength) _log.Dequeue();
        _log.Enqueue((node, what));
    }

    /// <summary>Ends the simulated run with an error if a condition doesn't hold.</summary>
    public void Assert(bool holds, string rule, string description, string facts)
    {
        if (holds) return;
        var events = _log.Select(e => e.Node is { } node ? $"  {node} {e.What}" : $"{e.What}");
        var broken = $"{rule}: {description} ({facts})\n{string.Join("\n", events)}\n";
        _onBroken(broken);
        Specification.Assert(false, broken);
    }

    /// <summary>Returns whether a server believes that it is the leader.</summary>
    public bool Leads(int server) => _states.GetValueOrDefault(new(server))?.Leading is not null;

    /// <summary>Whether every server is allowed to vote in elections. The simulation deletes a server's data only while
    /// all servers are allowed to vote.</summary>
    public bool AllHaveVotes => _states.Count == Servers && _states.Values.All(s => s.HasVote);

    /// <summary>Whether all servers are in the same epoch, and this epoch has one established leader.</summary>
    public bool AreInOneEpoch =>
        _states.Values.Select(s => s.Epoch).Distinct().Count() == 1 && _states.Values.Count(s => s.IsEstablished) == 1;

    /// <summary>Records a step of one server, and checks all invariants.</summary>
    public void Stepped(NodeId node, NodeState before, Input input, Step<NodeState, Effect> step)
    {
        CountActivity();
        Log(input, node);
        if (input is Started && _states.TryGetValue(node, out var last)) CheckRestart(node, last, before.Durable);
        _ensemble = _ensemble.After(node, before, input, step);
        _states[node] = step.State;
        var taken = new TakenStep(node, before, input, step, _ensemble.Members);
        foreach (var invariant in TakenStep.Invariants)
            if (!invariant.Holds(taken)) Assert(false, invariant.Rule, invariant.Claim, $"{node} took {input}");
        foreach (var invariant in EnsembleHistory.Invariants)
            if (!invariant.Holds(_ensemble)) Assert(false, invariant.Rule, invariant.Claim, $"{node} took {input}");
        for (var goal = 0; goal < EnsembleHistory.Goals.Length; goal++)
            if (EnsembleHistory.Goals[goal].Reached(_ensemble)) Reached |= 1ul << goal;
    }

    /// <summary>Remembers a write that a server has acknowledged to the client, and checks that ZAB has delivered the
    /// write's transaction.</summary>
    public void OnAcknowledged(string path, long zxid)
    {
        Assert(!_setup.Canary, "HOST-CANARY", "no write is ever acknowledged", $"{path} was, at {new Zxid(zxid)}");
        Assert(_ensemble.Log.Any(e => e.Zxid.Value == zxid), "HOST-ACK",
            "a write is acknowledged only after its transaction was delivered to a service",
            $"{path} at {new Zxid(zxid)}");
        _acknowledged.Add((path, zxid));
    }

    /// <summary>Checks that the leader has every acknowledged write.</summary>
    public void CheckAcknowledged(SimServer leader)
    {
        var service = leader.Service!;
        foreach (var (path, zxid) in _acknowledged)
            Assert(service.Tree.Find(path) is not null, "HOST-LOST", "no acknowledged write is lost",
                $"{path}, written at {new Zxid(zxid)}, is missing on server {leader.Id}, which serves "
                + $"{new Zxid(service.LastZxid)}");
    }

    /// <summary>Checks that a restarted server's disk contains all flushed writes, unless the disk was replaced. If an
    /// unflushed write is missing, all later writes must be missing too.</summary>
    private void CheckRestart(NodeId node, NodeState last, Durable found)
    {
        var disk = _ensemble.Disks[node];
        if (IsSame(disk, found) || All[node.Value - 1].HasLostItsDisk) return;
        foreach (var write in last.Outstanding.Writes)
        {
            disk = disk.After(write);
            if (IsSame(disk, found)) return;
        }
        Assert(false, "HOST-DISK",
            "after a crash, a disk holds all durable writes, and any later writes on it have no gaps",
            $"server {node} had {_ensemble.Disks[node]} with the unfinished writes {last.Outstanding}, "
                + $"but found {found}");
    }

    /// <summary>Returns whether two disks hold the same data. It doesn't matter whether a transaction is in a disk's
    /// snapshot or in its log.</summary>
    private static bool IsSame(Durable left, Durable right)
    {
        if (left.AcceptedEpoch != right.AcceptedEpoch || left.CurrentEpoch != right.CurrentEpoch) return false;
        if (left.History.Last != right.History.Last) return false;
        var based = left.History.Base > right.History.Base ? left.History.Base : right.History.Base;
        return left.History.Entries.Where(e => e.Zxid > based)
            .SequenceEqual(right.History.Entries.Where(e => e.Zxid > based));
    }
}
