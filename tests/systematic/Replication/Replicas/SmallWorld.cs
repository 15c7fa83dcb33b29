using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Systematic.Replication.Replicas;

/// <summary>Simulates three replicas of one partition and their controller. The same seed always gives the same
/// run.</summary>
/// <remarks>A link delivers messages in order, but may lose all messages in flight. The controller always knows which
/// brokers are running. At most one broker at a time lacks records that it lost in a crash, because
/// min.insync.replicas=2 tolerates only one such loss.</remarks>
internal sealed class SmallWorld
{
    private const int Brokers = 3;
    private readonly Replica[] _rules;
    private readonly Random _random;
    private readonly ReplicaSettings _settings;
    private readonly HistoryReplica[] _replicas = new HistoryReplica[Brokers];
    private readonly long[] _brokerEpochs = new long[Brokers];
    private readonly (int, int) _slowLink;
    private readonly int[] _weights;
    private readonly bool[] _stoppedCleanly = new bool[Brokers];
    private readonly Dictionary<(int From, int To), Queue<object>> _links = [];
    private readonly Queue<LeaderAndIsrReceived>[] _orders = [new(), new(), new()];
    private readonly WriteIsr?[] _writes = new WriteIsr?[Brokers];
    private readonly bool[] _reads = new bool[Brokers];
    private readonly Dictionary<long, (long Base, int Value)> _produced = [];
    private readonly HashSet<long> _acksAllTokens = [];
    private readonly HashSet<(long Offset, HistoryRecord Record)>[] _lost = [[], [], []];
    private HistoryRecord[] _fetched = [];
    private readonly List<string> _trace = [];
    private readonly Dictionary<string, int> _reached = [];
    private PartitionState _stored = new(new(1), LeaderEpoch.First, [new(1), new(2), new(3)], [], 1, 0);
    private ImmutableSortedDictionary<LeaderEpoch, BrokerSet> _leaders =
        ImmutableSortedDictionary<LeaderEpoch, BrokerSet>.Empty;
    private Sequence<Promise> _acknowledged = [], _consumed = [];
    private long _farthestEnd, _lastEnd;
    private int _lastValue, _now = 1;
    private long _lastBrokerEpoch;

    public SmallWorld(int seed, int minInSync, AcknowledgementPoint acknowledges, Func<BrokerId, Replica> rules)
    {
        _random = new(seed);
        _settings = new(minInSync, acknowledges);
        _rules = [.. Enumerable.Range(1, Brokers).Select(n => rules(new(n)))];
        var slow = _random.Next(Brokers);
        _slowLink = (slow, (slow + 1 + _random.Next(Brokers - 1)) % Brokers);
        _weights = [.. Actions.Select(a => a.Weight * (_random.Next(3) switch { 0 => 1, 1 => 4, _ => 12 }))];
        for (var b = 0; b < Brokers; b++)
        {
            _brokerEpochs[b] = ++_lastBrokerEpoch;
            _replicas[b] = new(_rules[b].Recover(ReplicaLog.Empty, _settings, cleanly: true), [], IsUp: true);
        }
        SendState();
    }

    public IReadOnlyDictionary<string, int> Reached => _reached;
    public string Trace => string.Join('\n', _trace);
    public ulong Fingerprint => Reference.Kernel.Fingerprint.Of(History());

    /// <summary>Simulates the given number of random events. Returns the first invariant that breaks, or null if none
    /// breaks.</summary>
    public string? Run(int steps)
    {
        for (var n = 0; n < steps; n++)
        {
            var before = History();
            if (Act() is { } broken) return broken;
            var after = History();
            foreach (var invariant in PartitionHistory.Invariants)
                if (!invariant.Holds(after)) return invariant.ToString();
            foreach (var invariant in PartitionHistory.StepInvariants)
                if (!invariant.Holds((before, after))) return invariant.ToString();
            foreach (var goal in PartitionHistory.Goals)
                if (goal.Reached((before, after))) _reached[goal.Name] = _reached.GetValueOrDefault(goal.Name) + 1;
        }
        return null;
    }

