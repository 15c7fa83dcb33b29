using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>The state of a simulated ensemble, packed into an array of integers. For example, one integer is an index
/// into a table of server states, and another is an index into a table of connection states.</summary>
[InlineArray(17)]
public struct ZabVector
{
    private int _first;
}

/// <summary>Lets the explorer visit every state of a simulated ensemble. For speed, servers and connections are stored
/// in lookup tables, and a state contains only their indexes.</summary>
/// <remarks>The model stores each distinct server, connection, message and history once, and gives it a number. It also
/// remembers the result of each step, so most events cost only a few look-ups. The hash of a state is the sum of its
/// parts' hashes. So after an event, the model updates the hash only for the parts that changed.</remarks>
public sealed partial class ZabModel : IModel<ZabModel.State>
{
    /// <summary>A state with its fingerprint.</summary>
    public struct State
    {
        /// <summary>The state of the whole ensemble, stored compactly as an array of integers. For example, one integer
        /// stands for a server's state, and another for a connection's state. Lookup tables map the integers to the
        /// full objects.</summary>
        public ZabVector Parts;

        /// <summary>The fingerprint of the state.</summary>
        public ulong Hash;

        /// <summary>The id of the server that must take the simulation's next step, or 0 if there is no
        /// restriction.</summary>
        public int Turn;
    }

    /// <summary>A simulated server together with its index in the ensemble. The index gives two servers different
    /// hashes even if their states are equal.</summary>
    private sealed partial record IndexedServer(ZabServer Server, int Place) : IFingerprinted;

    private sealed record CachedStep(
        int Next, (int Peer, int PacketId)[] Links, LocalStep Step, Broken? Broken, ulong Reached, int StepView);

    /// <summary>Wraps one step of a server's state machine for hashing. The hash covers only the data that matters to
    /// the invariants, so steps that differ in other details count as equal.</summary>
    /// <remarks>If a new invariant looks at another field, add that field here.</remarks>
    private sealed class StepView(
        int node, [NotInFingerprint("only the fields that the checker reads count")] LocalStep step) : IFingerprinted
    {
        /// <summary>Adds one transition of a server's state machine to the hash <c>f</c>. Leaves out details that don't
        /// matter for checking invariants.</summary>
        public void AddTo(ref Fingerprint f)
        {
            var (before, input, taken) = step.Core!.Value;
            f.Add(node);
            f.Add(input);
            if (input is Persisted persisted)
                for (var w = 0; w < persisted.Count; w++) f.Add(before.Outstanding.Writes[w]);
            AddState(ref f, before);
            AddState(ref f, taken.State);
            f.AddAll(taken.Effects);
            f.Add(taken.Ignored is null);
        }

        private static void AddState(ref Fingerprint f, NodeState s)
        {
            f.Add(s.Durable);
            f.Add((int)s.Phase);
            f.Add(s.Delivered);
            f.Add(s.Committed);
            f.Add(s.Vote);
            f.Add(s.Round);
            f.Add(s.Following);
            f.Add(s.Leading is null);
            if (s.Leading is { } term)
            {
                f.Add(term.Epoch);
                f.Add(term.Initial);
            }
            foreach (var (server, ballot) in s.Ballots)
            {
                f.Add(server);
                f.Add(ballot);
            }
            f.Add(s.Ballots.Count);
        }
    }

    private sealed record HistoryStep(int Next, Broken? Broken, ulong Reached);

    /// <summary>Caches the results of simulation steps, so that the search through all states doesn't compute them
    /// again. Each search thread has its own instance.</summary>
    private sealed class Scratch
    {
        public readonly Memo<CachedStep> Locals = new();
        public readonly Memo<int> LinkSteps = new();
        public readonly Memo<HistoryStep> HistorySteps = new();
        public readonly Memo<int> Joins = new();
        public readonly List<Move> Moves = [];
    }

    private const int Close = 0;
    private readonly ZabSetup _setup;
    private readonly Func<ZabWorld, Broken?>? _check;
    private readonly Table<IndexedServer> _servers;
    private readonly Table<Link> _links;
    private readonly Table<Packet> _packets;
    private readonly Table<EnsembleHistory> _histories;
    private readonly Table<StepView> _stepViews;
    private readonly int _firstLink, _historySlot, _budgetSlot;
    private readonly State _initial;

