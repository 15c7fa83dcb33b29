using System.Buffers.Binary;
using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Systematic.Zab;

/// <summary>Lets a test choose the faults of a <see cref="ZabWorld"/>, which checks all invariants after each step.
/// Servers are numbered from 1, and begin down.</summary>
/// <remarks>Everything else happens in one order: links open and close at once, and writes finish before the next
/// message arrives, unless the test has called <see cref="HoldDisk"/>.</remarks>
internal sealed class ScriptedEnsemble
{
    private const int Plenty = 1000;

    private readonly HashSet<(int, int)> _cut = [];
    private readonly HashSet<int> _heldDisks = [];
    private readonly List<string> _texts = [];
    private readonly bool _isNaive;
    private ZabWorld _world;

    /// <param name="naive">Makes cores that may break invariants.</param>
    public ScriptedEnsemble(
        int voters = 3, uint lastCounter = uint.MaxValue, int observers = 0, Func<PeerSettings, Peer>? naive = null)
    {
        _isNaive = naive is not null;
        _world = ZabWorld.Start(new(voters + observers, Plenty, Plenty, Plenty, Plenty, naive ?? (it => new(it)))
        {
            LastCounter = lastCounter,
            Observers = observers,
            Disks = [.. Enumerable.Repeat(Durable.New, voters), .. Enumerable.Repeat(Durable.Empty, observers)],
        });
    }

    /// <summary>Starts all servers under one leader. <see cref="Change"/> then reconfigures to one of the given sets of
    /// voters.</summary>
    public ScriptedEnsemble(int servers, int founders, params int[][] changes)
    {
        var setup = new ZabSetup(servers, Plenty, Plenty, Plenty, Plenty, settings => new(settings));
        _world = ZabWorld.Start(setup.Changing(founders, changes));
        Run();
    }

    public void Change(int to = 0) => Take(new(ZabMoves.Propose, Leader - 1, 0, to + 1));

    public Peer RulesOf(int id) => _world.Setup.Peers[id - 1];

    public Broken? Broken => _world.Broken;

    public EnsembleHistory History => _world.Observed;

    public Action<int, Input, NodeState, Step>? OnStep { get; init; }

    /// <summary>All messages that have arrived, in order.</summary>
    public List<(int From, int To, Message Message)> Delivered { get; } = [];

    public List<(int Server, Effect Effect)> Effects { get; } = [];

    public NodeState this[int id] => _world.Servers[id - 1].State!;

    public int Leader => _world.Servers.Index().Single(s => s.Item.State is { IsEstablished: true }).Index + 1;

    public IReadOnlyList<Zxid> Applied(int id) => [.. _world.Servers[id - 1].Applied.Select(entry => entry.Zxid)];

    /// <summary>Returns the text with which a transaction was proposed.</summary>
    public string TextOf(Payload txn) => _texts[BinaryPrimitives.ReadInt32BigEndian(txn.Bytes.Span) - 1];

    public ScriptedEnsemble Start(params int[] ids)
    {
        foreach (var id in ids) Take(new(ZabMoves.Restart, id - 1));
        return this;
    }

    public void Kill(int id) => Take(new(ZabMoves.Crash, id - 1));

    /// <summary>Kills a server if it runs, and empties its disk.</summary>
    public void LoseDisk(int id)
    {
        if (this[id] is not null) Kill(id);
        _world = _world with { Servers = _world.Servers.SetItem(id - 1, ZabServer.With(Durable.Empty)) };
    }

    public Durable DiskOf(int id) => _world.Servers[id - 1].Disk;

    /// <summary>Kills a server if it runs, and gives it an earlier <see cref="DiskOf"/>.</summary>
    public void Restore(int id, Durable backup)
    {
        if (this[id] is not null) Kill(id);
        var restored = ZabServer.With(backup with { HasVote = false, IsRestored = true });
        _world = _world with { Servers = _world.Servers.SetItem(id - 1, restored) };
    }

    /// <summary>Breaks the link between two servers until the test calls <see cref="Heal"/>. A leader doesn't notice
    /// that.</summary>
    public void Cut(int a, int b)
    {
        var (low, high) = (Math.Min(a, b) - 1, Math.Max(a, b) - 1);
        _cut.Add((low, high));
        if (_world.Links.CanBreak(low, high)) Take(new(ZabMoves.Break, low, high));
    }

    public void Heal(int a, int b) => _cut.Remove((Math.Min(a, b) - 1, Math.Max(a, b) - 1));

    public void HoldDisk(int id, bool held = true) => _ = held ? _heldDisks.Add(id - 1) : _heldDisks.Remove(id - 1);

    public void Propose(int id, string text)
    {
        _texts.Add(text);
        Take(new(ZabMoves.Propose, id - 1));
    }

    public void Fire(int id, Alarm alarm) => Take(new(ZabMoves.Fire, id - 1, 0, (int)alarm));

    public void Snapshot(int id)
    {
        Take(new(ZabMoves.Snap, id - 1));
        Take(new(ZabMoves.SnapDone, id - 1));
    }

    /// <summary>Runs the servers until they have nothing left to do.</summary>
    public ScriptedEnsemble Run()
    {
        for (var steps = 0; RunOneEvent(); steps++) Assert.True(steps < 10_000, "the ensemble didn't come to rest");
        return this;
    }

    /// <summary>Lets the next event happen that needs no timeout. Returns false if there is none.</summary>
    public bool RunOneEvent()
    {
        var moves = Moves();
        Move[] due =
        [
            .. moves.Where(m => m.Kind == ZabMoves.Connect && !_cut.Contains((m.Owner, m.Other))),
            .. moves.Where(m => m.Kind == ZabMoves.Persist && !_heldDisks.Contains(m.Owner)
                && m.Detail == _world.Servers[m.Owner].Pending.Count),
            .. moves.Where(m => m.Kind == ZabMoves.Deliver).OrderBy(m => (m.Other, m.Owner)),
            .. moves.Where(m => m is { Kind: ZabMoves.Fire, Detail: (int)Alarm.ElectionSettles }
                && this[m.Owner + 1].Settling),
        ];
        if (due.Length > 0) Take(due[0]);
        return due.Length > 0;
    }

    private List<Move> Moves()
    {
        List<Move> moves = [];
        _world.Moves(moves);
        moves.RemoveAll(m => m.Kind == ZabMoves.Deliver && this[m.Owner + 1].IsEstablished
            && _cut.Contains((Math.Min(m.Owner, m.Other), Math.Max(m.Owner, m.Other))));
        return moves;
    }

    private void Take(Move move)
    {
        _world = _world.After(move) ?? throw new InvalidOperationException($"{ZabWorld.Kinds[move.Kind]} can't happen");
        if (!_isNaive) Assert.Null(_world.Broken);
        foreach (var (node, before, input, step) in _world.Steps.Select(history => history.Latest!.Value))
        {
            if (input is Received received) Delivered.Add((received.From.Value, node.Value, received.Message));
            Effects.AddRange(step.Effects.Select(effect => (node.Value, effect)));
            OnStep?.Invoke(node.Value, input, before, step);
        }
        if (Moves().FindAll(IsNewsOfLink) is [var news, ..]) Take(news);
    }

    private bool IsNewsOfLink(Move move) =>
        move.Kind == ZabMoves.Deliver && _world.Links.Queue(move.Other, move.Owner)[0] is not Packet.Carries;
}