    /// <summary>Restarts all stopped brokers, and runs without faults. Returns whether all replicas get in sync
    /// again.</summary>
    public bool TryHeal()
    {
        for (var b = 0; b < Brokers; b++) if (!_replicas[b].IsUp) Restart(b);
        for (var n = 0; n < 3000; n++)
        {
            if (Elect() is { } broken) throw new InvalidOperationException(broken);
            for (var b = 0; b < Brokers; b++)
            {
                if (_orders[b].Count > 0) Take(b, _orders[b].Dequeue());
                if (_writes[b] is not null) Write(b, answered: true);
                if (_reads[b]) Read(b);
                Take(b, new Flushed(_replicas[b].State.Log.End));
                if (n % 7 == 0) Take(b, new AlarmFired(ReplicaAlarm.Retry, _now));
                if (n % 7 == 0) Take(b, new AlarmFired(ReplicaAlarm.LagCheck, _now));
            }
            foreach (var link in _links.Keys.ToArray()) if (_links[link].Count > 0) Deliver(link);
            if (_stored.Isr.Count == Brokers
                && _replicas.All(r => r.State.Log.End == _replicas[_stored.Leader.Value - 1].State.Log.End
                    && r.State.HighWatermark == r.State.Log.End)) return true;
        }
        return false;
    }

    /// <summary>The events that can happen in a simulated run. An event with a greater weight happens more
    /// often.</summary>
    private static readonly (int Weight, Func<SmallWorld, int, string?> Act)[] Actions =
    [
        (40, (w, _) => w.DeliverOne()),
        (10, (w, b) => w._orders[b].Count > 0 && w._replicas[b].IsUp ? w.Take(b, w._orders[b].Dequeue()) : null),
        (9, (w, b) => w.Produce(b)),
        (5, (w, b) => w._writes[b] is not null ? w.Write(b, w._random.Next(3) > 0) : w._reads[b] ? w.Read(b) : null),
        (4, (w, b) => w.Fire(b, ReplicaAlarm.LagCheck)),
        (5, (w, b) => w.Fire(b, ReplicaAlarm.Retry)),
        (2, (w, b) => w.Fire(b, ReplicaAlarm.Checkpoint)),
        (4, (w, b) => w._replicas[b].IsUp ? w.Take(b, new Flushed(w._replicas[b].State.Log.End)) : null),
        (4, (w, b) => w.Consume(b)),
        (2, (w, b) => w.Break(b)),
        (3, (w, b) => w._replicas[b].IsUp ? w.Stop(b) : null),
        (4, (w, b) => w.Restart(b)),
        (4, (w, _) => w.Elect()),
        (2, (w, _) => w.Depose()),
    ];

    private string? Act()
    {
        var at = _random.Next(_weights.Sum());
        var kind = 0;
        while (at >= _weights[kind]) at -= _weights[kind++];
        return Actions[kind].Act(this, _random.Next(Brokers));
    }

    private string? Produce(int b)
    {
        if (!_replicas[b].IsUp || _lastValue >= 60) return null;
        var acks = ++_lastValue % 4 == 0 ? Acks.Leader : Acks.All;
        if (acks == Acks.All) _acksAllTokens.Add(_lastValue);
        return Take(b, new ProduceReceived(_lastValue, 1, acks));
    }

    private string? Fire(int b, ReplicaAlarm alarm) =>
        _replicas[b].IsUp ? Take(b, new AlarmFired(alarm, _now + (_random.Next(2) * 100))) : null;

    private string? Break(int b)
    {
        _links.Remove((b, _random.Next(Brokers)));
        return null;
    }

    /// <summary>Delivers the oldest message of a randomly chosen connection. One connection in each run is slow: if it
    /// is chosen, its message is usually held back.</summary>
    private string? DeliverOne()
    {
        var links = _links.Where(l => l.Value.Count > 0).Select(l => l.Key).OrderBy(l => l).ToArray();
        if (links.Length == 0) return null;
        var link = links[_random.Next(links.Length)];
        return link == _slowLink && _random.Next(12) > 0 ? null : Deliver(link);
    }

