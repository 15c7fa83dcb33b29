using System.Globalization;
using Reference.Checking;

namespace Reference.Worlds.Running;

internal abstract partial class ClockedCluster : IPlayable<ClockedCluster>
{
    private const int DelayMs = 1000;

    /// <summary>The timers of an idle cluster may fire without effect, but a move lets at most this time
    /// pass.</summary>
    private const int LongestWaitMs = 5000;

    private Mark? _arrived;
    private Choice? _coming;

    /// <summary>The marks that outlast this moment: messages in flight, and stretches that haven't ended.</summary>
    public IEnumerable<Mark> Lasting => _troubles.Concat(_agenda.Select(due => due.Message).OfType<Mark>());

    /// <summary>What the last move did, in sentences without their full stops.</summary>
    public IEnumerable<string> Sentences => _marks.Where(mark => mark is { From: 0, Text: not "" })
        .Select(SentenceOf).Concat(_arrived is null ? [] : [SentenceOf(_arrived)]);

    /// <summary>One sentence about the whole cluster.</summary>
    protected abstract string Caption { get; }

    /// <summary>Names a <see cref="Deed.Write"/> in the list of choices.</summary>
    protected virtual string WriteText => "The client writes";

    /// <summary>Names a <see cref="Deed.Read"/>, or is null if nobody reads in this cluster.</summary>
    protected virtual string? ReadText => null;

    /// <summary>Names a <see cref="Deed.SwitchElection"/>, or is null if this cluster has no such choice.</summary>
    protected virtual string? SwitchText => null;

    public Picture Draw() => Draw(Now);

    /// <summary>Draws the cluster at a time before its next move. Only sessions and timeouts change meanwhile.
    /// </summary>
    public Picture Draw(long atMs)
    {
        var nodes = ImmutableArray.CreateBuilder<NodePicture>(Nodes);
        for (var node = 1; node <= Nodes; node++)
        {
            var drawn = DrawNode(node, atMs) with { Side = IsCutOff(node) ? node : 0 };
            nodes.Add(IsUp(node) ? drawn
                : drawn with { Role = NodeRole.Down, Status = "is down", Memory = [], Timeout = null });
        }
        var inFlight = Lasting.Where(mark => mark.From > 0).Select(m => new MessageInFlight(m.From, m.Node, m.Text));
        return new(nodes.MoveToImmutable(), [.. inFlight])
        {
            Caption = string.Create(CultureInfo.InvariantCulture, $"{atMs / 1000} s · {Caption}"),
            Links = [.. Links.Select(link => (link.A, link.B, _cutLinks.Contains(link)))],
        };
    }

    public IEnumerable<Move> Offer()
    {
        var nodes = Enumerable.Range(1, Nodes);
        var links = Lasting.Where(mark => mark.From > 0).Select(m => Deed.Drop.At(m.Node) with { Other = m.From - 1 });
        Move[] moves =
        [
            Deed.Wait.At(), Deed.Write.At(), Deed.Heal.At(), .. nodes.Select(node => Deed.Restart.At(node)),
            Deed.Read.At(), .. nodes.Select(node => Deed.Kill.At(node)), .. nodes.Select(node => Deed.CutOff.At(node)),
            .. links.Distinct(), Deed.SwitchElection.At(),
            .. Links.Select(link => (_cutLinks.Contains(link) ? Deed.MendLink : Deed.CutLink).Between(link.A, link.B)),
        ];
        return moves.Where(Allows);
    }

