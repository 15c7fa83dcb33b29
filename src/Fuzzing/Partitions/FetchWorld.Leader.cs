using Reference.Replication;
using Reference.Replication.Fetching;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Partitions;

/// <summary>The leader has real replicas, and room for one session at most. Each batch has one record.</summary>
internal sealed partial class FetchWorld
{
    private const long LagMs = 3;

    private static readonly Replica Leader = new(new(1), LagMs);

    private ImmutableArray<Led> _led;
    private ImmutableArray<int> _order = [];
    private SessionHead? _session;
    private Request? _waiting, _earlier;
    private int _sessionId;
    private long _nowMs, _fetchedMs;
    private bool _hasSlot, _wasEvicted, _wasOverloaded;

    private Led NewLeader()
    {
        var replicas = BrokerSet.Of(IsFollower ? [Leader.Me, _client] : (BrokerId[])[Leader.Me]);
        LeaderAndIsrReceived order =
            new(new(Leader.Me, LeaderEpoch.First, replicas, BrokerSet.Empty, 1, 0), replicas, 0);
        var state = Leader.Take(Leader.Recover(ReplicaLog.Empty, new(1), cleanly: true), order).State;
        return new(state, Sizes: [], BusyOneIn: Dice.AnyOf(1, 2, 12), Marks.Unknown);
    }

    private void Set(int p, Led led) => _led = _led.SetItem(p, led);

    private void Produce()
    {
        foreach (var p in All.Where(p => Dice.OneIn(_led[p].BusyOneIn)))
        {
            var bytes = Dice.AnyOf(1, 1, 2, 5);
            Note(() => $"partition {p} gets a batch of {bytes} bytes");
            Step(p, new ProduceReceived(0, 1, Acks.None));
            Set(p, _led[p] with { Sizes = _led[p].Sizes.Add(bytes) });
        }
        TryAnswer(isLate: false);
    }

    private void Tick()
    {
        TryAnswer(isLate: true);
        _nowMs++;
        Note(() => $"it is {_nowMs} ms");
        Require("FETCH-SESSION-3", "a session in use stays", _session is not { } s || !rules.IsAbandoned(s, _nowMs));
        foreach (var p in IsFollower ? All : [])
        {
            var (copy, wasInSync) = (_copies[p], IsInSync(p));
            Step(p, new AlarmFired(ReplicaAlarm.LagCheck, _nowMs));
            Require("FETCH-SESSION-4", "an idle follower stays in sync, and has the lag time to fetch a new record",
                !wasInSync || IsInSync(p) || _nowMs - copy.LevelMs > LagMs, () => $"it leaves partition {p}");
            Require("FETCH-SESSION-4", "a silent follower that lacks records leaves the ISR", !IsInSync(p)
                || IsChanging(p) || copy.End == _led[p].Sizes.Length || _nowMs - copy.FetchedMs <= LagMs);
        }
    }

    /// <summary>Producers keep a follower of another partition several responses behind, by a constant delay.</summary>
    private void Overload()
    {
        const int MaxLagMs = 12;
        _wasOverloaded = true;
        var (leader, delayMs) = (new Replica(Leader.Me, MaxLagMs), 1 + Dice.Below(MaxLagMs + 4));
        var (state, ends) = (NewLeader().State, new List<long> { 0 });
        for (var now = 1; now <= 2 * MaxLagMs; now++)
        {
            state = leader.Take(state, new ProduceReceived(0, 1 + Dice.Below(3), Acks.None)).State;
            ends.Add(state.Log.End);
            var fetch = new FetchReceived(_client, new(1), LeaderEpoch.First, ends[Math.Max(0, now - delayMs)], now);
            state = leader.Take(leader.Take(state, fetch).State, new AlarmFired(ReplicaAlarm.LagCheck, now)).State;
        }
        Note(() => $"with a lag time of {MaxLagMs} ms, a follower gets each record after {delayMs} ms");
        Require("REPL-ISR-4", "a follower stays in sync if it is late by under half the lag time, and not if by more "
            + "than all of it", state.Lead!.Change is null ? delayMs <= MaxLagMs : 2 * delayMs >= MaxLagMs);
    }

    private bool IsChanging(int p) => _led[p].State.Lead!.Change is not null;

    private bool IsInSync(int p) => (_led[p].State.Lead!.Change?.Isr ?? _led[p].State.Partition!.Isr).Contains(_client);

    private void StoreIsrs()
    {
        Note(() => "the ensemble stores the new ISRs");
        foreach (var p in All.Where(IsChanging))
        {
            Reach(Rejoined, IsInSync(p));
            Step(p, new IsrWritten(LeaderEpoch.First, _led[p].State.Partition!.Version + 1));
        }
    }

    private void Step(int p, ReplicaInput input)
    {
        if (rules.WakesBefore(input)) Wake(p);
        var step = ReplicaNode.Of(_led[p].State).Take(Leader, input);
        Set(p, _led[p] with { State = step.Node.State });
        Report(step.Judge([])?.Broken);
    }

    private FetchReceived FetchOf(int p) => new(_client, new(1), LeaderEpoch.First, _led[p].From, _fetchedMs);

    private void Wake(int p)
    {
        if (_led[p].RestsSinceMs is not { } sinceMs) return;
        Reach(WokeLate, IsFollower && _fetchedMs - sinceMs > LagMs);
        Set(p, _led[p] with { RestsSinceMs = null });
        if (IsFollower && rules.IsOwed(_led[p].State, FetchOf(p))) Step(p, FetchOf(p));
    }

