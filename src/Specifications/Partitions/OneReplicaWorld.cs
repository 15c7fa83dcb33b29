using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>Feeds random inputs of every kind to the production code of one replica, and compares each step with
/// <see cref="ReplicaModel"/>.</summary>
internal sealed partial class OneReplicaWorld(Replica replica) : RandomWorld<OneReplicaWorld>, IWorld<OneReplicaWorld>
{
    private ReplicaHost _host = null!;
    private ReplicaModel _model = null!;
    private long _nowMs, _lastToken;

    private enum Event
    {
        Start, GetRole, Produce, Fetch, StoreResponds, LeaderResponds, Flush, Timer,
        Election, Update, Stop, Configure, Timeout, Delete, Stray, Restart, FailedWrite,
    }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "start", "get a role", "produce", "fetch", "store responds", "leader responds", "flush", "timer",
        "!election", "!update", "!stop", "!change settings", "!produce timeout", "!delete records", "!stray message",
        "!restart", "!failed write",
    ];

    private ReplicaInputs Inputs => new(Dice, _model, _nowMs);

    protected override void Start()
    {
        Note(() => Reports.Notation);
        Boot(ReplicaDisk.EmptyAt(Dice.AnyOf(0, 0, 1, 5)), wasShutDown: true, isIncomplete: false);
    }

    protected override void AddMoves(List<Move> moves)
    {
        for (var kind = 0; kind < Kinds.Count; kind++)
            if (IsPossible((Event)kind)) moves.Add(new(kind, 0));
    }

    protected override void Take(Move move)
    {
        _nowMs += Dice.Below(2);
        switch ((Event)move.Kind)
        {
            case Event.Flush: ContinueFlush(); break;
            case Event.Timer: Fire(Dice.AnyIn(_host.Timers)); break;
            case Event.Restart: Restart(); break;
            case Event.FailedWrite: FailDuring(InputFor(_model.Leads ? Event.Produce : Event.LeaderResponds)); break;
            case var other: Give(InputFor(other)); break;
        }
    }

    private bool IsPossible(Event kind) => kind switch
    {
        Event.Start => false,
        Event.GetRole => !_model.Leads && !_model.Follows,
        Event.Produce or Event.Fetch or Event.Delete => _model.Leads,
        Event.StoreResponds => _model.StoreRequest is not null,
        Event.LeaderResponds => _host.Request is not null,
        Event.Flush => _host.WantsFlush || _host.Disk.Flushed < _host.Disk.End,
        Event.Timer => !_host.Timers.IsEmpty,
        _ => true,
    };

    private ReplicaInput InputFor(Event kind) => kind switch
    {
        Event.GetRole => Dice.OneIn(3) ? Inputs.Update() : Inputs.Election(),
        Event.Produce => Inputs.Produce(++_lastToken, _host.Disk),
        Event.Fetch => Inputs.Fetch(),
        Event.StoreResponds => Inputs.StoreResponse(_model.StoreRequest),
        Event.LeaderResponds => LeadersResponse(toFetch: _host.Request is Fetch),
        Event.Election => Inputs.Election(),
        Event.Update => Inputs.Update(),
        Event.Stop => Inputs.Stop(),
        Event.Configure => new SettingsChanged(ReplicaInputs.Settings(Dice)),
        Event.Timeout => Inputs.Timeout(_lastToken),
        Event.Delete => new LogStartMoved(Inputs.Offset()),
        _ => StrayMessage(),
    };

    /// <summary>Returns a random message regardless of the replica's role. For example, a follower may get a message
    /// that is meant for a leader.</summary>
    private ReplicaInput StrayMessage() => Dice.AnyOf(InputFor(Event.Produce), Inputs.Fetch(),
        Inputs.StoreResponse(null), LeadersResponse(toFetch: false), LeadersResponse(toFetch: _host.HasFetched));

    private ReplicaInput LeadersResponse(bool toFetch)
    {
        if (Dice.OneIn(8)) return Inputs.NoResponse();
        return toFetch ? Inputs.FetchResponse() : Inputs.EpochEndResponse();
    }
}