    private string? Take(int b, ReplicaInput input)
    {
        var before = _replicas[b].State;
        var step = _rules[b].Take(before, input);
        _trace.Add($"{b + 1} {input}{(step.Ignored is { } why ? $" (ignored: {why})" : "")}: "
            + string.Join("; ", step.Effects));
        _replicas[b] = _replicas[b] with { State = step.State };
        foreach (var effect in step.Effects) if (RunEffect(b, effect) is { } broken) return broken;

        var after = step.State;
        if (after.Lead is not null)
            _leaders = _leaders.SetItem(after.Partition!.LeaderEpoch,
                _leaders.GetValueOrDefault(after.Partition.LeaderEpoch, BrokerSet.Empty).Add(new(b + 1)));
        foreach (var invariant in ReplicaInvariants.OfState) if (!invariant.Holds(after)) return invariant.ToString();
        foreach (var invariant in ReplicaInvariants.OfStep)
            if (!invariant.Holds((before, after))) return invariant.ToString();
        return null;
    }

    private string? RunEffect(int b, ReplicaEffect effect)
    {
        var replica = _replicas[b];
        var start = replica.State.Log.Start;
        switch (effect)
        {
            case Append a:
                _replicas[b] = replica with { Records = replica.Records.Add(new(a.Batch.Epoch, (int)a.Token)) };
                _produced[a.Token] = (a.Batch.BaseOffset, (int)a.Token);
                break;
            case AppendFetched:
                foreach (var record in _fetched)
                    _replicas[b] = _replicas[b] with { Records = _replicas[b].Records.Add(record) };
                break;
            case Truncate t:
                var excess = (int)(start + replica.Records.Count - t.End);
                _replicas[b] = replica with { Records = replica.Records.RemoveLast(excess) };
                break;
            case TruncateFully: _replicas[b] = replica with { Records = [] }; break;
            case Fetch f:
                Send(b, f.Leader, new FetchReceived(new(b + 1), new(_brokerEpochs[b]), f.LeaderEpoch, f.From, _now));
                break;
            case AskEpochEnd a: Send(b, a.Leader, a); break;
            case AnswerFetch a:
                var records = a.Error == ReplicaError.None
                    ? Enumerable.Range(0, (int)Math.Min(2, a.UpTo - a.From))
                        .Select(n => replica.At(a.From + n)!.Value).ToArray()
                    : [];
                var answer = new FetchAnswered(a.LeaderEpoch, a.From, a.Error, a.HighWatermark, a.LogStart,
                    [.. records.Select((r, n) => new Batch(r.Epoch, a.From + n, a.From + n))]);
                Send(b, a.Replica, (answer, records));
                break;
            case WriteIsr w: _writes[b] = w; break;
            case ReadState: _reads[b] = true; break;
            case AnswerProduce { Error: ReplicaError.None } a:
                var (offset, value) = _produced[a.Token];
                if (_acksAllTokens.Contains(a.Token))
                    _acknowledged =
                        _acknowledged.Add(Promised(b, offset, value, Math.Min(_settings.MinInSync, Brokers)));
                break;
        }
        return null;
    }

    private Promise Promised(int b, long offset, int value, int wanted)
    {
        var record = _replicas[b].At(offset) ?? new(LeaderEpoch.None, value);
        var copies = Enumerable.Range(0, Brokers)
            .Count(o => _replicas[o].At(offset) == record || _lost[o].Contains((offset, record)));
        return new(offset, record, _replicas[b].State.Partition!.LeaderEpoch, copies, wanted);
    }

