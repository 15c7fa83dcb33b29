namespace Reference.Checking;

/// <summary>A short description of what one node does in one step of a simulated run.</summary>
/// <param name="Node">The node that acts, counted from 1.</param>
/// <param name="Verb">The verb in its base form, such as "remove".</param>
/// <param name="Rest">The words after the verb, such as "member 2".</param>
/// <param name="Importance">Decides whether drawings of the run show the action.</param>
/// <param name="To">The receiver, if the action is a message. Otherwise 0.</param>
public sealed record NodeAction(int Node, string Verb, string Rest, Importance Importance, int To = 0)
{
    /// <summary>The action as a verb phrase to display after the node's name, for example "removes member 2".</summary>
    public string Phrase => $"{(Verb.EndsWith('y') ? $"{Verb[..^1]}ie" : Verb)}s {Rest}";

    public static NodeAction Message(int from, int to, string text, Importance importance) =>
        new(from, "send", text, importance, to);
}

/// <summary>Says how important a node's action is for understanding a run. The web page draws only the most important
/// actions of each step.</summary>
public enum Importance
{
    /// <summary>For actions of a node that diagrams normally omit. A diagram mentions such an action only if an
    /// injected bug has caused or prevented it.</summary>
    Hidden,

    /// <summary>For minor actions of a node. They appear in the detailed text output of a run, but not on the web page
    /// or in SVG drawings.</summary>
    Detail,

    /// <summary>For actions that serve as filler. A diagram shows them only if nothing more important happens in the
    /// same simulation step.</summary>
    Fallback,

    Low,
    Normal,
    High,
}
