using System.Text;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Systematic.Zab;

/// <summary>Simulates a few ZAB servers without random faults. The test decides when a server or a connection
/// fails.</summary>
/// <remarks>The application state of each server is a list of zxids, and a snapshot is a copy of this list. Disk writes
/// finish before the next message arrives, unless a test has called <see cref="HoldDisk"/>.</remarks>
internal sealed class SmallEnsemble
{
    private readonly SortedDictionary<int, Server> _servers = [];
    private readonly SortedDictionary<(int From, int To), Queue<Message>> _links = [];
    private readonly HashSet<(int, int)> _cut = [];

    public SmallEnsemble(int count = 3, Func<PeerSettings, Peer>? make = null, uint lastCounter = uint.MaxValue,
        int observers = 0)
    {
        ImmutableSortedSet<NodeId> members = [.. Enumerable.Range(1, count).Select(i => new NodeId(i))];
        ImmutableSortedSet<NodeId> others = [.. Enumerable.Range(count + 1, observers).Select(i => new NodeId(i))];
        foreach (var id in members.Union(others))
            _servers[id.Value] = new(id.Value, (make ?? (s => new Peer(s)))(
                new PeerSettings(id, members) { LastCounter = lastCounter, Observers = others }));
        foreach (var id in others) _servers[id.Value].Disk = Durable.Empty;
        Ensemble = EnsembleHistory.New(members) with
        {
            Disks = _servers.ToImmutableSortedDictionary(s => new NodeId(s.Key), s => s.Value.Disk),
        };
    }

    /// <summary>Records what has happened in this run, so that invariants can check the whole run.</summary>
    public EnsembleHistory Ensemble { get; private set; }

    /// <summary>Called after each step of a server, before the effects of this step are carried out.</summary>
    public Action<int, Input, NodeState, Step>? OnStep { get; init; }

    /// <summary>All messages that the servers have sent in this run, in order.</summary>
    public List<(int From, int To, Message Message)> Sent { get; } = [];

    public NodeState this[int id] => _servers[id].State!;

    public IReadOnlyList<Zxid> Applied(int id) => _servers[id].Service;

    public IReadOnlyList<Effect> Effects(int id) => _servers[id].Effects;

    public int Leader => _servers.Values.Single(s => s.State is { IsEstablished: true }).Id;

    public SmallEnsemble Start(params int[] ids)
    {
        foreach (var id in ids)
        {
            var server = _servers[id];
            server.State = Peer.Recover(server.Disk);
            server.Service = [.. server.Snapshot];
            Take(id, new Started());
        }

        return this;
    }

    public void Kill(int id)
    {
        if (_servers[id].State is null) return;
        _servers[id].State = null;
        _servers[id].Writes.Clear();
        foreach (var other in _servers.Keys) Break(id, other);
    }

    /// <summary>Kills a server and deletes the data on its disk.</summary>
    public void LoseDisk(int id)
    {
        Kill(id);
        _servers[id].Disk = Durable.Empty;
        _servers[id].Snapshot = [];
    }

    /// <summary>Breaks the connection between two servers. They can't connect again until the test calls
    /// <see cref="Heal"/>.</summary>
    public void Cut(int a, int b)
    {
        _cut.Add((Math.Min(a, b), Math.Max(a, b)));
        Break(a, b);
    }

    public void Heal(int a, int b) => _cut.Remove((Math.Min(a, b), Math.Max(a, b)));

    public void HoldDisk(int id, bool held = true) => _servers[id].IsDiskHeld = held;

    public void Take(int id, Input input)
    {
        var server = _servers[id];
        var before = server.State!;
        var step = server.Peer.Take(before, input);
        server.State = step.State;
        Ensemble = Ensemble.After(new(id), before, input, step);
        foreach (var invariant in NodeState.Invariants)
            Assert.True(invariant.Holds(step.State), $"{invariant} after {id} {input}: {step.State}");
        foreach (var invariant in NodeState.StepInvariants)
            Assert.True(invariant.Holds((before, step.State)),
                $"{invariant} after {id} {input}: {before} -> {step.State}");
        var taken = new TakenStep(new(id), before, input, step, Ensemble.Members);
        foreach (var invariant in TakenStep.Invariants)
            Assert.True(invariant.Holds(taken), $"{invariant} after {id} {input}: {before} -> {step.State}");
        foreach (var invariant in EnsembleHistory.Invariants)
            Assert.True(invariant.Holds(Ensemble), $"{invariant} after {id} {input}");
        OnStep?.Invoke(id, input, before, step);
        foreach (var effect in step.Effects) Run(server, effect);
    }

