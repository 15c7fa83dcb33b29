namespace Reference.Chaos;

/// <summary>The kinds of faults.</summary>
public enum FaultKind
{
    /// <summary>The process is killed with SIGKILL, and restarted later. After the restart, the process continues with
    /// the data on its disk.</summary>
    Kill,

    /// <summary>The process is paused with SIGSTOP, and resumed later. It keeps its connections and its memory, but
    /// other processes can believe that it is dead.</summary>
    Pause,

    /// <summary>Like <see cref="Kill"/>, but one of the broker's log folders is empty at the restart.</summary>
    LoseFolder,
}

/// <summary>A fault that kills or pauses one process for a while.</summary>
/// <param name="Process">The index of the process: 0 to 2 are the ensemble servers, 3 to 5 the brokers.</param>
/// <param name="Kind">Whether the process is killed or paused.</param>
/// <param name="AfterMs">The time of the fault, in milliseconds from the start of the attack.</param>
/// <param name="LastsMs">How long the process is down or paused, in milliseconds.</param>
public sealed record Fault(int Process, FaultKind Kind, int AfterMs, int LastsMs)
{
    /// <summary>For <see cref="FaultKind.LoseFolder"/>, the index of the folder in <c>log.dirs</c>.</summary>
    public int Folder { get; init; }
}

/// <summary>A group of faults, which can overlap in time. After the group, there is a pause without faults.</summary>
/// <param name="Faults">The faults, with at most one for each process.</param>
/// <param name="RestMs">The length of the pause in milliseconds. Some pauses are so short that the next attack hits
/// servers that are still recovering.</param>
public sealed record Attack(ImmutableArray<Fault> Faults, int RestMs)
{
    /// <summary>Whether a majority of the ensemble servers and a majority of the brokers keep running despite the
    /// injected faults. If so, the cluster should continue to serve clients.</summary>
    public bool IsSurvivable =>
        Faults.Count(f => f.Process < FaultPlan.PerKind) <= 1 && Faults.Count(f => f.Process >= FaultPlan.PerKind) <= 1;
}

/// <summary>Chooses the faults of a run at random. The same seed gives the same faults in the same order.</summary>
public static class FaultPlan
{
    /// <summary>The number of ensemble servers, and also the number of brokers.</summary>
    public const int PerKind = 3;

    private const int AtOnceMs = 0, SpreadMs = 1500, LongestMs = 8000;

    /// <summary>Each entry says how many ensemble servers and how many brokers fail at the same time. <c>Weight</c> is
    /// the probability, in percent, that the entry is chosen.</summary>
    private static readonly (int Servers, int Brokers, int Weight)[] Sizes =
        [(0, 1, 28), (1, 0, 22), (1, 1, 22), (0, 2, 6), (0, 3, 4), (2, 0, 6), (3, 0, 3), (2, 2, 3), (3, 3, 6)];

    /// <summary>Returns an endless sequence of random faults to inject into the cluster's processes.</summary>
    public static IEnumerable<Attack> Draw(int seed)
    {
        var random = new Random(seed);
        while (true) yield return Next(random);
    }

    /// <summary>Returns the faults for brokers with a number of log folders. If they have several, one broker loses a
    /// folder in the first attack, and in half of its later kills.</summary>
    /// <remarks>It is always the same broker, because an acknowledged record is only sure to be on two.</remarks>
    public static IEnumerable<Attack> Draw(int seed, int logDirs)
    {
        if (logDirs == 1) return Draw(seed);
        var random = new Random(~seed);
        var victim = PerKind + random.Next(PerKind);
        var first = new Attack([Lose(new(victim, FaultKind.Kill, AtOnceMs, random.Next(SpreadMs)))], Rest(random));
        return Draw(seed).Select(attack => attack with { Faults = [.. attack.Faults.Select(Worsen)] }).Prepend(first);

        Fault Worsen(Fault fault) =>
            fault.Process == victim && fault.Kind == FaultKind.Kill && random.Next(2) == 0 ? Lose(fault) : fault;

        Fault Lose(Fault kill) => kill with { Kind = FaultKind.LoseFolder, Folder = random.Next(logDirs) };
    }

    private static Attack Next(Random random)
    {
        var (servers, brokers) = Size(random.Next(100));
        var atOnce = random.Next(2) == 0;
        var faults = Some(random, servers).Concat(Some(random, brokers).Select(b => PerKind + b))
            .Select(process => One(random, process, atOnce)).ToImmutableArray();
        return new(faults, Rest(random));
    }

    private static (int Servers, int Brokers) Size(int draw)
    {
        foreach (var (servers, brokers, weight) in Sizes)
        {
            if (draw < weight) return (servers, brokers);
            draw -= weight;
        }
        throw new InvalidOperationException("the weights don't add up to a hundred");
    }

    private static IEnumerable<int> Some(Random random, int count)
    {
        int[] all = [.. Enumerable.Range(0, PerKind)];
        random.Shuffle(all);
        return all.Take(count).Order();
    }

    private static Fault One(Random random, int process, bool atOnce)
    {
        var kind = random.Next(5) < 3 ? FaultKind.Kill : FaultKind.Pause;
        var after = random.Next(SpreadMs);
        var lasts = random.Next(4) == 0 ? 0 : random.Next(LongestMs);
        return new(process, kind, atOnce ? AtOnceMs : after, kind == FaultKind.Pause ? Math.Max(lasts, 50) : lasts);
    }

    private static int Rest(Random random) => random.Next(10) switch
    {
        < 3 => random.Next(300),
        < 8 => 1000 + random.Next(5000),
        _ => 6000 + random.Next(6000),
    };
}
