using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>Gives the nodes each other's numbers, also within states and messages.</summary>
/// <param name="names">The new number of each node, from node 1 on.</param>
internal sealed class Renaming(IHandlers? handlers, int[] names)
{
    private readonly Dictionary<Known, Known> _states = [], _messages = [];

    public static Renaming None { get; } = new(null, []);

    /// <summary>A number that is no node's stays, so that 0 or -1 can stand for nobody.</summary>
    public int Node(int node) => node >= 1 && node <= names.Length ? names[node - 1] : node;

    public Known State(Known state) => ImageOf(state, _states);

    public Known Message(Known message) => ImageOf(message, _messages);

    public override string ToString() => Words.List(Enumerable.Range(1, names.Length)
        .Where(node => Node(node) != node).Select(node => $"{node} to {Node(node)}"));

    private int Original(int node) => Array.IndexOf(names, node) is >= 0 and var index ? index + 1 : node;

    private Known ImageOf(Known value, Dictionary<Known, Known> images)
    {
        if (handlers is null) return value;
        if (images.TryGetValue(value, out var image)) return image;

        var isState = images == _states;
        image = handlers.Rename(value, isState, Node);
        if (handlers.Rename(image, isState, Original) is var back && back != value)
            throw new RefusalException($"renaming {this} and back turns {value} into {back}. "
                + $"{(isState ? "RenameState" : "RenameMessage")} must change nothing but the numbers of nodes.");
        return images[value] = image;
    }
}
