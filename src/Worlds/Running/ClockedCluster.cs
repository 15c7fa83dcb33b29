using Reference.Checking;

namespace Reference.Worlds.Running;

/// <summary>A host for cores with one clock, a slow network and timers, made to be watched. Unlike the worlds that are
/// checked, it has one schedule and no bounds, and it forgets its past, so it can run for ever.</summary>
/// <remarks>A move changes a shallow copy, so the fields of a subclass must hold immutable values. Nodes are counted
/// from 1.</remarks>
internal abstract partial class ClockedCluster
{
    protected const int DiskMs = 100;

    private const int WriteEveryMs = 3000;

    /// <summary>Messages in flight and timers, in the order in which they are due.</summary>
    private ImmutableArray<Due> _agenda = [];

    /// <summary>The stretches that still last: who is down, and who is cut off.</summary>
    private ImmutableArray<Mark> _troubles = [];

    private ImmutableArray<(int A, int B)> _cutLinks = [];
    private List<Mark> _marks = [];
    private long _lastMark;

    protected ClockedCluster(int firstWriteMs) => SetTimer(0, Deed.Write, firstWriteMs);

    public long Now { get; private set; }

    /// <summary>The marks that the last move has made or changed.</summary>
    public IReadOnlyList<Mark> Marks => _marks;

    /// <summary>The first invariant that a core has broken, or null.</summary>
    public Broken? Broken { get; private set; }

    public abstract int Nodes { get; }

    /// <summary>The links that a reader may cut, with the lower node first.</summary>
    protected ImmutableArray<(int A, int B)> Links { get; init; } = [];

    public abstract string NameOf(int node);

    public bool IsUp(int node) => !Has(MarkKind.Down, node);

    public bool IsCutOff(int node) => Has(MarkKind.CutOff, node);

    /// <summary>Returns whether a reader may kill this node, or cut it off.</summary>
    public virtual bool MayFail(int node) => true;

    /// <summary>Handles a message, or a timer if <paramref name="from"/> is 0.</summary>
    protected abstract void Handle(int node, int from, object what);

    protected abstract void Write();

    protected virtual void Read() { }

    protected virtual void SwitchElection() { }

    /// <summary>Called while the node can still send, because its machine closes its connections.</summary>
    protected abstract void OnKilled(int node);

    protected abstract void OnRestarted(int node);

    /// <summary>Called when a message is lost, which may be while a core's effects run. So it may set timers, but must
    /// give no input to a core.</summary>
    protected virtual void OnLost(int from, int to, object what) { }

    /// <summary>Called after each event, for work that depends only on the state.</summary>
    protected virtual void Settle() { }

    protected bool Reaches(int from, int to) => IsUp(from) && IsUp(to) && !IsCutOff(from) && !IsCutOff(to)
        && !_cutLinks.Contains((Math.Min(from, to), Math.Max(from, to)));

    /// <summary>A message takes longer the farther it goes in the diagram, so that arrows fan out.</summary>
    protected static int TravelMs(int from, int to) => 170 + 70 * Math.Abs(from - to);

    protected void Send(int from, int to, object what, string label, bool isRoutine = false, bool isLost = false)
    {
        var arrival = Now + TravelMs(from, to);
        foreach (var earlier in _agenda)
            if (earlier.Node == to && earlier.Message?.From == from) arrival = Math.Max(arrival, earlier.AtMs);
        var mark = new Mark(++_lastMark, isRoutine ? MarkKind.Routine : MarkKind.Message, to, Now, label)
        {
            From = from,
            EndMs = arrival,
            IsLost = isLost || !Reaches(from, to),
        };
        _marks.Add(mark);
        if (mark.IsLost) OnLost(from, to, what);
        else Schedule(new(arrival, to, what, mark));
    }

