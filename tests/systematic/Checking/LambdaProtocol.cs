using Reference.Checking;
using Reference.Checking.Messaging;
using Effect = Reference.Checking.Messaging.Protocol<string, string>.Send;

namespace Reference.Systematic.Checking;

/// <summary>A protocol of three nodes, each of which remembers the one-letter messages that it has received.</summary>
internal sealed class LambdaProtocol(Func<int, Effect[]> start, Func<int, string, Effect[]>? receive = null)
    : TimedProtocol<string, string>(nodes: 3)
{
    private Func<IReadOnlyList<string>, bool> _isWanted = _ => false;

    public override IReadOnlyList<Invariant<IReadOnlyList<string>>> Invariants =>
        [new("NEVER", "the wanted state never occurs", nodes => !_isWanted(nodes))];

    public override IReadOnlyList<int> IdleNodes => [1, 2, 3];

    public static Effect Timer(string message, double seconds) => SetTimer(message, Seconds(seconds));

    public static Effect Cancel(string message) => CancelTimer(message);

    public static TimeSpan Seconds(double seconds) => new((long)Math.Round(seconds * TimeSpan.TicksPerSecond));

    public override Step<string, Effect> Start(int node) => new("", [.. start(node)]);

    public override Step<string, Effect> Receive(int node, string state, int from, string message) =>
        new(state + message, [.. receive?.Invoke(node, message) ?? []]);

    public override string AfterCrash(int node, string state) => state + "↓";

    public override Step<string, Effect> Restart(int node, string state) => new(state + "↑", []);

    /// <summary>Returns whether some run reaches such a state, and draws that run.</summary>
    public bool Reaches(Func<IReadOnlyList<string>, bool> isWanted, TextWriter? output = null)
    {
        _isWanted = isWanted;
        var explored = Explore(output ?? TextWriter.Null, new Bounds(MaxStates: 50_000));
        Assert.Null(explored.Stopped);
        return !explored.Fixpoint;
    }

    /// <summary>Returns every combination of the nodes' states that occurs, in order, and the size of the
    /// search.</summary>
    public (string[] Seen, long States) Search(bool isReduced)
    {
        var seen = new SortedSet<string>(StringComparer.Ordinal);
        _isWanted = nodes =>
        {
            seen.Add(string.Join(' ', nodes));
            return false;
        };
        var explored = ToWorld("lambda").Explore(new(0, isReduced, new(MaxStates: 50_000)));
        Assert.True(explored.Fixpoint);
        return ([.. seen], explored.States);
    }
}
