using Reference.Checking;
using Reference.Models;
using Reference.Worlds.Nodes;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Runs one ZAB server with its own disk and clock, and checks what it owes to others, whatever they send. The
/// checks see its messages, writes and deliveries, and the role that it reports.</summary>
/// <remarks>Methods return a changed copy.</remarks>
[Rule("ZAB-INV-21"), Rule("ZAB-INV-22")]
internal sealed partial class ObservedServer(Peer core, EnsembleSetup setup, Durable disk)
{
    private static readonly Requirement
        Ignores = new("ZAB-INV-21", "an input that is stale, out of turn or reported as ignored changes nothing"),
        InTurn = new("ZAB-INV-22", "a server sends a message only on an open link, and only when it is its turn");

    private PeerNode _node = PeerNode.On(disk);

    public NodeId Self => core.Settings.Self;

    public NodeState State { get; private set; } = Peer.Recover(disk);

    /// <summary>What is certainly on disk.</summary>
    public Durable Disk => _node.Disk;

    /// <summary>What is on disk once the <see cref="Pending"/> writes have finished.</summary>
    public Durable Written { get; private set; } = disk;

    public Sequence<Write> Pending => _node.Pending;

    /// <summary>The messages of the last step, with null for a link that it has closed.</summary>
    public ImmutableArray<(NodeId To, Message? Message)> Sent { get; private set; } = [];

    public ImmutableSortedDictionary<NodeId, Dialog> Links { get; private set; } =
        ImmutableSortedDictionary<NodeId, Dialog>.Empty;

    /// <summary>The last transaction that the service has got, and whether the service may serve clients.</summary>
    public (Zxid Applied, bool Serves) Service => (_node.Data.Last, _node.Serves);

    public TakenStep Last { get; private set; }

    public Broken? Broken { get; private set; }

    /// <summary>Whether the server stopped leading or following in its last step.</summary>
    public bool HasLeft => Last.Before.Leader is { } leader && leader != State.Leader;

    public Input NextSnapshotInput => _node.Saving?.Last is { } zxid ? new SnapshotTaken(zxid) : new SnapshotWanted();

    /// <summary>Whether the server has its data, so that it may vote if it is a voter.</summary>
    public bool HasVote => Disk.HasVote;

    private bool HasJoined => State.Leader is not null && (Last.Before.Leader is null || HasLeft);

    /// <summary>Returns the disk after a power failure, which loses a random number of unfinished writes.</summary>
    public Durable DiskAfterCrash(Dice dice) => _node.AfterWrites(dice.Below(Pending.Count + 1)).Disk;

    public ObservedServer After(Input input)
    {
        var next = (ObservedServer)MemberwiseClone();
        next.Take(input);
        return next;
    }

    /// <summary>Lets the proved model judge the last step. That takes peers that obey it too.</summary>
    public Broken? Refused() => ProvedModels.Refuses(core, Last.Before, Last.Input, Last.Step) is { } refusal
        ? new(ZabJudge.Invariant, ZabJudge.Claim, $"server {Self} on {Last.Input}: {refusal}")
        : null;

    /// <summary>Describes the last step.</summary>
    public override string ToString() =>
        (Last.Input is Received r ? $"{r.From}→{Self} {r.Message}" : $"{Last.Input}")
        + (Last.Input is Started ? $" with {Disk}" : "") + $" at {NowMs} ms: "
        + (Last.Step.Ignored ?? string.Join(", ", Last.Step.Effects));

    private void Take(Input input)
    {
        var (before, step) = (State, core.Take(State, input));
        (Last, State, Sent) = (new(Self, before, input, step, setup.Members), step.State, []);
        var (source, supporters) = (ToSource, Links.Values.Count(Supports));
        var isStale = !TryObserve(input);
        Require(Ignores, !isStale && step.Ignored is null || step.Effects.IsEmpty && State == before);
        if (HasLeft)
            Require(Stays, before.Leader != Self ? MayLeave(before.Leader!.Value, input)
                : MayStepDown(input) || source is not null && MayEndCopy(source, input));
        if (Links.Values.Count(Supports) < supporters) _outvotedMs = NowMs;
        _waitedMs = NowMs - _sinceMs;
        if ((State.Leader, State.Vote) != (before.Leader, before.Vote)) _sinceMs = NowMs;
        foreach (var effect in step.Effects) CarryOut(effect);

        Require(Obeys, isStale || HasLeft || HasObeyed(input));
        if (HasLeft) (_promised, _acked) = ([], []);
        CheckFailures();
        CheckElection();
        NoteCandidacy();
        CheckDebts();
        Broken ??= Requirement.FirstBroken(NodeState.Invariants, State, this)
            ?? Requirement.FirstBroken(NodeState.StepInvariants, (before, State), this);
        NoteQuorums();
    }