    private string? Consume(int b)
    {
        var replica = _replicas[b];
        if (!replica.IsUp || replica.State.Lead is null) return null;

        // A deposed leader may still report an old end offset, so only the current leader is checked.
        var epoch = replica.State.Partition!.LeaderEpoch;
        if (epoch == _stored.LeaderEpoch
            && _rules[b].LatestOffset(replica.State, epoch) is { Error: ReplicaError.None } end)
        {
            _lastEnd = end.Offset;
            if (_lastEnd < _farthestEnd) return PartitionHistory.ReportedEndNeverGoesBack.ToString();
            _farthestEnd = _lastEnd;
        }
        for (var offset = (long)_consumed.Count;
            offset < _rules[b].ReadableUpTo(replica.State) && offset < replica.State.Log.End;
            offset++)
        {
            _consumed = _consumed.Add(Promised(b, offset, replica.At(offset)!.Value.Value, 1));
        }
        return null;
    }

    private void Send(int from, BrokerId to, object message)
    {
        var link = (from, to.Value - 1);
        if (!_links.TryGetValue(link, out var queue)) _links[link] = queue = new();
        queue.Enqueue(message);
    }

    private string? Deliver((int From, int To) link)
    {
        var message = _links[link].Dequeue();
        var (from, to) = link;
        if (!_replicas[to].IsUp) return null;
        switch (message)
        {
            case FetchReceived f: return Take(to, f with { NowMs = _now });
            case AskEpochEnd a:
                var answer = _rules[to].EpochEndOffset(_replicas[to].State, a.LeaderEpoch, a.Epoch);
                _trace.Add($"{to + 1} asked {a}: {answer}");
                Send(to, new(from + 1), new EpochEndAnswered(a.LeaderEpoch, a.Epoch, answer.Error, answer.End));
                return null;
            case EpochEndAnswered e: return Take(to, e);
            case (FetchAnswered f, HistoryRecord[] records):
                _fetched = records;
                return Take(to, f);
            default: throw new InvalidOperationException($"{message}");
        }
    }

    private string? Write(int b, bool answered)
    {
        var w = _writes[b]!;
        _writes[b] = null;
        var alive = w.Joiner == BrokerId.None
            || (_replicas[w.Joiner.Value - 1].IsUp && _brokerEpochs[w.Joiner.Value - 1] == w.JoinerEpoch.Value);
        var accepted = alive && (w.ExpectedVersion == -1 || w.ExpectedVersion == _stored.Version)
            && (answered || _random.Next(2) == 0);
        _trace.Add($"store {w}: {(accepted ? "accepted" : "refused")}{(answered ? "" : ", no response")}");
        if (accepted) _stored = new(new(b + 1), w.LeaderEpoch, w.Isr, w.Elr, w.ControllerEpoch, _stored.Version + 1);
        if (!_replicas[b].IsUp) return null;
        return Take(b,
            accepted && answered ? new IsrWritten(w.LeaderEpoch, _stored.Version) : new IsrWriteFailed(w.LeaderEpoch));
    }

    private string? Read(int b)
    {
        _reads[b] = false;
        return _replicas[b].IsUp ? Take(b, new StateRead(_replicas[b].State.Partition!.LeaderEpoch, _stored)) : null;
    }

    private string? Stop(int b)
    {
        var others = Enumerable.Range(0, Brokers).Where(o => o != b).ToArray();
        var isAnotherImpaired = others.Any(o => !_replicas[o].IsUp
            || !_stoppedCleanly[o] && _replicas[o].State.MayLackRecords
            || !_stored.Isr.Contains(new(o + 1)));
        var cleanly = isAnotherImpaired || _random.Next(2) == 0;
        var replica = _replicas[b];
        var log = replica.State.Log;
        var end = cleanly || _random.Next(3) == 0
            ? log.End
            : _random.NextInt64(Math.Max(log.Start, log.Flushed), log.End + 1);
        _trace.Add($"{b + 1} {(cleanly ? "shuts down" : $"crashes and keeps the records below {end} of {log.End}")}");
        for (var offset = end; offset < log.End; offset++) _lost[b].Add((offset, replica.At(offset)!.Value));
        _stoppedCleanly[b] = cleanly;
        var kept = log with
        {
            End = end,
            Flushed = Math.Min(end, log.Flushed),
            CheckpointedHighWatermark =
                cleanly ? replica.State.HighWatermark : Math.Min(end, log.CheckpointedHighWatermark),
        };
        _replicas[b] = new(
            _rules[b].Recover(kept, _settings, cleanly), replica.Records.RemoveLast((int)(log.End - end)), IsUp: false);
        _orders[b].Clear();
        _reads[b] = false;
        foreach (var link in _links.Keys.Where(l => l.To == b).ToArray()) _links.Remove(link);
        return null;
    }