    private void Compete()
    {
        var isFollower = Dice.OneIn(2);
        Note(() => $"another {(isFollower ? "follower" : "consumer")} wants the slot");
        var (session, staleMs) = (_session!.Value, _session.Value.LastUsedMs + 120_000);
        _wasEvicted = rules.MayEvict(session, isFollower, _nowMs);
        Require("FETCH-SESSION-3", "a session in use gives way exactly if it is a consumer's, and a follower asks",
            _wasEvicted == (isFollower && !IsFollower));
        Require("FETCH-SESSION-3", "a client that has vanished holds its slot for two minutes at most",
            rules.MayEvict(session, isFollower, staleMs) && (!IsFollower || rules.IsAbandoned(session, staleMs)));
        if (_wasEvicted) EndSession();
    }

    private void EndSession()
    {
        foreach (var p in _order) Wake(p);
        (_session, _order) = (null, []);
    }

    private bool Admit(Request request)
    {
        var named = request.Ticket.Id == _sessionId ? _session : null;
        var verdict = rules.Judge(named, request.Ticket.Epoch, usesIds: true, !request.Changes.IsEmpty);
        Note(() => $"{request.Ticket} asks for [{string.Join(", ", request.Changes)}]: {verdict}");
        if (verdict > SessionVerdict.End) return false;
        if (verdict == SessionVerdict.Continue)
            _session = new(rules.EpochAfter(named!.Value.NextEpoch), IsFollower, UsesIds: true, _nowMs);
        else EndSession();
        if (verdict == SessionVerdict.Open && _hasSlot)
            (_session, _sessionId) = (new(1, IsFollower, UsesIds: true, _nowMs), _sessionId + 1);
        foreach (var (p, offset) in request.Changes)
        {
            Wake(p);
            var isNew = !_order.Contains(p);
            _order = offset is null ? _order.Remove(p) : isNew ? _order.Add(p) : _order;
            Set(p, _led[p] with { From = offset ?? 0, Sent = isNew ? Marks.Unknown : _led[p].Sent });
        }
        return true;
    }

    private void Serve(Request request)
    {
        if (!Admit(request))
        {
            Require("FETCH-SESSION-5", "a client is refused only once, and only if its session is gone", _wasEvicted);
            Reach(Refused);
            (_ticket, _wasEvicted) = (rules.AfterFailure(_ticket), false);
            return;
        }
        Require("FETCH-SESSION-1", "a client that wants partitions gets a session if there is room",
            _session is not null || !_hasSlot || request.Changes.IsEmpty);
        (_waiting, _fetchedMs, _wasEvicted) = (request, _nowMs, false);
        if (request.Ticket.Epoch > 0 && Dice.OneIn(2)) _earlier = request;
        foreach (var p in IsFollower ? _order : [])
        {
            if (_led[p].RestsSinceMs is null) Step(p, FetchOf(p));
            var isLevel = _copies[p].End == _led[p].Sizes.Length;
            Set(p, _copies[p] with { FetchedMs = _nowMs, LevelMs = isLevel ? _nowMs : _copies[p].LevelMs });
            Require("FETCH-SESSION-4", "a follower that has all rejoins", !isLevel || IsInSync(p) || IsChanging(p));
        }
        TryAnswer(isLate: false);
    }

    private void TryAnswer(bool isLate)
    {
        if (_waiting is null) return;
        List<Entry> read = [];
        foreach (var p in _order.Where(p => _led[p].RestsSinceMs is null)) read.Add(Read(p, read.Sum(e => e.Bytes)));
        var bytes = read.Sum(entry => entry.Bytes);
        var isEnough = rules.IsEnough(bytes, _minBytes, _limit);
        Require("FETCH-WAIT-1", "a fetch waits for records, but neither for more than it wants nor for more than fit",
            isEnough ? bytes > 0 : bytes < _minBytes && bytes < _limit);
        if (!isEnough && !isLate) return;

        var response = read.FindAll(entry => rules.IsListed(entry.Bytes, entry.Marks, _led[entry.Partition].Sent));
        foreach (var (p, from, _, sentBytes, marks) in read)
        {
            var rests = _session is not null && rules.MayRest(_led[p].State, _client, from, _led[p].Sizes.Length);
            Set(p, _led[p] with { Sent = marks, RestsSinceMs = rests ? _nowMs : null });
            if (rules.GoesLast(sentBytes)) _order = _order.Remove(p).Add(p);
        }
        _waiting = null;
        if (!_losesResponse) Receive(_session is null ? FetchRules.NoSession : _sessionId, response);
    }

    private Entry Read(int p, int usedBytes)
    {
        var (led, batches, bytes) = (_led[p], 0, 0);
        if (rules.PortionOf(PartitionBytes, usedBytes, _limit) is var (maxBytes, minOneBatch))
        {
            foreach (var size in led.Sizes.Skip(led.From))
            {
                if (bytes + size > maxBytes && !(minOneBatch && batches == 0)) break;
                (batches, bytes) = (batches + 1, bytes + size);
            }
        }
        return new(p, led.From, batches, bytes, new(led.State.HighWatermark, 0, led.State.HighWatermark));
    }

    /// <summary>A partition on the leader, with the sizes of its batches, and its entry in the session.</summary>
    private sealed record Led(ReplicaState State, ImmutableArray<int> Sizes, int BusyOneIn, Marks Sent, int From = 0,
        long? RestsSinceMs = null);
}
