namespace Reference.Checking;

/// <summary>Something that one node does in a step of a run, in a few words.</summary>
/// <param name="Node">The node that acts, counted from 1.</param>
/// <param name="Verb">The verb in its base form, such as "remove".</param>
/// <param name="Rest">The words after the verb, such as "member 2".</param>
/// <param name="Importance">Decides whether diagrams and pictures show the action.</param>
/// <param name="To">The receiver, if the action is a message. Otherwise 0.</param>
public sealed record NodeAction(int Node, string Verb, string Rest, Importance Importance, int To = 0)
{
    /// <summary>The words that follow the node's name in a sentence: "removes member 2".</summary>
    public string Predicate => $"{(Verb.EndsWith('y') ? $"{Verb[..^1]}ie" : Verb)}s {Rest}";

    public static NodeAction Message(int from, int to, string text, Importance importance) =>
        new(from, "send", text, importance, to);
}

/// <summary>Says how much an action of a node matters to a reader. A picture shows only the most important actions of
/// each step.</summary>
public enum Importance
{
    /// <summary>The reader sees the action only if a wrong rule causes or prevents it.</summary>
    Hidden,

    /// <summary>A full sequence diagram shows the action, but a picture doesn't.</summary>
    Detail,

    /// <summary>The reader sees the action only if the step has no more important action.</summary>
    Fallback,

    Low,
    Normal,
    High,
}
