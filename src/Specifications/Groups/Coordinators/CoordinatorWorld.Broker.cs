using Reference.Replication.Groups;
using Reference.Specifications.Groups.Printing;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The broker of the coordinator, with its terms, its log and its timers.</summary>
internal sealed partial class CoordinatorWorld
{
    private const int MaxStallEvents = 30, MaxInputsWithoutClients = 2_000;

    private ImmutableArray<GroupRecord> _log = [], _unread = [];
    private ImmutableArray<Write> _appends = [];

    /// <summary>When each timer is due. A group's own timer has no member.</summary>
    private ImmutableSortedDictionary<(string Group, string Member), long> _timers = null!;

    private CoordinatorPhase _phase;
    private int _epoch, _stalledEvents;

    /// <summary>Whether a failed write may have left the log different from what the coordinator serves.</summary>
    private bool _isLogInDoubt;

    /// <param name="Group">Null if the write is from an earlier term.</param>
    /// <param name="Token">The request that waits for the write.</param>
    /// <param name="Served">The records that count once they are committed, without those of deleted topics.</param>
    private sealed record Write(long Number, string? Group, long? Token, ImmutableArray<GroupRecord> Records,
        ImmutableArray<GroupRecord> Served);

    private void StartBroker()
    {
        Note(() => $"the broker starts with {_settings}");
        BeginTerm(CoordinatorPhase.Idle, -1);
        (_state, _appends, _open) = (CoordinatorState.Start, [], []);
        _timers = ImmutableSortedDictionary<(string, string), long>.Empty;
    }

    /// <summary>Some unfinished writes reach the log. The coordinator may still hear of any of them.</summary>
    private void BeginTerm(CoordinatorPhase phase, int epoch)
    {
        _log = _log.AddRange(_appends.Take(Dice.Below(_appends.Length + 1)).SelectMany(append => append.Records));
        while (Dice.OneIn(2)) _log = _log.Add(ForeignRecord(Dice.AnyIn(Names)));
        _appends = [.. _appends.Select(append => new Write(append.Number, null, null, [], []))];
        (_phase, _epoch, _unread, _isLogInDoubt, _history, _deletedTopics) = (phase, epoch, _log, false, [], []);
        (_joins, _heardMs, _promised, _waits, _emptySince) = ([], [], [], [], []);
    }

    private void CheckTerm(Step step)
    {
        var (input, isLoading) = (step.Input, _phase == CoordinatorPhase.Loading);
        var isStale = input switch
        {
            Elected i => i.Epoch <= _epoch,
            Resigned i => i.Epoch < _epoch,
            RecordsRead i => !isLoading || i.Epoch != _epoch,
            LogRead i => !isLoading || i.Epoch != _epoch,
            Appended or AppendFailed => step.Stored!.Group is null,
            _ => _phase != CoordinatorPhase.Active && TokenOf(input) is null && input is not TopicsDeleted,
        };
        Require("GROUP-LOAD-2", "news from another term changes nothing",
            !isStale || (step.Effects.IsEmpty && _state == step.Before._state));
        Require("GROUP-LOAD-2", "a coordinator reads its log after each election", step.Effects.OfType<Load>()
            .SequenceEqual(!isStale && input is Elected won ? [new Load(won.Epoch)] : []));
        if (!isStale && input is Elected elected) BeginTerm(CoordinatorPhase.Loading, elected.Epoch);
        if (!isStale && input is Resigned resigned) BeginTerm(CoordinatorPhase.Idle, resigned.Epoch);
        if (!isStale && input is LogRead) Restore();
        foreach (var effect in step.Effects)
            if (effect is SetSessionAlarm session)
                _timers = _timers.SetItem((session.Group, session.Member), session.AtMs);
            else if (effect is SetRebalanceAlarm group) _timers = _timers.SetItem((group.Group, ""), group.AtMs);
    }

