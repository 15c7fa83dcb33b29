namespace Reference.Checking;

/// <summary>The simulated connections between all pairs of nodes.</summary>
/// <remarks>End 0 of each connection belongs to the node with the lower number.</remarks>
public sealed partial record Links(
    [NotInFingerprint("the same in every state of a run")] int Nodes, ImmutableArray<Link> All) : IFingerprinted
{
    /// <summary>Returns the initial state of a network with the given number of nodes. All connections are
    /// closed.</summary>
    public static Links None(int nodes) => new(nodes, [.. Enumerable.Repeat(Link.None, nodes * (nodes - 1) / 2)]);

    /// <summary>Returns the index in <c>All</c> at which the connection between two nodes is stored.</summary>
    public static int IndexOf(int a, int b) => a < b ? b * (b - 1) / 2 + a : a * (a - 1) / 2 + b;

    /// <summary>Returns the number (0 or 1) of <c>node</c>'s end of its connection to <c>peer</c>. The node with the
    /// lower id has end 0.</summary>
    public static int End(int node, int peer) => node < peer ? 0 : 1;

    public Link Between(int a, int b) => All[IndexOf(a, b)];

    /// <summary>Returns the packets that are on their way from one node to another, in the order of their
    /// arrival.</summary>
    public Sequence<Packet> Queue(int from, int to) => Between(from, to).Queue(End(to, from));

    /// <summary>Returns whether <c>node</c> believes that its connection with <c>peer</c> is open.</summary>
    public bool IsOpen(int node, int peer) => Between(node, peer).IsOpen(End(node, peer));

    /// <summary>Returns whether two running nodes can open a new connection with each other.</summary>
    public bool CanConnect(int a, int b) => Between(a, b).CanConnect;

    /// <summary>Returns whether the connection between two nodes can break. This is possible if the connection is open
    /// or about to open.</summary>
    public bool CanBreak(int a, int b) => Between(a, b).CanBreak;

    /// <inheritdoc cref="Link.Connect"/>
    public Links Connect(int a, int b) => With(a, b, Between(a, b).Connect());

    /// <inheritdoc cref="Link.Send"/>
    public Links Send(int from, int to, IFingerprinted message) =>
        With(from, to, Between(from, to).Send(End(from, to), message));

    /// <summary>Removes the next packet in flight from one node to another. Returns the updated connections and the
    /// removed packet.</summary>
    public (Links Links, Packet Packet) Take(int from, int to) =>
        (With(from, to, Between(from, to).AfterReceive(End(to, from))), Queue(from, to)[0]);

    /// <inheritdoc cref="Link.Close"/>
    public Links Close(int node, int peer) => With(node, peer, Between(node, peer).Close(End(node, peer)));

    /// <summary>Breaks the connection between two nodes. <c>keepToB</c> and <c>keepToA</c> say whether packets in
    /// flight still reach node <c>b</c> and node <c>a</c>.</summary>
    public Links Break(int a, int b, bool keepToB, bool keepToA) =>
        With(a, b, Between(a, b).Break(keepTo0: a < b ? keepToA : keepToB, keepTo1: a < b ? keepToB : keepToA));

    /// <inheritdoc cref="Link.Crash"/>
    public Links Crash(int node, bool keep)
    {
        var links = this;
        for (var peer = 0; peer < Nodes; peer++)
            if (peer != node) links = links.With(node, peer, links.Between(node, peer).Crash(End(node, peer), keep));
        return links;
    }

    /// <summary>Replaces the connection between two nodes. All other connections stay as they are.</summary>
    public Links With(int a, int b, Link link) =>
        ReferenceEquals(link, Between(a, b)) ? this : this with { All = All.SetItem(IndexOf(a, b), link) };
}
