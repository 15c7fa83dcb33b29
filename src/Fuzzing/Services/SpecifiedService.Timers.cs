using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>Runs the clock and the timers, and bounds the life of sessions and containers in both directions.</summary>
[Rule("COORD-TIME-3")]
internal sealed partial class SpecifiedService
{
    private static readonly Requirement
        Expires = new("COORD-TIME-2", "a silent session ends within its timeout and three heartbeats"),
        Overdue = new("COORD-TIME-2", "a leader's heartbeat ends each session whose time is up, and a slow link adds "
            + "only the time in which it brought writes instead of reports"),
        Punctual = new("COORD-TIME-3", "timers run as the settings say, and each check deletes the emptied containers");

    /// <summary>For each session, the latest sign of life that the leader must honour.</summary>
    private ImmutableDictionary<SessionId, long> _heardMs = [];

    /// <summary>For each link to the leader, when it last brought writes, unless a report has come since.</summary>
    private ImmutableDictionary<ServerId, long> _writesSeenMs = [];

    /// <summary>The sessions that have been active at the leader since its last heartbeat.</summary>
    private ImmutableHashSet<SessionId> _activeAtLeader = [];

    /// <summary>A run lets all sessions expire at most once, because otherwise few would live long.</summary>
    private bool _hasBeenSilent;

    private void Hear(IEnumerable<SessionId> sessions) =>
        _heardMs = _heardMs.SetItems(sessions.Select(id => KeyValuePair.Create(id, _nowMs)));

    private void NoteActivity(Client client)
    {
        if (!_servers[client.Node].Leads) return;
        _activeAtLeader = _activeAtLeader.Add(client.Session);
        Hear([client.Session]);
    }

    private void HearReport(ServerId from, IEnumerable<SessionId> sessions)
    {
        _writesSeenMs = _writesSeenMs.Remove(from);
        Hear(sessions);
    }

    private void HearLeadersClients(ServerId leader)
    {
        HearReport(leader, _activeAtLeader);
        _activeAtLeader = [];
    }

    /// <summary>While a server's reports wait behind its writes, time doesn't count against its sessions.</summary>
    private void HearWrites(ServerId from)
    {
        var delayMs = _nowMs - _writesSeenMs.GetValueOrDefault(from, _nowMs);
        _writesSeenMs = _writesSeenMs.SetItem(from, _nowMs);
        foreach (var id in _log[^1].Sessions.Keys.Where(id => _grants.FindLast(g => g.Session == id).Server == from))
        {
            _heardMs = _heardMs.SetItem(id, Math.Min(_nowMs, _heardMs[id] + delayMs));
            Reach(ServiceGoals.Extended, delayMs > 0);
        }
    }

    /// <summary>Returns the time until which an open session is safe.</summary>
    private long SafeUntil(SessionId session) => _heardMs[session] + _log[^1].Sessions[session].TimeoutMs;

    /// <summary>The report of a request in the last safe millisecond may take one more heartbeat.</summary>
    private bool MayExpire(SessionId session) =>
        _log[^1].Sessions.ContainsKey(session) && _nowMs >= SafeUntil(session) + _settings.HeartbeatMs;

    private void OnTimerSet(int node, SetAlarm e)
    {
        var intervalMs = e.Alarm == Alarm.Heartbeat ? _settings.HeartbeatMs
            : e.Alarm == Alarm.Containers ? _settings.ContainerCheckMs : AloneMs(_servers[node]);
        Require(Punctual, e.InMs == intervalMs && e.InMs > 0, e);
    }

    private void CheckTimers(SimulatedServer server) => Require(Punctual,
        server.Leader is null ? HasAloneTimer(server) : server.Timers.Any(set => set.Alarm == Alarm.Heartbeat)
            && (!server.Leads || server.Timers.Any(set => set.Alarm == Alarm.Containers)), "a timer isn't set");

    /// <summary>Fires a timer, whether or not it is due, and sometimes just as a session stops being safe.</summary>
    private void FireAnyTimer(int node)
    {
        if (_servers[node].Leads && !_log[^1].Sessions.IsEmpty && Dice.OneIn(4))
            _nowMs = Math.Max(_nowMs,
                Dice.Near(_log[^1].Sessions.Keys.Min(SafeUntil) + Dice.AnyOf(0, _settings.HeartbeatMs)));
        Fire(node, Dice.AnyIn(_servers[node].Timers).Alarm);
    }

    private void Fire(int node, Alarm alarm)
    {
        var emptied = EmptiedIn(AppliedAt(node)).Intersect(EmptiedIn(_log[^1]));
        Give(node, new AlarmFired(alarm, Now));
        if (alarm == Alarm.Containers && _servers[node].Leads)
            Require(Punctual, !emptied.Any(_log[^1].Data.Znodes.ContainsKey), _log[^1].Data);
        if (alarm == Alarm.Heartbeat && _servers[node].Leads)
            Require(Overdue, !_log[^1].Sessions.Keys.Any(MayExpire), $"at {_nowMs} ms");

        static IEnumerable<string> EmptiedIn(LogEntry entry) =>
            entry.Data.Znodes.Where(znode => IsEmptied(znode.Value)).Select(znode => znode.Key);
    }

    /// <summary>Lets timers be exact and messages take no time, until all sessions have ended. One client pings just in
    /// time for a while, and others try wrong passwords.</summary>
    private void FallSilent()
    {
        _hasBeenSilent = true;
        Note(() => "timers are exact, and the clients fall silent");
        DeliverAll();
        var (startMs, lastPingMs, pings) = (_nowMs, _nowMs, Dice.Below(3));
        var pinger = _clients.IsEmpty ? null : Dice.AnyIn(_clients);
        while (Broken is null && !_log[^1].Sessions.IsEmpty)
        {
            var (node, alarm, dueMs) = NextTimer();
            if (pings > 0 && pinger is not null && TryPing(pinger, dueMs)) (lastPingMs, pings) = (_nowMs, pings - 1);
            _nowMs = Math.Max(_nowMs, dueMs);
            foreach (var (id, session) in _log[^1].Sessions)
            {
                var silentMs = _nowMs - (id == pinger?.Session ? lastPingMs : startMs);
                Require(Expires, silentMs <= session.TimeoutMs + 3 * _settings.HeartbeatMs, id);
            }
            Fire(node, alarm);
            if (!_recentSessions.IsEmpty && Dice.OneIn(8)) ContinueSession(node, Hello(node), isWrong: true);
            DeliverAll();
        }
    }

    private (int Node, Alarm Alarm, long DueMs) NextTimer() =>
        Nodes.SelectMany(node => _servers[node].Timers.Select(set => (node, set.Alarm, set.DueMs)))
            .OrderBy(timer => (timer.DueMs, Dice.Below(2))).First();

    /// <summary>Sends a request in the last millisecond in which a session is safe, unless a timer is due
    /// before.</summary>
    private bool TryPing(Client client, long nextTimerMs)
    {
        if (_servers[client.Node].IsReadOnly) return false;
        if (Find(client.Node, client.Id) is null || !_log[^1].Sessions.ContainsKey(client.Session)) return false;
        if (SafeUntil(client.Session) - 1 is var lastMs && (lastMs < _nowMs || lastMs > nextTimerMs)) return false;
        _nowMs = lastMs;
        var request = Dice.AnyOf<Request>(new PingRequest(), new SyncRequest("/"),
            new RandomRequests(Dice, _log[^1].Data, client).Read());
        Give(client.Node, new Requested(client.Id, ++_requests, request, Now));
        Hear([client.Session]);
        Reach(ServiceGoals.LastMoment);
        return true;
    }
}
