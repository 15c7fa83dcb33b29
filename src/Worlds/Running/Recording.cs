using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Reference.Checking;
using Reference.Checking.Playing;

namespace Reference.Worlds.Running;

/// <summary>A cluster that runs in simulated time, with its recent past.</summary>
/// <remarks>Of older times, it keeps only what a reader did and when. That is enough to repeat the whole run.</remarks>
public sealed class Recording
{
    public const string Zab = "running-zab", Partition = "running-partition", Group = "running-group",
        Sessions = "running-sessions", Transactions = "running-transactions", TwoGroups = "running-two-groups",
        FiveServers = "running-five-servers";

    /// <summary>How far the diagram reaches back, in milliseconds.</summary>
    public const int PastMs = 12_000;

    private const int StepsKept = 120, NewsKept = 6;

    private readonly Queue<(ClockedCluster Before, Move Move)> _steps = [];
    private readonly List<(Move Move, int Times)> _older = [];
    private readonly SortedList<long, Mark> _marks = [];
    private readonly List<Mark> _news = [];
    private ClockedCluster _cluster;
    private ClockedCluster? _next;

    /// <exception cref="InvalidDataException">No cluster has this name.</exception>
    public Recording(string world)
    {
        World = world;
        _cluster = world == Zab ? new ClockedEnsemble(servers: 3) : OtherCluster(world);
        Collect(_cluster.Marks);
    }

    private Recording(Recording other, ClockedCluster cluster) =>
        (World, _cluster, _older) = (other.World, cluster, [.. other._older]);

    public string World { get; }

    public long NowMs { get; private set; }

    /// <summary>When the next step will happen, unless the reader does something.</summary>
    public long NextMs => Next.Now;

    /// <summary>The marks of the last <see cref="PastMs"/>, oldest first.</summary>
    public IList<Mark> Marks => _marks.Values;

    /// <summary>The last marks with news, oldest first. Of several commits in a row, only the last one stays.</summary>
    public IReadOnlyList<Mark> News => _news;

    /// <summary>What the last step did, in sentences without their full stops.</summary>
    public IEnumerable<string> Sentences => _cluster.Sentences;

    public Broken? Broken => _cluster.Broken;

    /// <summary>Null unless the cluster allows a <see cref="Deed.SwitchElection"/>.</summary>
    public bool? ElectsAsZooKeeper => (_cluster as ClockedEnsemble)?.ElectsAsZooKeeper;

    /// <summary>The moves before those of <see cref="Recent"/>, such as <c>0x57_2.1.0.80_0x9</c>. An <c>x</c> repeats a
    /// move.</summary>
    public string Past => _older.Aggregate(new StringBuilder(), (text, run) => text
        .Append(text.Length > 0 ? "_" : "").Append(MoveText.Write([run.Move]))
        .Append(run.Times > 1 ? $"x{run.Times}" : "")).ToString();

    private ClockedCluster Next => _next ??= _cluster.Play(Deed.Wait.At())!;

    public static bool Runs(string world) =>
        world is Zab or FiveServers or Partition or Group or TwoGroups or Sessions or Transactions;

    /// <summary>Reads the moves of <see cref="Past"/> one by one, because there may be very many.</summary>
    /// <exception cref="InvalidDataException">The text isn't a list of moves.</exception>
    public static (IEnumerable<Move> Moves, long Count) ReadPast(string text)
    {
        List<(Move Move, int Times)> runs = [];
        foreach (var part in text.Split('_', StringSplitOptions.RemoveEmptyEntries))
        {
            var (halves, times) = (part.Split('x', 2), 1);
            if (MoveText.Read(halves[0]) is not [var move]
                || (halves is [_, var count] && !int.TryParse(count, NumberStyles.None, null, out times)))
                throw new InvalidDataException($"'{part}' isn't a step of a run");
            runs.Add((move, times));
        }
        return (runs.SelectMany(run => Enumerable.Repeat(run.Move, run.Times)), runs.Sum(run => (long)run.Times));
    }

    public Picture Draw() => _cluster.Draw(NowMs);

    public bool MayFail(int node) => _cluster.MayFail(node);

    public void RunUntil(long timeMs)
    {
        while (NextMs <= timeMs) Enter(Deed.Wait.At(), Next);
        NowMs = Math.Max(NowMs, timeMs);
    }

    /// <summary>Does something at the present time. Returns false if it is impossible.</summary>
    public bool Do(Move deed) => Replay(deed with { Detail = (int)(NowMs - _cluster.Now) });

    /// <summary>Repeats a recorded move, with the time that passed before it. Returns false if it is
    /// impossible.</summary>
    public bool Replay(Move move)
    {
        if ((move == Deed.Wait.At() ? Next : _cluster.Play(move)) is not { } after) return false;
        Enter(move, after);
        return true;
    }

    /// <summary>Returns the recent steps as a run that a reader can step through.</summary>
    public Moment Recent() => Moment.First(_steps.TryPeek(out var first) ? first.Before : _cluster, c => c.Broken)
        .After(_steps.Select(step => step.Move));

    /// <summary>Makes all steps so far a part of <see cref="Past"/>.</summary>
    public void ForgetRecent()
    {
        while (_steps.Count > 0) ForgetStep();
    }

    /// <summary>Returns a recording that goes on from a moment of <see cref="Recent"/>, or of a branch of it.</summary>
    public Recording From(Moment moment)
    {
        var resumed = new Recording(this, _steps.TryPeek(out var first) ? first.Before : _cluster);
        resumed.NowMs = resumed._cluster.Now;
        resumed.Collect([.. resumed._cluster.Marks.Union(resumed._cluster.Lasting)]);
        foreach (var step in moment.Path().Skip(1)) resumed.Replay(step.Move);
        return resumed;
    }

    /// <summary>The page runs ZAB before it has loaded the other cores, so only this method may name their hosts.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static ClockedCluster OtherCluster(string world) => world switch
    {
        FiveServers => new ClockedEnsemble(servers: 5, electsAsZooKeeper: true),
        Partition => new ClockedPartition(),
        Group => new ClockedGroup(members: 3, partitions: 6),
        TwoGroups => new ClockedGroup(members: 2, partitions: 4, readers: 2),
        Sessions => new ClockedSessions(),
        Transactions => new ClockedTransactions(),
        _ => throw new InvalidDataException($"there is no simulation with the name {world}"),
    };

    private void Enter(Move move, ClockedCluster after)
    {
        _steps.Enqueue((_cluster, move));
        (_cluster, _next, NowMs) = (after, null, after.Now);
        if (_steps.Count > StepsKept) ForgetStep();
        Collect(after.Marks);
    }

    private void ForgetStep()
    {
        var move = _steps.Dequeue().Move;
        if (_older is [.., var last] && last.Move == move) _older[^1] = (move, last.Times + 1);
        else _older.Add((move, 1));
    }

    private void Collect(IReadOnlyList<Mark> marks)
    {
        foreach (var mark in marks)
        {
            _marks[mark.Id] = mark;
            if (mark.News is null) continue;
            if (_news is [.., var last]
                && (last.News == mark.News || (last.Kind == MarkKind.Commit && mark.Kind == MarkKind.Commit)))
                _news.RemoveAt(_news.Count - 1);
            _news.Add(mark);
            if (_news.Count > NewsKept) _news.RemoveAt(0);
        }
        for (var i = 0; i < _marks.Count && _marks.GetValueAtIndex(i) is var old && old.AtMs < NowMs - PastMs; i++)
            if (old.EndMs < NowMs - PastMs) _marks.RemoveAt(i--);
    }
}