    private string? Restart(int b)
    {
        if (_replicas[b].IsUp) return null;
        BrokerId me = new(b + 1);
        _brokerEpochs[b] = ++_lastBrokerEpoch;
        _trace.Add($"{me} starts again");
        var state = _stored;
        // The broker's former session has ended, so its pending ISR write succeeds now or never.
        if (_writes[b] is not null) Write(b, answered: false);
        _replicas[b] = _replicas[b] with { IsUp = true };
        if (!_stoppedCleanly[b])
        {
            var others = _stored.Isr.Union(_stored.Elr).Remove(me);
            var leads = _stored.Leader == me;
            _stored = _stored with
            {
                Isr = others.IsEmpty ? [me] : _stored.Isr.Remove(me),
                Elr = _stored.Elr.Remove(me),
                Leader = leads ? BrokerId.None : _stored.Leader,
                LeaderEpoch = leads ? _stored.LeaderEpoch.Next : _stored.LeaderEpoch,
                Version = _stored.Version + 1,
            };
            state = _stored;
        }
        SendState(state);             // The controller may not know the leader's last ISR write yet.
        return Elect();
    }

    /// <summary>Elects a leader if the partition has no running leader. Only members of the ISR and eligible leader
    /// replicas can be elected.</summary>
    private string? Elect()
    {
        if (_stored.Leader != BrokerId.None && _replicas[_stored.Leader.Value - 1].IsUp) return null;
        var live =
            BrokerSet.Of(Enumerable.Range(0, Brokers).Where(b => _replicas[b].IsUp).Select(b => new BrokerId(b + 1)));
        var isr = BrokerSet.Of(_stored.Isr.Where(live.Contains));
        if (isr.IsEmpty && _stored.Elr.FirstOrDefault(live.Contains) is { Value: > 0 } eligible) isr = [eligible];
        if (isr.IsEmpty)
        {
            if (_stored.Leader == BrokerId.None) return null;
            _stored = _stored with
            {
                Leader = BrokerId.None,
                LeaderEpoch = _stored.LeaderEpoch.Next,
                Version = _stored.Version + 1,
            };
        }
        else
        {
            var elr = isr.Count >= _settings.MinInSync ? BrokerSet.Empty : _stored.Isr.Union(_stored.Elr).Except(isr);
            _stored = new(isr[_random.Next(isr.Count)], _stored.LeaderEpoch.Next, isr, elr, 1, _stored.Version + 1);
        }
        SendState();
        return null;
    }

    /// <summary>Moves the leadership to another running member of the ISR, if there is one.</summary>
    private string? Depose()
    {
        var others = _stored.Isr.Remove(_stored.Leader).Where(o => _replicas[o.Value - 1].IsUp).ToArray();
        if (others.Length == 0) return null;
        _stored = _stored with
        {
            Leader = others[_random.Next(others.Length)],
            LeaderEpoch = _stored.LeaderEpoch.Next,
            Version = _stored.Version + 1,
        };
        SendState();
        return null;
    }

    private void SendState() => SendState(_stored);

    private void SendState(PartitionState state)
    {
        _trace.Add($"store {state}");
        for (var b = 0; b < Brokers; b++)
            if (_replicas[b].IsUp) _orders[b].Enqueue(new(state, [new(1), new(2), new(3)], _now));
    }

    private PartitionHistory History() =>
        new([.. _replicas], _stored, _leaders, _acknowledged, _consumed, _farthestEnd, _lastEnd);
}
