using Reference.Checking;

namespace Reference.Worlds.Partitions;

/// <summary>One thing that happens in a step: a message arrives, or a node does something.</summary>
/// <param name="Node">The node that acts or receives the message, counted from 1.</param>
/// <param name="Text">The name of the message, or words that follow the node's name, such as "appends A".</param>
/// <param name="From">The sender of the message, or 0.</param>
/// <param name="IsMinor">Whether pictures show this happening only if a wrong rule has caused it.</param>
/// <param name="IsFault">Whether this happening is a fault, such as a crash or a lost message.</param>
internal sealed record Happening(int Node, string Text, int From = 0, bool IsMinor = false, bool IsFault = false)
{
    /// <summary>Says that this happening didn't take place: "appends A" becomes "doesn't append A".</summary>
    public Happening Negated()
    {
        if (From > 0) return new(From, $"doesn't send “{Text}”");
        var verb = Text.Split(' ')[0];
        return new(Node, $"doesn't {verb.TrimEnd('s')}{Text[verb.Length..]}");
    }

    public RunEvent InStep(int number, bool isWrong)
    {
        if (isWrong) return new(number, RunEventKind.Difference, Node, From, $"{Text}  (bug)", []) { Brief = Text };
        var kind = IsFault ? RunEventKind.Fault : From > 0 ? RunEventKind.Message : RunEventKind.Note;
        return new(number, kind, Node, From, Text, []) { Brief = IsMinor ? null : Text };
    }
}

/// <summary>The event that begins a step: its sentence for the reader, and its rows in a diagram.</summary>
internal sealed record Cause(Choice Choice, params ImmutableArray<Happening> Rows)
{
    /// <summary>Describes an event at one node. Only the sentence has the words in <c>more</c>.</summary>
    public static Cause At(int node, string name, string does, string more = "", ChoiceKind kind = ChoiceKind.Act)
    {
        var choice = new Choice(kind, node, $"{Words.Capital(name)} {does}{more}");
        return new(choice, new Happening(node, does, IsFault: choice.IsFault));
    }

    /// <summary>Describes an event that a diagram shows as an arrow.</summary>
    public static Cause Of(MessageInFlight message, string sentence, ChoiceKind kind = ChoiceKind.Deliver) =>
        new(new(kind, message.To, sentence, kind is ChoiceKind.Deliver or ChoiceKind.Drop ? message.From : 0),
            new Happening(message.To, message.Text, message.From, IsFault: kind == ChoiceKind.Drop));

    public Cause Routine(bool isRoutine = true) => this with { Choice = Choice with { IsRoutine = isRoutine } };

    public Cause Then(Happening row) => this with { Rows = Rows.Add(row) };
}
