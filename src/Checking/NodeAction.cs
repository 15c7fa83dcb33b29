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
    /// <summary>The importance level for a node's routine actions, such as setting a timer. A diagram mentions a
    /// routine action only to point out an injected bug, as in "doesn't set the rebalance timer".</summary>
    Hidden,

    /// <summary>The action is a minor detail. It appears when a simulated run is printed as detailed text, but not on
    /// the web page or in SVG drawings.</summary>
    Detail,

    /// <summary>The importance level for a node's background work, such as checking its timers. A diagram shows
    /// background work only if nothing more important happens in the same simulation step.</summary>
    Fallback,

    Low,
    Normal,
    High,
}