    public void Propose(int id, string text) => Take(id, new Proposed(new(Encoding.UTF8.GetBytes(text))));

    public void Fire(int id, Alarm alarm) => Take(id, new AlarmFired(alarm));

    public void Snapshot(int id) => Take(id, new SnapshotWanted());

    /// <summary>Runs the servers until they have nothing left to do.</summary>
    public SmallEnsemble Run()
    {
        for (var steps = 0; RunOneEvent(); steps++) Assert.True(steps < 10_000, "the ensemble didn't come to rest");
        return this;
    }

    /// <summary>Simulates one event that is possible now, such as the arrival of a message. Returns false if nothing
    /// can happen.</summary>
    public bool RunOneEvent()
    {
        var live = _servers.Values.Where(s => s.State is not null).ToList();
        foreach (var a in live)
        {
            foreach (var b in live)
            {
                if (a.Id >= b.Id || _links.ContainsKey((a.Id, b.Id)) || _cut.Contains((a.Id, b.Id))) continue;
                _links[(a.Id, b.Id)] = new();
                _links[(b.Id, a.Id)] = new();
                Take(a.Id, new Connected(new(b.Id)));
                Take(b.Id, new Connected(new(a.Id)));
                return true;
            }
        }

        foreach (var server in live)
        {
            if (server.IsDiskHeld || server.Writes.Count == 0) continue;
            var count = server.Writes.Count;
            while (server.Writes.TryDequeue(out var write)) server.Apply(write);
            Take(server.Id, new Persisted(count));
            return true;
        }

        foreach (var ((from, to), link) in _links)
        {
            if (!link.TryDequeue(out var message)) continue;
            Take(to, new Received(new(from), message));
            return true;
        }

        foreach (var server in live.Where(s => s.State is { Phase: Phase.Election, Settling: true }))
        {
            Fire(server.Id, Alarm.ElectionSettles);
            return true;
        }

        return false;
    }

    private void Run(Server server, Effect effect)
    {
        server.Effects.Add(effect);
        switch (effect)
        {
            case Send e:
                Enqueue(server.Id, e.To.Value, e.Message);
                break;
            case SendSnapshot e:
                var last = server.Service.Count == 0 ? Zxid.Zero : server.Service[^1];
                Enqueue(server.Id, e.To.Value, new Snap(last, Server.Encode(server.Service)));
                break;
            case Disconnect e:
                Break(server.Id, e.Peer.Value);
                break;
            case Persist e:
                server.Writes.Enqueue(e.Write);
                break;
            case Deliver e:
                server.Service.Add(e.Zxid);
                break;
            case Restore e:
                server.Service = Server.Decode(e.Content);
                break;
            case TakeSnapshot e:
                server.Snapshot = [.. server.Service];
                server.Disk = server.Disk with { History = server.Disk.History.TrimmedTo(e.Zxid) };
                Take(server.Id, new SnapshotTaken(e.Zxid));
                break;
        }
    }

    private void Enqueue(int from, int to, Message message)
    {
        Sent.Add((from, to, message));
        if (_links.TryGetValue((from, to), out var link)) link.Enqueue(message);
    }

    private void Break(int a, int b)
    {
        if (!_links.Remove((a, b)) | !_links.Remove((b, a))) return;
        foreach (var (end, other) in new[] { (a, b), (b, a) })
        {
            if (_servers[end].State is not null) Take(end, new Disconnected(new(other)));
        }
    }

    private sealed class Server(int id, Peer peer)
    {
        public int Id { get; } = id;

        public Peer Peer { get; } = peer;

        public NodeState? State { get; set; }

        public Durable Disk { get; set; } = Durable.New;

        public List<Zxid> Snapshot { get; set; } = [];

        public List<Zxid> Service { get; set; } = [];

        public Queue<Write> Writes { get; } = new();

        public List<Effect> Effects { get; } = [];

        public bool IsDiskHeld { get; set; }

        public void Apply(Write write)
        {
            if (write is InstallSnapshot install) Snapshot = Decode(install.Content);
            Disk = Disk.After(write);
        }

        public static Payload Encode(List<Zxid> service) =>
            new(Encoding.UTF8.GetBytes(string.Join(' ', service.Select(z => z.Value))));

        public static List<Zxid> Decode(Payload content) =>
            [.. Encoding.UTF8.GetString(content.Bytes.Span).Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(z => new Zxid(long.Parse(z, System.Globalization.CultureInfo.InvariantCulture)))];
    }
}
