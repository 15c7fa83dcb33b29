using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>A model of one correct ZooKeeper server. The model predicts what the server must send to clients and to
/// other servers, and which timers it must set.</summary>
/// <remarks>The models of all servers share one log. Each log entry holds the state of all znodes after one
/// transaction. Each model knows how much of this log its server has applied.</remarks>
internal sealed partial class ServerModel(ServerId me, Timing timing, ImmutableArray<LogEntry> log, int position)
{
    /// <summary>The sessions whose activity this server hasn't reported to the leader yet.</summary>
    private ImmutableArray<SessionId> _touched = [];

    /// <summary>The transaction log of the whole simulated ensemble, including uncommitted proposals. The simulation
    /// passes in the latest version of this log each time this server handles an input.</summary>
    public ImmutableArray<LogEntry> Log { get; private set; } = log;

    /// <summary>The index of the last log entry that this server has applied.</summary>
    public int AppliedIndex { get; private set; } = position;

    public LogEntry Applied => Log[AppliedIndex];

    /// <summary>The input that told this server to start serving clients. It names the current epoch and leader. Null
    /// if the server has no leader.</summary>
    public Activated? Activation { get; private set; }

    public bool Leads => Activation?.Leader == me;

    public Role Role => Activation is null ? Role.Inactive : Leads ? Role.Leading : Role.Following;

    public ImmutableArray<ClientModel> Clients { get; private set; } = [];

    /// <summary>The effects that the server under test must produce for its latest input.</summary>
    public ImmutableArray<Effect> Effects { get; private set; } = [];

    /// <summary>Applies an input to a copy of this model, and returns the copy. The model can't predict new session ids
    /// or the order of session expiries, so it takes both from the server under test.</summary>
    public ServerModel After(Input input, ImmutableArray<LogEntry> sharedLog, Step<ServerState, Effect> real)
    {
        var next = (ServerModel)MemberwiseClone();
        (next.Log, next.Effects) = (sharedLog, []);
        next.Take(input, real);
        return next;
    }

    private void Take(Input input, Step<ServerState, Effect> real)
    {
        switch (input)
        {
            case Activated i: Activate(i); break;
            case Deposed: Deactivate(); break;
            case Restored i: AppliedIndex = Log.Count(entry => entry.Zxid < i.Service.LastZxid); break;
            case Delivered i when i.Zxid > Applied.Zxid: ApplyNext(); break;
            case ConnectRequested i when Find(i.Connection) is null: Connect(i, real.State); break;
            case Requested i when Find(i.Connection) is { } client: Accept(client, i); break;
            case ConnectionClosed i: Forget(i.Connection); break;
            case Received i: Receive(i.From, i.Message, i.At); break;
            case AlarmFired { Alarm: Alarm.Heartbeat } i when Activation is not null: OnTick(i.At, real.Effects); break;
            case AlarmFired { Alarm: Alarm.Containers } i when Leads: DeleteEmptiedContainers(i.At); break;
        }
    }

    private void Receive(ServerId from, Message message, Moment at)
    {
        switch (message)
        {
            case Forward m when Leads: PrepareWrite(from, m, at); break;
            case Revalidate m when Leads: MoveSession(from, m, at); break;
            case Touched m when Leads: RestartTimeouts(m.Sessions, at); break;
            case Revalidated m when from == Activation?.Leader: FinishConnecting(m); break;
        }
    }

    private void Activate(Activated epoch)
    {
        Activation = epoch;
        Expect(new SetAlarm(Alarm.Heartbeat, timing.HeartbeatMs));
        if (!Leads) return;
        Expect(new SetAlarm(Alarm.Containers, timing.ContainerCheckMs));
        RestartTimeouts(Applied.Sessions.Keys, epoch.At);
    }

    private void Deactivate()
    {
        foreach (var client in Clients) Disconnect(client.Id);
        (Activation, _touched, _serverOf, Deadlines) = (null, [], [], []);
    }

    private void ApplyNext()
    {
        var before = Log[AppliedIndex++];
        var data = before.Data;
        foreach (var part in Applied.Written.Parts.DefaultIfEmpty(Applied.Written))
        {
            foreach (var (type, path) in part.Changes)
            {
                var parent = Specification.ParentOf(path);
                Fire(type, path, (data.Find(path) ?? part.After.Znodes[path]).Acl);
                if (type != WatchEventType.DataChanged)
                    Fire(WatchEventType.ChildrenChanged, parent, data.Znodes[parent].Acl);
            }
            data = part.After;
        }
        if (Applied.Header.Origin == me) AnswerWrite(Applied);
        if (Applied.Sessions.Count < before.Sessions.Count) Disconnect(Applied.Header.Session);
    }

    private void OnTick(Moment at, ImmutableArray<Effect> realEffects)
    {
        if (!_touched.IsEmpty) SendToLeader(new Touched([.. _touched.OrderBy(session => session.Value)]), at);
        _touched = [];
        if (Leads) ExpireSilentSessions(at, realEffects);
        Expect(new SetAlarm(Alarm.Heartbeat, timing.HeartbeatMs));
    }

    private void SendToLeader(Message message, Moment at) => Send(Activation!.Leader, message, at);

    private void Send(ServerId to, Message message, Moment at)
    {
        if (to == me) Receive(me, message, at);
        else Expect(new SendServer(to, message));
    }

    private void Expect(Effect effect) => Effects = Effects.Add(effect);
}
