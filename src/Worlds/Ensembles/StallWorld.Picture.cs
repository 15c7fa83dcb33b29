using Reference.Checking;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Ensembles;

/// <summary>Shows the simulation to a user, and lets the user choose its events.</summary>
internal sealed partial record StallWorld : IPlayable<StallWorld>, IComparableWorld<StallWorld>
{
    ulong IComparableWorld<StallWorld>.StateHash => Fingerprint(0);

    public Picture Draw()
    {
        var picture = Ensemble.Draw();
        return picture with
        {
            Caption = (Hung == None ? "" : $"The disk of server {Hung + 1} hangs. ")
                + (IsCrawling ? "All disks crawl. " : "") + (Uncut == None ? "" : $"The link {CutLink(Uncut)} is cut. ")
                + (Waited == 0 ? $"The last commit is {Applied}." : $"No commit for {Words.Count(Waited, "tick")}."),
        };
    }

    public string Dump() => Ensemble.Dump();

    public IEnumerable<Move> Offer() => this.ListMoves();

    public StallWorld? Play(Move move) => After(move);

    public Choice Describe(Move move) => CauseOf(move).Choice;

    public Verdict? Explain() => Breach?.Verdict ?? Ensemble.Explain();

    public IEnumerable<RunEvent> Tell(StallWorld before, Move move, int number) =>
        StepComparison.Describe(before, move, this, number);

    public Cause CauseOf(Move move)
    {
        var node = move.Owner + 1;
        return move.Kind switch
        {
            Tick => new(
                new(ChoiceKind.Act, node, $"A tick passes{(move.Detail == 0 ? "" : $" (order {move.Detail})")}"),
                new DiagramRow(node, $"tick {Now + 1}")),
            Hang => Fault($"The disk of server {node} hangs", "disk hangs"),
            Restart => Fault($"Server {node} is restarted", "restarts"),
            Cut => Fault($"The link {CutLink(move.Owner)} is cut", $"link {CutLink(move.Owner)} is cut"),
            Crawl => Fault("All disks begin to crawl", "all disks crawl"),
            _ => new(new(ChoiceKind.Act, node, "All disks and links work again"), new DiagramRow(node, "faults end")),
        };

        Cause Fault(string sentence, string row) =>
            new(new(ChoiceKind.OtherFault, node, sentence), new DiagramRow(node, row, IsFault: true));
    }

    StallWorld IComparableWorld<StallWorld>.WithoutBugs()
    {
        var setup = new ZabSetup(Servers, 0, 0, Ensemble.Setup.Proposals, 0, settings => new(settings))
        {
            Invariants = Ensemble.Setup.Invariants,
        };
        return this with { Ensemble = Ensemble with { Setup = setup } };
    }

    StallWorld? IComparableWorld<StallWorld>.Force(Move move) => After(move);

    IEnumerable<DiagramRow> IComparableWorld<StallWorld>.ChangesSince(StallWorld before) => Rows;

    private static string CutLink(int uncut) => string.Join('–', Enumerable.Range(1, Servers).Except([uncut + 1]));

    private Verdict NoProgress(int limit) => new("A healthy majority commits nothing.",
        new("Two servers reach each other, and their disks work.", $"So writes must resume within {limit} ticks."),
        new($"Yet nothing has been committed for {Waited} ticks.",
            Hung == None ? "" : $"They keep waiting for server {Hung + 1}, whose disk hangs.", Hung + 1));
}
