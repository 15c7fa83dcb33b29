using Reference.Replication.Groups;
using Reference.Specifications.Groups.Printing;

namespace Reference.Specifications.Groups.Coordinators;

internal sealed partial class CoordinatorWorld
{
    private ImmutableArray<GroupRecord> _log = [], _unread = [];
    private ImmutableArray<Append> _appends = [];
    private ImmutableArray<GroupTimer> _timers = [];
    private ImmutableArray<long> _unanswered = [];

    /// <summary>Whether the coordinator's log may contain a change that the coordinator believes it failed to
    /// write.</summary>
    private bool _isLogInDoubt;

    /// <summary>Starts the broker's process. Only the log survives a restart.</summary>
    private void StartBroker()
    {
        Note(() => $"the broker starts with {Print.Of(_settings)}");
        CutOffAppends();
        (_state, _model) = (CoordinatorState.Start, new(_settings));
        (_appends, _timers, _unanswered) = ([], [], []);
    }

    /// <summary>Passes an input to the coordinator under test and to a model of a correct coordinator, and compares the
    /// results.</summary>
    private void Give(GroupInput input)
    {
        if (Broken is not null) return;
        Note(() => (input is GroupRequest or ListRequested ? "2→1 " : "") + Print.Of(input));
        if (input is GroupRequest or ListRequested) _unanswered = _unanswered.Add(_token);
        if (input is GroupRequest request) Report(RequestHasTime.Same(_nowMs, request.NowMs));
        var (before, modelBefore, step) = (_state, _model, _coordinator.Take(_state, input));
        (_state, _model) = (step.State, _model.After(input, _nowMs));
        foreach (var effect in step.Effects) Run(effect);
        foreach (var goal in _model.Expected.Goals) Reach(goal);
        CheckEffects(input, step.Effects);
        CheckTimers(step.Effects);
        CheckGroups(before, modelBefore);
        CheckInvariants(before);
    }

    private void Run(GroupEffect effect)
    {
        Note(() => (effect is Answer ? "1→2 " : "") + Print.Of(effect));
        switch (effect)
        {
            case Answer answer:
                Report(OneResponse.Check(_unanswered.Contains(answer.Token), () => Print.Of(answer)));
                _unanswered = _unanswered.Remove(answer.Token);
                break;
            case Append append:
                if (_appends.IsEmpty && Dice.OneIn(4)) _stalledEvents = Dice.Below(MaxStallEvents);
                _appends = _appends.Add(append);
                break;
            case Load: StartLoading(); break;
        }
        if (TimerOf(effect) is { } timer)
            _timers = _timers.RemoveAll(old => (old.Group, old.Member) == (timer.Group, timer.Member)).Add(timer);
    }

    private static GroupTimer? TimerOf(GroupEffect effect) => effect switch
    {
        SetSessionAlarm alarm => new(alarm.Group, alarm.Member, alarm.AtMs),
        SetRebalanceAlarm alarm => new(alarm.Group, null, alarm.AtMs),
        _ => null,
    };

    /// <summary>Fires a timer, which may be early, punctual or late.</summary>
    private void FireAnyTimer()
    {
        var needed = _model[BusyGroup].Timers().ToList();
        var timer = needed.Count == 0 ? Dice.AnyIn(_timers)
            : Dice.AnyOf(needed.MinBy(t => t.AtMs)!, Dice.AnyIn(needed), Dice.AnyIn(_timers));
        if (Dice.OneIn(2)) WaitUntil(Dice.Near(timer.AtMs));
        Fire(timer);
    }

    private void Fire(GroupTimer timer)
    {
        // A timer can seem to fire twice, because a replaced timer may already be in the broker's queue.
        if (!Dice.OneIn(8)) _timers = _timers.Remove(timer);
        Give(timer.Member is { } member ? new SessionDue(timer.Group, member, _nowMs)
            : new RebalanceDue(timer.Group, _nowMs));
    }

    private void CommitAppend()
    {
        var append = _appends[0];
        (_log, _appends) = (_log.AddRange(append.Records), _appends.RemoveAt(0));
        Give(new Appended(append.Number, _nowMs));
        CheckLog();
    }

    /// <summary>Tells the coordinator that an append has failed. Sometimes the records reach the log anyway, as they
    /// can after a real timeout.</summary>
    private void FailAppend()
    {
        var isWritten = Dice.OneIn(4);
        var append = isWritten ? _appends[0] : Dice.AnyIn(_appends);
        if (isWritten) _log = _log.AddRange(append.Records);
        // The change from a failed append can still reach the log with a later append, because each record of a group
        // lists all members.
        _isLogInDoubt |= isWritten || append != _appends[^1];
        _appends = _appends.Remove(append);
        Give(new AppendFailed(append.Number, Dice.AnyOf(GroupError.NotAvailable, GroupError.NotCoordinator), _nowMs));
    }

    /// <summary>Decides which unfinished log writes survive when the group coordinator restarts or reloads its log. The
    /// writes up to a random point reach the log, and the later ones are lost. The coordinator may still get a late
    /// response to any write, even a lost one.</summary>
    private void CutOffAppends()
    {
        _log = _log.AddRange(_appends.Take(Dice.Below(_appends.Length + 1)).SelectMany(append => append.Records));
        _appends = [.. _appends.Select(append => append with { Records = [] })];
    }

    private void ChangeTerm()
    {
        var epoch = EpochNear(_model.Epoch ?? 0);
        if (Dice.OneIn(5)) StartBroker();
        else if (Dice.OneIn(5)) ReadForEarlierTerm();
        else Give(Dice.OneIn(2) ? new Elected(epoch) : new Resigned(epoch));
    }

    private int EpochNear(int epoch) => (int)Math.Max(0, Dice.Near(epoch));

    private void StartLoading()
    {
        CutOffAppends();
        while (Dice.OneIn(2)) _log = _log.Add(RequestsFor(Dice.AnyIn(_model.Groups)).ForeignRecord());
        (_unread, _isLogInDoubt) = (_log, false);
    }

    /// <summary>Simulates one step of a group coordinator's startup, so a complete startup takes several calls. During
    /// startup, the broker is elected as the coordinator, and then reads the log piece by piece until the
    /// end.</summary>
    private void ContinueLoading()
    {
        var epoch = _model.Epoch ?? -1;
        if (Dice.OneIn(6)) ReadForEarlierTerm();
        else if (_model.Phase == CoordinatorPhase.Idle) Give(new Elected(EpochNear(epoch + 1)));
        else if (_unread.IsEmpty) Give(new LogRead(epoch, _nowMs));
        else
        {
            var records = _unread[..Dice.AnyOf(_unread.Length, Dice.Below(_unread.Length))];
            _unread = _unread[records.Length..];
            Give(new RecordsRead(epoch, records));
        }
    }

    private void ReadForEarlierTerm()
    {
        if (_model.Epoch is not { } latest) return;
        var epoch = _model.Phase == CoordinatorPhase.Idle ? latest : latest - 1;
        if (epoch < 0) return;
        Note(() => "a late result arrives from an earlier attempt to read the log");
        Give(Dice.OneIn(2) ? new LogRead(epoch, _nowMs) : new RecordsRead(epoch, _log[..Dice.Below(_log.Length + 1)]));
    }
}
