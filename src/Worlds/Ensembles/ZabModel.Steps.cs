using System.Collections.Concurrent;
using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Takes and judges each distinct step of a server once, for all threads.</summary>
public sealed partial class ZabModel
{
    private const int Close = 0;

    private readonly ConcurrentDictionary<ulong, CachedStep> _steps = [];
    private readonly ConcurrentDictionary<ulong, HistoryStep> _historySteps = [];

    /// <summary>What happens to a server: a move, or else the arrival of the packet with the given number.</summary>
    /// <param name="Peer">The packet's sender, the appointed leader, or −1.</param>
    private readonly record struct Stimulus(LocalMove? Move, int Number, int Peer)
    {
        public ulong KeyAt(int server) => Key(server, ((int?)Move ?? 31) << 3 | Peer + 1, Number);
    }

    private sealed record CachedStep(
        int Next, (int Peer, int PacketId)[] Links, LocalStep Step, Broken? Broken, ulong Reached, int StepView)
    {
        public bool AffectsOthers { get; } = ZabMoves.AffectsOthers(Step, changedHistory: false);

        public bool AffectsOthersByHistory { get; } = ZabMoves.AffectsOthers(Step, changedHistory: true);
    }

    private readonly record struct HistoryStep(int Next, Broken? Broken, ulong Reached);

    /// <summary>The odd factor keeps keys distinct, and spreads them over a dictionary.</summary>
    private static ulong Key(int number, int what, int detail) =>
        ((ulong)(uint)number << 32 | (ulong)(uint)what << 24 | (uint)detail) * 0x9E3779B97F4A7C15;

    private CachedStep StepOf(int server, Stimulus stimulus) =>
        _steps.TryGetValue(stimulus.KeyAt(server), out var known) ? known : Learn(server, stimulus);

    private CachedStep Learn(int server, Stimulus stimulus)
    {
        var (i, step) = (_servers[server].Place, Run(server, stimulus));
        var broken = step.Core is var (before, input, taken)
            ? ZabWorld.Check(_setup, i, before, input, taken, step.Next.Synced)
            : null;
        var learnt = new CachedStep(_servers.Of(new(step.Next, i)), [.. step.Links.Select(IdOf)], step, broken,
            step.LostWrites > 0 ? ZabWorld.LostWritesGoal : 0, IsObserved(step) ? _stepViews.Of(new(i, step)) : -1);
        _symmetry?.Confirm(server, stimulus, learnt);
        return _steps[stimulus.KeyAt(server)] = learnt;
    }

    private LocalStep Run(int number, Stimulus stimulus)
    {
        var (server, i) = _servers[number];
        return stimulus.Move is { } move
            ? server.After(_setup, i, move, stimulus.Peer < 0 ? stimulus.Number : stimulus.Peer)
            : server.Take(_setup, i, ZabWorld.InputOf(_packets[stimulus.Number], stimulus.Peer));
    }

    private (int Peer, int PacketId) IdOf(LinkEffect effect) =>
        (effect.Peer, effect.Message is null ? Close : _packets.Of(new Packet.Carries(effect.Message)));

    private HistoryStep HistoryAfter(int history, int i, CachedStep local)
    {
        var key = Key(history, 0, local.StepView);
        return _historySteps.TryGetValue(key, out var known) ? known : _historySteps[key] = Observe(history, i, local);
    }

    private HistoryStep Observe(int history, int i, CachedStep local)
    {
        var (before, input, step) = local.Step.Core!.Value;
        var after = _histories[history].After(new(i + 1), before, input, step);
        var isSame = after with { Latest = null } == _histories[history];
        return new(isSame ? history : _histories.Of(Prune(after)),
            ZabWorld.Check(_setup, i, after, step.State), ZabWorld.GoalsOf(after));
    }

    /// <summary>Some invariants compare servers with each other, using a record of what all servers have done
    /// (<c>EnsembleHistory</c>). Returns whether the given step of a server can change this record. If it can't,
    /// those invariants needn't be checked again.</summary>
    private static bool IsObserved(LocalStep step) => step.Core is var (before, input, taken)
        && (input is not Received || taken.Ignored is null)
        && (input is Started or Persisted or SnapshotTaken or AlarmFired
            || input is Received { Message: not (Ping or Pong) }
            || taken.Effects.Any(effect => effect is not Send { Message: Notification })
            || before.Phase != taken.State.Phase || before.Vote != taken.State.Vote);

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
            if (s is { Phase: Phase.Election, Ballots.IsEmpty: false }) foreach (var peer in s.Connected) f.Add(peer);
        }
    }
}