    /// <summary>Fires a timer, which may be early, punctual or late.</summary>
    private void FireAnyTimer()
    {
        var needed = _timers.Where(t => t.Key.Member == "" ? _waits.ContainsKey(t.Key.Group)
            : Shown(t.Key.Group).Members.ContainsKey(t.Key.Member) || _promised.ContainsKey(t.Key)).ToList();
        var timer = needed.Count == 0 ? Dice.AnyIn(_timers)
            : Dice.AnyOf(needed.MinBy(t => t.Value), Dice.AnyIn(needed), Dice.AnyIn(_timers));
        if (Dice.OneIn(2)) _nowMs = Math.Max(_nowMs, Dice.Near(timer.Value));
        Fire(timer.Key);
    }

    private void Fire((string Group, string Member) timer)
    {
        // A timer can seem to fire twice, because a replaced timer may already be in the broker's queue.
        if (!Dice.OneIn(8)) _timers = _timers.Remove(timer);
        Give(timer.Member == "" ? new RebalanceDue(timer.Group, _nowMs)
            : new SessionDue(timer.Group, timer.Member, _nowMs));
    }

    private void CommitAppend()
    {
        var append = _appends[0];
        (_log, _appends) = (_log.AddRange(append.Records), _appends.RemoveAt(0));
        Give(new Appended(append.Number, _nowMs), append);
        if (_phase == CoordinatorPhase.Active && _appends.IsEmpty && !_isLogInDoubt && Dice.OneIn(2)) CheckSuccessor();
    }

    /// <summary>Sometimes the records of a failed write reach the log, as they can after a timeout.</summary>
    private void FailAppend()
    {
        var isWritten = Dice.OneIn(4);
        var append = isWritten ? _appends[0] : Dice.AnyIn(_appends);
        if (isWritten) _log = _log.AddRange(append.Records);
        _isLogInDoubt |= isWritten || append != _appends[^1]
            || append.Records.Any(r => r is OffsetRecord { Value: null });
        _appends = _appends.Remove(append);
        Give(new AppendFailed(append.Number, Dice.AnyOf(GroupError.NotAvailable, GroupError.NotCoordinator), _nowMs),
            append);
    }

    private void ChangeTerm()
    {
        var epoch = (int)Math.Max(0, Dice.Near(_epoch));
        if (Dice.OneIn(5)) StartBroker();
        else if (Dice.OneIn(5)) ReadForEarlierTerm();
        else Give(Dice.OneIn(2) ? new Elected(epoch) : new Resigned(epoch));
    }

    private void ContinueLoading()
    {
        if (Dice.OneIn(6)) ReadForEarlierTerm();
        else if (_phase == CoordinatorPhase.Idle) Give(new Elected((int)Math.Max(0, Dice.Near(_epoch + 1))));
        else if (_unread.IsEmpty) Give(new LogRead(_epoch, _nowMs));
        else
        {
            var records = _unread[..Dice.AnyOf(_unread.Length, Dice.Below(_unread.Length))];
            _unread = _unread[records.Length..];
            Give(new RecordsRead(_epoch, records));
        }
    }

    private void ReadForEarlierTerm()
    {
        var epoch = _phase == CoordinatorPhase.Idle ? _epoch : _epoch - 1;
        Give(Dice.OneIn(2) ? new LogRead(epoch, _nowMs) : new RecordsRead(epoch, _log[..Dice.Below(_log.Length + 1)]));
    }

    private void RunWithoutClients()
    {
        Note(() => "all clients stop, and their transactions are aborted");
        for (var inputs = 0; inputs < MaxInputsWithoutClients && Broken is null; inputs++)
        {
            if (_phase != CoordinatorPhase.Active) ContinueLoading();
            else if (!_appends.IsEmpty) CommitAppend();
            else if (_undecided is [var offset, ..]) Give(Marker(++_token, offset.ProducerId, commits: false));
            else if (_state.Groups.IsEmpty) break;
            else if (_timers.IsEmpty) Give(new ExpiryDue(_nowMs += _settings.OffsetsRetentionMs));
            else
            {
                var timer = _timers.MinBy(t => t.Value);
                _nowMs = Math.Max(_nowMs + 1, timer.Value);
                Fire(timer.Key);
            }
        }
        Require("GROUP-LIVE-1",
            "after all clients have stopped, every request gets a response, and every group disappears",
            _open.IsEmpty && _state.Groups.IsEmpty, () => $"the groups {Print.List(_state.Groups.Keys)} remain");
    }
}
