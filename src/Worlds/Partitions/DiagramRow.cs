using Reference.Checking;

namespace Reference.Worlds.Partitions;

/// <summary>One thing that happens in a step: a message arrives, or a node does something.</summary>
/// <param name="Node">The one-based number of the node that acts or that receives the message.</param>
/// <param name="Text">The name of the message, or words that follow the node's name, such as "appends A".</param>
/// <param name="From">The number of the node that sent the message, or 0 if this event isn't a message.</param>
/// <param name="IsMinor">If true, diagrams hide this event unless an injected bug caused it.</param>
/// <param name="IsFault">Whether this event is a fault, such as a crash or a lost message.</param>
internal sealed record DiagramRow(int Node, string Text, int From = 0, bool IsMinor = false, bool IsFault = false)
{
    /// <summary>Returns a copy with a negated description. For example, "appends A" becomes "doesn't append
    /// A".</summary>
    public DiagramRow Negated()
    {
        if (From > 0) return new(From, $"doesn't send “{Text}”");
        var verb = Text.Split(' ')[0];
        return new(Node, $"doesn't {verb.TrimEnd('s')}{Text[verb.Length..]}");
    }

    public RunEvent ToRunEvent(int number, bool isWrong)
    {
        if (isWrong) return new(number, RunEventKind.Difference, Node, From, $"{Text}  (bug)", []) { Brief = Text };
        var kind = IsFault ? RunEventKind.Fault : From > 0 ? RunEventKind.Message : RunEventKind.Note;
        return new(number, kind, Node, From, Text, []) { Brief = IsMinor ? null : Text };
    }
}

/// <summary>Describes the event that caused a simulation step. <c>Choice</c> contains a sentence to show to the user,
/// and <c>Rows</c> contains the rows to draw in a diagram.</summary>
internal sealed record Cause(Choice Choice, params ImmutableArray<DiagramRow> Rows)
{
    /// <summary>Describes an event at one node, both as a sentence and as a diagram label. The <c>suffix</c> is
    /// appended to the sentence, but not to the label.</summary>
    public static Cause At(int node, string name, string does, string suffix = "", ChoiceKind kind = ChoiceKind.Act)
    {
        var choice = new Choice(kind, node, $"{Words.Capital(name)} {does}{suffix}");
        return new(choice, new DiagramRow(node, does, IsFault: choice.IsFault));
    }

    /// <summary>Describes something that happens to a message, such as its delivery or its loss. The result holds a
    /// sentence for the user, and an arrow for the sequence diagram.</summary>
    public static Cause Of(MessageInFlight message, string sentence, ChoiceKind kind = ChoiceKind.Deliver) =>
        new(new(kind, message.To, sentence, kind is ChoiceKind.Deliver or ChoiceKind.Drop ? message.From : 0),
            new DiagramRow(message.To, message.Text, message.From, IsFault: kind == ChoiceKind.Drop));

    public Cause AsRoutine(bool isRoutine = true) => this with { Choice = Choice with { IsRoutine = isRoutine } };

    public Cause Then(DiagramRow row) => this with { Rows = Rows.Add(row) };
}