    public Choice Describe(Move move)
    {
        var (node, from) = (move.Owner + 1, move.Other + 1);
        return (Deed)move.Kind switch
        {
            Deed.Wait => _coming ??= Play(move)!.Cause(),
            Deed.Write => new(ChoiceKind.Act, 0, WriteText),
            Deed.Read => new(ChoiceKind.Act, 0, ReadText!),
            Deed.Kill => new(ChoiceKind.Stop, node, Words.Capital($"{NameOf(node)} is killed")),
            Deed.Restart => new(ChoiceKind.Restart, node, Words.Capital($"{NameOf(node)} starts")),
            Deed.CutOff => new(ChoiceKind.OtherFault, node, Words.Capital($"{NameOf(node)} is cut off")),
            Deed.Heal => new(ChoiceKind.Act, 0, "The network heals"),
            Deed.Drop => new(ChoiceKind.Drop, node, $"{Link()} are lost", from),
            Deed.Delay => new(ChoiceKind.OtherFault, node, $"{Link()} take a second longer", from),
            Deed.CutLink => new(ChoiceKind.OtherFault, node, $"{NameOfLink(node, from)} is cut"),
            Deed.MendLink => new(ChoiceKind.Act, node, $"{NameOfLink(node, from)} is mended"),
            Deed.SwitchElection => new(ChoiceKind.Act, 0, SwitchText!),
            _ => new(ChoiceKind.Act, 0, "The client stops acting by itself"),
        };

        string Link() => $"The messages from {NameOf(from)} to {NameOf(node)}";
    }

    public ClockedCluster? Play(Move move)
    {
        if (!Allows(move)) return null;
        var next = (ClockedCluster)MemberwiseClone();
        (next._marks, next._arrived, next._coming) = ([], null, null);
        if (move.Kind == (int)Deed.Wait)
        {
            next.WaitUntil(Now + LongestWaitMs);
            return next;
        }
        if (!next.WaitUntil(Now + move.Detail)) return null;
        next.Do((Deed)move.Kind, move.Owner + 1, move.Other + 1);
        next.Settle();
        return next;
    }

    public IEnumerable<RunEvent> Tell(ClockedCluster before, Move move, int number)
    {
        if (_arrived is not null) yield return Event(_arrived, RunEventKind.Message);
        foreach (var mark in _marks)
            if (mark.IsLost || mark.Kind == MarkKind.Fault) yield return Event(mark, RunEventKind.Fault);
            else if (mark is { From: 0, Text: not "" }) yield return Event(mark, RunEventKind.Note);
        if (_arrived is null && _marks is [{ From: > 0, IsLost: false } sent, ..])
        {
            var verb = move.Kind == (int)Deed.Delay ? "delays" : "sends";
            yield return Event(new(0, MarkKind.Note, sent.From, Now, $"{verb} {Quoted(sent.Text)}"), RunEventKind.Note);
        }

        RunEvent Event(Mark mark, RunEventKind kind) =>
            new(number, kind, mark.Node, mark.From, mark.Text, []) { Brief = mark.Text };
    }

    public Verdict? Explain() => Broken is null ? null : new("A server breaks an invariant.",
        new($"{Words.Capital(Broken.Claim)}."), new($"Yet this is false for {Broken.Facts}."));

    public string Dump() => string.Join('\n', Enumerable.Range(1, Nodes)
        .Select(node => $"{NameOf(node)}: {(IsUp(node) ? StateOf(node) : "down")}")
        .Concat(_agenda.Select(due =>
            $"in {due.AtMs - Now} ms at {(due.Node == 0 ? "the client" : NameOf(due.Node))}: {due.What}")));

    protected abstract NodePicture DrawNode(int node, long atMs);

    protected abstract object? StateOf(int node);

    /// <summary>Returns how much of a timeout is left, from 0 to 1.</summary>
    protected static double Left(long? deadlineMs, long atMs, int timeoutMs) =>
        Math.Round(Math.Clamp(((deadlineMs ?? atMs) - atMs) / (double)timeoutMs, 0, 1), 2);

    private bool Allows(Move move)
    {
        var (node, from) = (move.Owner + 1, move.Other + 1);
        if (node < 1 || node > Nodes || move.Detail is < 0 or > LongestWaitMs) return false;
        return (Deed)move.Kind switch
        {
            Deed.Wait or Deed.Write or Deed.Hush => true,
            Deed.Read => ReadText is not null,
            Deed.Kill => MayFail(node) && IsUp(node),
            Deed.Restart => !IsUp(node),
            Deed.CutOff => MayFail(node) && !IsCutOff(node),
            Deed.Heal => !_cutLinks.IsEmpty || _troubles.Any(trouble => trouble.Kind == MarkKind.CutOff),
            Deed.CutLink => Links.Contains((node, from)) && !_cutLinks.Contains((node, from)),
            Deed.MendLink => _cutLinks.Contains((node, from)),
            Deed.SwitchElection => SwitchText is not null && Enumerable.Range(1, Nodes).Any(IsUp),
            Deed.Drop or Deed.Delay => _agenda.Any(due => due.Node == node && due.Message?.From == from),
            _ => false,
        };
    }

