using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies everything that one ZAB server must do after each input, according to spec/zab.md.</summary>
/// <remarks>The model first records an input, and then takes every action that the rules now require.
/// <see cref="After"/> returns a changed copy, so callers can treat a model as immutable.</remarks>
internal sealed partial class ServerModel(int self, EnsembleSetup setup, DiskModel disk)
{
    /// <summary>The text that replaces the reason (<c>Why</c>) in <c>Disconnect</c> and <c>Depose</c> effects before
    /// the test compares them. The test thus accepts any wording of the reason.</summary>
    public const string AnyReason = "(any reason)";

    public int Self => self;

    public EnsembleSetup Setup => setup;

    /// <summary>The ids of the servers to which this server has an open link.</summary>
    public ImmutableArray<int> Links { get; private set; } = [];

    public Term Term { get; private set; } = Term.None;

    /// <summary>The exact effects that the server under test must return for its latest input.</summary>
    public ImmutableArray<Effect> Effects { get; private set; } = [];

    public bool IsElecting => Term.Leader is null;

    public bool Leads => Term.Leader == self;

    public bool Follows => !IsElecting && !Leads;

    public bool IsEstablished => Leads && Term.ServesClients;

    public Phase Phase =>
        IsElecting ? Phase.Election
        : Term.ServesClients ? Phase.Broadcast
        : HasAgreedOnEpoch ? Phase.Synchronization
        : Phase.Discovery;

    public IEnumerable<int> Others => setup.Members.Where(id => id != self);

    private bool HasAgreedOnEpoch => Leads ? Term.StartedWrites.Has<EnterEpoch>() : LeaderDialog.Has<AckEpoch>();

    public ServerModel After(Input input)
    {
        var next = (ServerModel)MemberwiseClone();
        next.Effects = [];
        next.Take(input);
        return next;
    }

    private void Take(Input input)
    {
        switch (input)
        {
            case Started: BeginRound(1); break;
            case Connected link when Others.Contains(link.Peer.Value): OpenLink(link.Peer.Value); break;
            case Disconnected link when Links.Contains(link.Peer.Value): LoseLink(link.Peer.Value); break;
            case Received received: Receive(received.From.Value, received.Message); break;
            case Persisted writes: FinishWrites(writes.Count); break;
            case AlarmFired fired: OnAlarm(fired.Alarm); break;
            case Proposed proposed when IsEstablished: Broadcast(proposed.Txn); break;
            case SnapshotWanted when Applied > Log.Start: Require(new TakeSnapshot(new(Applied))); break;
            case SnapshotTaken taken when taken.Zxid.Value <= Applied: FinishSnapshot(taken.Zxid.Value); break;
        }
        if (IsElecting) DoElectionDuties();
        if (Follows && LeaderDialog.IsBetween<NewEpoch, AckEpoch>()) AnswerNewEpoch();
        if (Leads) DoLeaderDuties();
        if (!IsElecting) ForgetVotes();
    }

    /// <summary>Handles an alarm. An alarm that doesn't belong to the server's present phase has no effect.</summary>
    private void OnAlarm(Alarm alarm)
    {
        switch (alarm, Phase)
        {
            case (Alarm.ElectionResend, Phase.Election): RepeatVote(); break;
            case (Alarm.ElectionSettles, Phase.Election): StopWaitingForVotes(); break;
            case (Alarm.Discovery, Phase.Discovery): EndTerm(); break;
            case (Alarm.Synchronization, Phase.Synchronization): EndTerm(); break;
            case (Alarm.LeaderSilent, Phase.Broadcast) when Follows: EndTerm(); break;
            case (Alarm.Heartbeat, Phase.Broadcast) when Leads: PingFollowers(); break;
            case (Alarm.QuorumCheck, Phase.Broadcast) when Leads: CheckQuorum(); break;
        }
    }

    private void BeginTerm(int leader)
    {
        Term = new() { Leader = leader };
        WaitsForVotes = false;
        _olderWrites = PendingWrites.Length;
        if (Follows) Send(leader, new CEpoch(Memory.AcceptedEpoch) { HasVote = Disk.MayVote });
        SendVote(Links.Remove(leader));
        Require(new SetAlarm(Alarm.Discovery));
    }

    private void ServeClients()
    {
        Term = Term with { ServesClients = true };
        Require(new Activate(Term.Epoch, Vote.Candidate));
        if (Leads) Require(new SetAlarm(Alarm.Heartbeat), new SetAlarm(Alarm.QuorumCheck));
    }

    /// <summary>The server stops leading or following, and returns to the election (ZAB-BEAT-5).</summary>
    private void EndTerm(bool keepsRound = false)
    {
        if (Term.ServesClients) Require(new Depose(AnyReason));
        foreach (var peer in Term.Dialogs.Keys)
        {
            Require(new Disconnect(new(peer), AnyReason));
            Forget(peer);
        }
        Term = Term.None;
        BeginRound(keepsRound ? Round : Round + 1);
    }

    private bool IsQuorum(IEnumerable<int> servers) => 2 * servers.Distinct().Count() > setup.Members.Length;

    private void Require(params ReadOnlySpan<Effect> effects) => Effects = Effects.AddRange(effects);
}
