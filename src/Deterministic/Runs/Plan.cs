using System.Text.Json.Serialization;

namespace Reference.Deterministic.Runs;

/// <summary>The kinds of faults that can hit a simulated machine.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<FaultKind>))]
public enum FaultKind
{
    Kill, Shutdown, Pause, PowerLoss, EmptyDisk, RottenDisk, FullDisk, StalledDisk, OneWayLink, Isolation, Reset,
    ClockJump,
}

/// <summary>A fault that hits one machine for a while.</summary>
/// <param name="AtMs">When the fault begins, counted from the moment when all clients work.</param>
/// <param name="LastsMs">How long the fault lasts.</param>
/// <param name="Kind">What happens.</param>
/// <param name="Machine">Machines 1 to 3 run the ensemble, 4 to 6 run the brokers, and 7 runs the clients.</param>
/// <param name="Other">For a one-way link, the machine that no longer gets the first machine's packets.</param>
public sealed record Fault(int AtMs, int LastsMs, FaultKind Kind, int Machine, int Other = 0);

/// <summary>Determines one run of a simulated cluster completely.</summary>
/// <param name="Seed">The seed of all delays, and of the random choices of servers, clients and disks.</param>
/// <param name="Minutes">For how many simulated minutes the clients work before the cluster must recover.</param>
/// <param name="BrokersFlush">Whether brokers flush each record before they acknowledge it.</param>
/// <param name="Faults">The faults. Each fault begins and ends in the same minute.</param>
public sealed record Plan(int Seed, int Minutes, bool BrokersFlush, ImmutableArray<Fault> Faults)
{
    public const int MinuteMs = 60_000, PerKind = Chaos.FaultPlan.PerKind, Servers = 2 * PerKind, Clients = Servers + 1;
    private const int MinutesOfRun = 10, SeedsOfAttempt = 3;

    /// <summary>Divides the simulated minutes into runs of at most ten minutes, and draws their faults.</summary>
    public static IEnumerable<Plan> Draw(int seed, int minutes)
    {
        var random = new Random(seed);
        foreach (var run in Enumerable.Range(0, minutes).Chunk(MinutesOfRun))
            yield return new(random.Next(1_000_000_000), run.Length, random.Next(2) == 0,
                [.. Enumerable.Range(0, run.Length).SelectMany(minute => FaultsOf(minute, random))]);
    }

    public static string NameOf(int machine) =>
        machine == Clients ? "clients" : machine <= PerKind ? $"server {machine}" : $"broker {machine - PerKind}";

    /// <summary>Returns plans with fewer minutes or fewer faults, the boldest first. Each plan comes with several
    /// seeds, because the removal of a fault changes all later delays.</summary>
    public IEnumerable<Plan> Simpler() =>
        Enumerable.Range(0, SeedsOfAttempt).SelectMany(more => Smaller().Select(p => p with { Seed = Seed + more }));

    private IEnumerable<Plan> Smaller()
    {
        if (!Faults.IsEmpty) yield return this with { Minutes = 1, Faults = [] };
        var minutes = Enumerable.Range(0, Minutes > 1 ? Minutes : 0).Reverse().ToList();
        foreach (var minute in minutes) yield return Only([minute]);
        foreach (var minute in minutes) yield return Only([.. minutes.Except([minute]).Order()]);
        foreach (var fault in Faults) yield return this with { Faults = Faults.Remove(fault) };
    }

    private Plan Only(int[] minutes) => this with
    {
        Minutes = minutes.Length,
        Faults = [.. minutes.SelectMany((old, now) => Faults.Where(fault => fault.AtMs / MinuteMs == old)
            .Select(fault => fault with { AtMs = fault.AtMs + (now - old) * MinuteMs }))],
    };

    /// <summary>Draws the faults of one minute. Either the same fault hits a group of machines at once, or up to four
    /// faults follow each other closely, so that they hit a cluster that is still recovering.</summary>
    private static IEnumerable<Fault> FaultsOf(int minute, Random random)
    {
        var at = minute * MinuteMs + random.Next(11_000, 14_000);
        if (random.Next(6) > 0)
            return Enumerable.Range(0, random.Next(1, 5)).Select(_ =>
                One(at += Time(6000), Any(Enum.GetValues<FaultKind>()), random.Next(1, Servers + 1)));
        var kind = Any([FaultKind.Kill, FaultKind.Shutdown, FaultKind.PowerLoss, FaultKind.PowerLoss]);
        var (first, count) = Any([(1, PerKind), (PerKind + 1, PerKind), (1, Servers)]);
        return Enumerable.Range(first, count).Select(machine => One(at, kind, machine));

        T Any<T>(T[] choices) => choices[random.Next(choices.Length)];
        int Time(int mostMs) => random.Next(Any([mostMs / 50, mostMs / 15, mostMs / 5, mostMs]));
        Fault One(int atMs, FaultKind what, int machine) => new(atMs, Time(15_000), what,
            what == FaultKind.RottenDisk ? machine % PerKind + 1 : machine,
            what == FaultKind.OneWayLink ? (machine + random.Next(Servers)) % Clients + 1 : 0);
    }
}