    /// <summary>Creates a model of an ensemble. The optional <c>check</c> runs in every state, and returns an invariant
    /// violation or null.</summary>
    public ZabModel(ZabSetup setup, ulong seed = 0, Func<ZabWorld, Broken?>? check = null)
    {
        if (setup.Scope == ZabScope.Detailed)
            throw new ArgumentException("a detailed world has too many states to explore", nameof(setup));
        if (setup.Servers > 5) throw new ArgumentException("the explorer supports at most 5 servers", nameof(setup));
        (_setup, _check) = (setup, check);
        (_servers, _links, _packets, _histories, _stepViews) = (new(seed), new(seed), new(seed), new(seed), new(seed));
        _packets.Of(Packet.Closed); // number 0 stands for a closed link
        _firstLink = setup.Servers;
        _historySlot = _firstLink + setup.Servers * (setup.Servers - 1) / 2;
        _budgetSlot = _historySlot + 1;
        _initial = Of(ZabWorld.Start(setup));
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Kinds => ZabMoves.Kinds;

    /// <inheritdoc/>
    public IReadOnlyList<string> Goals => ZabWorld.Goals;

    /// <inheritdoc/>
    public IReadOnlyList<string> Limits => ZabMoves.Limits;

    /// <inheritdoc/>
    public IEnumerable<State> Initial => [_initial];

    /// <inheritdoc/>
    public ulong Fingerprint(in State state) => state.Hash;

    /// <summary>One line of statistics about the search's lookup tables. For example, it says how many distinct server
    /// states and messages the search has seen.</summary>
    public string Sizes =>
        $"{_servers.Count:N0} servers, {_links.Count:N0} links, {_packets.Count:N0} messages, "
        + $"{_histories.Count:N0} histories, {_stepViews.Count:N0} step views";

    /// <inheritdoc/>
    public void Expand(in State state, Successors<State> to)
    {
        var scratch = (Scratch)(to.Scratch ??= new Scratch());
        var frame = new Frame(this, scratch, state);
        if (ZabMoves.LimitOf(ref frame) is { } limit)
        {
            to.Limited(limit);
            return;
        }
        var moves = scratch.Moves;
        moves.Clear();
        ZabMoves.Moves(ref frame, moves);
        if (state.Turn == 0) NoteLimits(frame.Budgets, to);
        foreach (var move in moves)
        {
            var next = new Frame(this, scratch, state);
            bool isTaken;
            try
            {
                isTaken = ZabMoves.Take(ref next, move);
            }
            catch (Exception e) when (Thrown.IsCoreFailure(e))
            {
                if (_setup.Checks(Thrown.InvariantId)) to.Add(move, state, Thrown.Of(e));
                continue;
            }
            if (!isTaken)
                throw new InvalidOperationException($"the world offered {move.Name(Kinds)}, and then refused it");
            if (next.Current.Turn > 0 && next.Broken is null) to.Pass(move, next.Current, next.Reached);
            else to.Add(move, next.Current, next.Broken, next.Reached);
        }
    }

    private void NoteLimits(ZabBudgets left, Successors<State> to)
    {
        if (left.Proposals == 0 && _setup.Proposals > 0) to.Limited(2);
        if (left.Crashes == 0 && _setup.Crashes > 0) to.Limited(3);
        if (left.Breaks == 0 && _setup.Breaks > 0) to.Limited(4);
        if (left.TimeOuts == 0 && _setup.TimeOuts > 0) to.Limited(5);
        if (left.LostDisks == 0 && _setup.LostDisks > 0) to.Limited(6);
    }

    /// <inheritdoc/>
    public bool TryTake(in State state, Move move, Successors<State> by, out State next)
    {
        var frame = new Frame(this, (Scratch)by.Scratch!, state);
        try
        {
            return ZabMoves.Take(ref frame, move);
        }
        catch (Exception e) when (Thrown.IsCoreFailure(e))
        {
            return false;
        }
        finally
        {
            next = frame.Current;
        }
    }

    /// <inheritdoc/>
    public bool IsPassing(in State state) => state.Turn > 0;

    /// <inheritdoc/>
    public Broken? Judge(in State state) => _check?.Invoke(World(state));

    /// <summary>Rebuilds a simulated ensemble from the compact numeric form in which the explorer stores its
    /// state.</summary>
    public ZabWorld World(in State state)
    {
        var parts = state.Parts;
        var budgets = ZabBudgets.Of(parts[_budgetSlot]);
        var servers = ImmutableArray.CreateBuilder<ZabServer>();
        for (var i = 0; i < _setup.Servers; i++) servers.Add(_servers[parts[i]].Server);
        var links = ImmutableArray.CreateBuilder<Link>();
        for (var l = _firstLink; l < _historySlot; l++) links.Add(_links[parts[l]]);
        return new(_setup, servers.ToImmutable(), new(_setup.Servers, links.ToImmutable()),
            budgets.Crashes, budgets.Breaks, budgets.Proposals, budgets.Snapshots, _histories[parts[_historySlot]],
            budgets.Round, budgets.Leader, budgets.TimeOuts, budgets.LostDisks);
    }

    /// <summary>Encodes the state of a simulated ensemble as a few integers, which an exhaustive search can store
    /// cheaply. Each integer identifies the state of one part, such as a server or a connection.</summary>
    public State Of(ZabWorld world)
    {
        var state = new State();
        for (var i = 0; i < _setup.Servers; i++) state.Parts[i] = _servers.Of(new(world.Servers[i], i));
        for (var l = 0; l < world.Links.All.Length; l++) state.Parts[_firstLink + l] = _links.Of(world.Links.All[l]);
        state.Parts[_historySlot] = _histories.Of(ZabWorld.Prune(_setup.Scope, world.Observed));
        state.Parts[_budgetSlot] = new ZabBudgets(world.Crashes, world.Breaks, world.Proposals, world.Snapshots,
            world.Round, world.Leader, world.TimeOuts, world.LostDisks).Packed;
        for (var part = 0; part <= _budgetSlot; part++) state.Hash += HashOf(part, state.Parts[part]);
        return state;
    }

    /// <summary>Returns the hash of one part of a state, such as a server or a link. The hash of the whole state
    /// combines the hashes of its parts.</summary>
    private ulong HashOf(int part, int number)
    {
        var hash = part < _firstLink ? _servers.HashOf(number)
            : part < _historySlot ? _links.HashOf(number)
            : part == _historySlot ? _histories.HashOf(number)
            : (ulong)number;
        hash = (hash ^ ((ulong)part + 1) * 0xD1342543DE82EF95) * 0xBF58476D1CE4E5B9;
        hash = (hash ^ (hash >> 29)) * 0x94D049BB133111EB;
        return hash ^ (hash >> 32);
    }

    /// <summary>A mutable copy of the simulated ensemble's state, used while one event is carried out.</summary>
    private struct Frame(ZabModel model, Scratch scratch, State from) : IZabFrame
    {
        public State Current = from;
        public Broken? Broken;
        public ulong Reached;

        public readonly ZabSetup Setup => model._setup;

        public ZabBudgets Budgets
        {
            readonly get => ZabBudgets.Of(Current.Parts[model._budgetSlot]);
            set => Set(model._budgetSlot, value.Packed);
        }

        public int Turn
        {
            readonly get => Current.Turn - 1;
            set => Current.Turn = value + 1;
        }

        public bool AffectsOthers { get; set; }

        public readonly ZabServer Server(int i) => model._servers[Current.Parts[i]].Server;

        public readonly Link Link(int a, int b) => model._links[Current.Parts[LinkSlot(a, b)]];

        public void Deliver(int to, int from)
        {
            var place = LinkSlot(to, from);
            var before = Current.Parts[place];
            var end = Links.End(to, from);
            if (model._links[before].Queue(end)[0] is not Packet.Carries) AffectsOthers = true;
            var local = StepOnArrival(to, from);
            var key = Key(before, 1, end);
            if (!scratch.LinkSteps.TryGet(key, out var after))
                scratch.LinkSteps.Add(key, after = model._links.Of(model._links[before].AfterReceive(end)));
            Set(place, after);
            Apply(to, local);
        }

        public readonly bool OnlyWrites(int to, int from) =>
            ZabMoves.OnlyWrites(Server(to), StepOnArrival(to, from).Step);

        /// <summary>Computes what a server does when its next packet arrives: its new state and the messages that it
        /// sends. The parameters are the indexes of the receiver and the sender. The result is cached.</summary>
        private readonly CachedStep StepOnArrival(int to, int from)
        {
            var link = Current.Parts[LinkSlot(to, from)];
            var end = Links.End(to, from);
            var packet = model._links[link].Queue(end)[0];
            // The connection's number and its end determine the first packet, so they identify it.
            var key = Key(Current.Parts[to], 64 + from, PacketIdOf(link, end, packet));
            if (scratch.Locals.TryGet(key, out var local)) return local;
            return Cache(key, to, Server(to).Take(Setup, to, ZabWorld.InputOf(packet, from)));
        }

        public void Do(int i, LocalMove move, int number)
        {
            var key = Key(Current.Parts[i], 32 + (int)move, number);
            if (!scratch.Locals.TryGet(key, out var local))
                local = Cache(key, i, Server(i).After(Setup, i, move, number));
            Apply(i, local);
        }

        public void SetJoined(int i, bool joined)
        {
            if (Server(i).Joined == joined) return;
            var key = Key(Current.Parts[i], 4, joined ? 1 : 0);
            if (!scratch.Joins.TryGet(key, out var next))
                scratch.Joins.Add(key, next = model._servers.Of(new(Server(i) with { Joined = joined }, i)));
            Set(i, next);
        }

        public void OnLink(int a, int b, LinkMove move, int detail)
        {
            var place = LinkSlot(a, b);
            var key = Key(Current.Parts[place], 8 + (int)move, detail);
            if (!scratch.LinkSteps.TryGet(key, out var next))
                scratch.LinkSteps.Add(key, next = model._links.Of(ZabWorld.After(Link(a, b), move, detail)));
            Set(place, next);
        }

        private readonly int LinkSlot(int a, int b) => model._firstLink + Links.IndexOf(a, b);

        private static ulong Key(int number, int what, int detail) =>
            (ulong)(uint)number << 32 | (ulong)(uint)what << 24 | (uint)detail;

        private void Set(int part, int number)
        {
            ref var there = ref Current.Parts[part];
            if (there == number) return;
            Current.Hash += model.HashOf(part, number) - model.HashOf(part, there);
            there = number;
        }

        private readonly int PacketIdOf(int link, int end, Packet packet)
        {
            var key = Key(link, 2, end);
            if (!scratch.LinkSteps.TryGet(key, out var packetId))
                scratch.LinkSteps.Add(key, packetId = model._packets.Of(packet));
            return packetId;
        }

        private readonly CachedStep Cache(ulong key, int i, LocalStep step)
        {
            var links = new (int, int)[step.Links.Length];
            for (var l = 0; l < links.Length; l++)
            {
                var (peer, message) = step.Links[l];
                links[l] = (peer, message is null ? Close : model._packets.Of(new Packet.Carries(message)));
            }
            var broken = step.Core is var (before, input, taken)
                ? ZabWorld.Check(Setup, i, before, input, taken, step.Next.Synced)
                : null;
            var local = new CachedStep(model._servers.Of(new(step.Next, i)), links, step, broken,
                step.LostWrites > 0 ? ZabWorld.LostWritesGoal : 0,
                IsObserved(step) ? model._stepViews.Of(new(i, step)) : -1);
            scratch.Locals.Add(key, local);
            return local;
        }

        /// <summary>Some invariants compare servers with each other, using a record of what all servers have done
        /// (<c>EnsembleHistory</c>). Returns whether the given step of a server can change this record. If it can't,
        /// those invariants needn't be checked again.</summary>
        private static bool IsObserved(LocalStep step) => step.Core is var (before, input, taken)
            && (input is not Received || taken.Ignored is null)
            && (input is Started or Persisted or SnapshotTaken or AlarmFired
                || input is Received { Message: not (Ping or Pong) } || taken.Effects.Length > 0
                || before.Phase != taken.State.Phase || before.Round != taken.State.Round);

        private void Apply(int i, CachedStep local)
        {
            Set(i, local.Next);
            foreach (var (peer, packetId) in local.Links)
            {
                var place = LinkSlot(i, peer);
                var end = Links.End(i, peer);
                var key = Key(Current.Parts[place], 16 + end, packetId);
                if (!scratch.LinkSteps.TryGet(key, out var next))
                {
                    var link = Link(i, peer);
                    next = model._links.Of(packetId == Close
                        ? link.Close(end)
                        : link.Send(end, ((Packet.Carries)model._packets[packetId]).Message));
                    scratch.LinkSteps.Add(key, next);
                }
                Set(place, next);
            }
            Broken ??= local.Broken;
            Reached |= local.Reached;
            var observed = Current.Parts[model._historySlot];
            if (local.StepView < 0)
            {
                AffectsOthers |= ZabMoves.AffectsOthers(local.Step, changedHistory: false);
                return;
            }
            var noteKey = (ulong)(uint)observed << 32 | ((uint)local.StepView + 1);
            if (!scratch.HistorySteps.TryGet(noteKey, out var noted))
                scratch.HistorySteps.Add(noteKey, noted = Observe(i, observed, local));
            AffectsOthers |= ZabMoves.AffectsOthers(local.Step, changedHistory: noted.Next != observed);
            Set(model._historySlot, noted.Next);
            Broken ??= noted.Broken;
            Reached |= noted.Reached;
        }

        private readonly HistoryStep Observe(int i, int observed, CachedStep local)
        {
            var (before, input, step) = local.Step.Core!.Value;
            var after = model._histories[observed].After(new(i + 1), before, input, step);
            return new(model._histories.Of(ZabWorld.Prune(Setup.Scope, after)),
                ZabWorld.Check(Setup, i, after, step.State), ZabWorld.GoalsOf(after));
        }
    }
}