    /// <summary>Records an input. Returns false if it must change nothing.</summary>
    private bool TryObserve(Input input)
    {
        switch (input)
        {
            case Received r: return TryReceive(r.From, r.Message);
            case Connected c when c.Peer == Self: return false;
            case Connected c:
                if (Links.ContainsKey(c.Peer)) LoseLink(c.Peer);
                Links = Links.Add(c.Peer, new(NowMs, NowMs, NowMs, IsMember(c.Peer)));
                break;
            case Disconnected d when !Links.ContainsKey(d.Peer): return false;
            case Disconnected d: LoseLink(d.Peer); break;
            case Persisted p: _node = _node.AfterWrites(p.Count); break;
            case AlarmFired a: _alarms = _alarms.RemoveAll(set => set.Alarm == a.Alarm); break;
            case Proposed: return Service.Serves && Last.Before.Leader == Self;
            case SnapshotTaken t when t.Zxid > Service.Applied: return false;
            case SnapshotTaken t: _node = _node.AfterSnapshot(t.Zxid); break;
        }
        return true;
    }

    private bool TryReceive(NodeId from, Message message)
    {
        if (!Links.TryGetValue(from, out var link)) return false;
        Links = Links.SetItem(from, link = link with { HeardMs = NowMs });
        if (!link.Allows(message, isSent: false) || message is Commit m && m.Zxid <= Service.Applied) return false;
        if (message is AckEpoch && ToSource is not null) return false;
        if (message is CEpoch && (Last.Before.Leader != Self || HasLeft)) return Last.Before.Leader == Self;

        if (message is CEpoch) link = link with { SaidMs = NowMs };
        if (message is not Notification || Last.Before.Leader is null) link = link with { AliveMs = NowMs };
        Links = Links.SetItem(from, link = link.After(message, isSent: false));
        if (message is AckEpoch { Promised: true } && MayPromise(link) && !link.Follows)
            _promised = _promised.Add(from);
        if (message is Ack or AckNewLeader && link.Votes && link.Acked >= _acked.GetValueOrDefault(from))
            _acked = _acked.SetItem(from, link.Acked);
        return true;
    }

    private void CarryOut(Effect effect)
    {
        Require(Served, SuitsService(effect));
        if (effect is Persist persist) Store(persist.Write);
        if (effect is Activate) _sinceMs = NowMs;
        _node = _node.After(effect, Transmit, Set);
    }

    private void Transmit(NodeId to, Message? message)
    {
        Sent = Sent.Add((to, message));
        if (message is null) Close(to);
        else Say(to, message);
    }

    private void Say(NodeId to, Message message)
    {
        Require(InTurn, Links.TryGetValue(to, out var link) && link.Allows(message, isSent: true));
        if (link is null || Broken is not null) return;
        Require(Honest, IsTrue(to, link, message));
        if (message is Notification or Ping) link = link with { SaidMs = NowMs };
        if (message is AckEpoch && link.Follows) _sinceMs = NowMs;
        Links = Links.SetItem(to, link.After(message, isSent: true));
    }

    private void Store(Write write)
    {
        Require(Careful, MayWrite(write));
        if (write is EnterEpoch && State.Leader == Self) _sinceMs = NowMs;
        Written = Written.After(write);
    }

    private void Close(NodeId peer)
    {
        var wasCandidate = Last.Before.Leader is null && peer == Last.Before.Vote.Candidate;
        Require(Stays, Links.TryGetValue(peer, out var link)
            && (HasLeft ? link.Turn > 0 : wasCandidate && Math.Min(_waitedMs, NowMs - link.AliveMs) >= setup.SyncMs));
        Links = Links.Remove(peer);
    }

    private bool IsMember(NodeId server) => setup.Members.Contains(server);

    private bool IsQuorumWith(Func<Dialog, bool> counts) =>
        2 * (1 + Links.Values.Count(link => link.IsMember && counts(link))) > setup.Members.Count;

    private bool IsQuorumOf(Func<NodeId, bool> counts) =>
        2 * (1 + Links.Keys.Count(peer => IsMember(peer) && counts(peer))) > setup.Members.Count;

    private void Require(Requirement property, bool holds) =>
        Broken ??= holds ? null : new(property.Rule, property.Text, $"server {Self}: {State}");
}