    /// <summary>Loses the messages in flight to a node: those of one sender, or all if it is 0.</summary>
    protected void Lose(int from, int to)
    {
        foreach (var due in _agenda)
        {
            if (due.Node != to || due.Message is not { } message || (from != 0 && message.From != from)) continue;
            _agenda = _agenda.Remove(due);
            _marks.Add(message with { IsLost = true });
            OnLost(message.From, to, due.What);
        }
    }

    /// <summary>Sets a timer, and cancels an equal one. Killing the node cancels all its timers.</summary>
    protected void SetTimer(int node, object what, long afterMs)
    {
        CancelTimer(node, what);
        Schedule(new(Now + Math.Max(0, afterMs), node, what, null));
    }

    protected void CancelTimer(int node, object what)
    {
        if (TimerAt(node, what) is >= 0 and var at) _agenda = _agenda.RemoveAt(at);
    }

    /// <summary>Returns when a timer fires, or null if it isn't set.</summary>
    protected long? DueMs(int node, object what) => TimerAt(node, what) is >= 0 and var at ? _agenda[at].AtMs : null;

    protected void Note(int node, string text, MarkKind kind = MarkKind.Note, string? news = null) =>
        _marks.Add(new(++_lastMark, kind, node, Now, text) { News = news });

    protected void Check<T>(ImmutableArray<Invariant<T>> invariants, T step, int node)
    {
        foreach (var invariant in invariants)
            if (!invariant.Holds(step)) Broken ??= new(invariant.Rule, invariant.Claim, NameOf(node));
    }

    protected void Raise(Nodes.Objection? objection) => Broken ??= objection?.Broken;

    protected void Restart(int node, string news)
    {
        End(trouble => trouble.Kind == MarkKind.Down && trouble.Node == node);
        CancelTimers(node);
        Note(node, "starts", MarkKind.Change, news);
        OnRestarted(node);
    }

    private void Kill(int node)
    {
        Note(node, "is killed", MarkKind.Fault, $"{Words.Capital(NameOf(node))} is killed.");
        CancelTimers(node);
        OnKilled(node);
        Begin(MarkKind.Down, node);
        Lose(0, node);
    }

    private void RunNextDue()
    {
        var due = _agenda[0];
        (_agenda, Now, _arrived) = (_agenda.RemoveAt(0), due.AtMs, due.Message);
        if (due.Node != 0) Handle(due.Node, due.Message?.From ?? 0, due.What);
        else if (due.What is Deed.Read) Read();
        else
        {
            SetTimer(0, Deed.Write, WriteEveryMs);
            SetTimer(0, Deed.Read, WriteEveryMs / 2);
            Write();
        }
        Settle();
    }

    private void Schedule(Due due)
    {
        var at = _agenda.Length;
        while (at > 0 && _agenda[at - 1].AtMs > due.AtMs) at--;
        _agenda = _agenda.Insert(at, due);
    }

    private int TimerAt(int node, object what)
    {
        for (var at = 0; at < _agenda.Length; at++)
            if (_agenda[at] is { Message: null } due && due.Node == node && due.What.Equals(what)) return at;
        return -1;
    }

    private void CancelTimers(int node) => _agenda = _agenda.RemoveAll(due => due.Node == node && due.Message is null);

    private bool Has(MarkKind kind, int node)
    {
        foreach (var trouble in _troubles)
            if (trouble.Kind == kind && trouble.Node == node) return true;
        return false;
    }

    private void Begin(MarkKind kind, int node)
    {
        _troubles = _troubles.Add(new(++_lastMark, kind, node, Now, "") { EndMs = Mark.Open });
        _marks.Add(_troubles[^1]);
    }

    private void End(Predicate<Mark> which)
    {
        foreach (var trouble in _troubles)
            if (which(trouble)) _marks.Add(trouble with { EndMs = Now });
        _troubles = _troubles.RemoveAll(which);
    }

    /// <summary>A timer, or a message with its mark. The timers of node 0 make the client write and read.</summary>
    private sealed class Due(long atMs, int node, object what, Mark? message)
    {
        public long AtMs => atMs;

        public int Node => node;

        public object What => what;

        public Mark? Message => message;
    }
}