    /// <summary>Lets time pass. Returns false if it stops early, after an event that a reader would see.</summary>
    private bool WaitUntil(long endMs)
    {
        while (_agenda is [var due, ..] && due.AtMs < endMs)
        {
            RunNextDue();
            if (_arrived is not null || _marks.Count > 0) return false;
        }
        Now = endMs;
        return true;
    }

    private void Do(Deed deed, int node, int from)
    {
        switch (deed)
        {
            case Deed.Write: Write(); break;
            case Deed.Read: Read(); break;
            case Deed.Hush: CancelTimers(0); break;
            case Deed.Kill: Kill(node); break;
            case Deed.Drop: Lose(from, node); break;
            case Deed.Delay: Delay(from, node); break;
            case Deed.Restart: Restart(node, $"{Words.Capital(NameOf(node))} starts again."); break;
            case Deed.SwitchElection: SwitchElection(); break;
            case Deed.MendLink: Mend(node, from); break;
            case Deed.CutLink:
                _cutLinks = _cutLinks.Add((node, from));
                Note(node, $"is cut from {from}", MarkKind.Fault, $"{NameOfLink(node, from)} is cut.");
                break;
            case Deed.CutOff:
                Begin(MarkKind.CutOff, node);
                Note(node, "is cut off", MarkKind.Fault,
                    $"{Words.Capital(NameOf(node))} is cut off from the network, but doesn't know it.");
                break;
            case Deed.Heal:
                foreach (var cut in _troubles.Where(trouble => trouble.Kind == MarkKind.CutOff))
                    Note(cut.Node, "is reachable", MarkKind.Change, $"The network reaches {NameOf(cut.Node)} again.");
                End(trouble => trouble.Kind == MarkKind.CutOff);
                foreach (var (a, b) in _cutLinks) Mend(a, b);
                break;
        }
    }

    private void Mend(int a, int b)
    {
        _cutLinks = _cutLinks.Remove((a, b));
        Note(a, $"is linked to {b}", MarkKind.Change, $"{NameOfLink(a, b)} is mended.");
    }

    private string NameOfLink(int a, int b) => $"The link between {NameOf(a)} and {NameOf(b)}";

    private void Delay(int from, int to)
    {
        var late = _agenda.Where(due => due.Node == to && due.Message?.From == from).ToList();
        _agenda = _agenda.RemoveRange(late);
        foreach (var due in late)
        {
            _marks.Add(due.Message! with { EndMs = due.AtMs + DelayMs });
            Schedule(new(due.AtMs + DelayMs, to, due.What, _marks[^1]));
        }
    }

    /// <summary>Describes the wait that led to this state.</summary>
    private Choice Cause()
    {
        var isRoutine = _arrived?.Kind != MarkKind.Message
            && _marks.TrueForAll(mark => mark.Kind is MarkKind.Routine or MarkKind.Message);
        if (_arrived is { } message)
            return new(ChoiceKind.Deliver, message.Node, SentenceOf(message), message.From) { IsRoutine = isRoutine };
        var (node, text) = _marks switch
        {
            [{ From: > 0 } sent, ..] => (sent.From, Words.Capital($"{NameOf(sent.From)} sends {Quoted(sent.Text)}")),
            [var note, ..] => (note.Node, SentenceOf(note)),
            _ => (0, "Time passes"),
        };
        return new(ChoiceKind.Act, node, text) { IsRoutine = isRoutine };
    }

    private string SentenceOf(Mark mark) => mark.From > 0
        ? $"{Quoted(mark.Text)} reaches {NameOf(mark.Node)}" : Words.Capital($"{NameOf(mark.Node)} {mark.Text}");

    private static string Quoted(string name) => name[0] == '“' || !name.Any(char.IsLower) ? name : $"“{name}”";
}
