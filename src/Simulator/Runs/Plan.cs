using System.Text.Json.Serialization;

namespace Reference.Deterministic.Runs;

/// <summary>The kinds of faults that can hit a simulated machine.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<FaultKind>))]
public enum FaultKind
{
    Kill, Shutdown, Pause, PowerLoss, EmptyDisk, RottenDisk, FullDisk, StalledDisk, OneWayLink, Isolation, Reset,
    ClockJump, CrawlingDisk, Refusal, Unreachable, Severance, DeadLinks, ThinLinks, AtCall, SlowMove, Operator,
    PartialNetwork, WrongMtu,
}

/// <summary>A fault that hits one machine for a while.</summary>
/// <param name="AtMs">When the fault begins, in milliseconds after all clients have started.</param>
/// <param name="LastsMs">How long the fault lasts.</param>
/// <param name="Kind">The kind of fault.</param>
/// <param name="Machine">The affected machine: 1 to 3 are ensemble servers, and 4 to 6 are brokers. The clients run on
/// machine 7, and further ensemble servers on machines 8 and 9.</param>
/// <param name="Other">If a link fails in one direction, the machine that gets no packets from <c>Machine</c>. For an
/// isolation, a machine that it spares.</param>
public sealed record Fault(int AtMs, int LastsMs, FaultKind Kind, int Machine, int Other = 0)
{
    /// <summary>If set, the fault waits briefly for this protocol event (see <see cref="EventTriggers"/>), and then
    /// hits the machine on which it occurred.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Cue { get; init; }

    /// <summary>
    /// Whether this fault starts only after the previous fault has started, and ends that previous fault.
    /// </summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool Relieves { get; init; }

    /// <summary>The call at which a fault of the kind <see cref="FaultKind.AtCall"/> begins, on any machine.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IoFault? Trap { get; init; }

    /// <summary>What a fault of the kind <see cref="FaultKind.Operator"/> does, once the last one has ended.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal OperatorProcedure? Procedure { get; init; }

    /// <summary>If set, a <see cref="FaultKind.FullDisk"/> hits only this folder, as if it had its own disk.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Folder { get; init; }

    /// <summary>The working links of a <see cref="FaultKind.PartialNetwork"/>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Links { get; init; }
}

/// <summary>Contains all inputs of one run of a simulated cluster. The same inputs always give the same run.</summary>
/// <param name="Seed">The seed of all delays, and of the random choices of servers, clients and disks.</param>
/// <param name="Minutes">For how many minutes there are faults, before the cluster must recover.</param>
/// <param name="BrokersFlush">Whether brokers flush each record before they acknowledge it, as they do by default.
/// Otherwise they flush as Kafka does.</param>
/// <param name="Faults">The faults to inject. Each fault begins and ends in the same simulated minute.</param>
public sealed record Plan(int Seed, int Minutes, bool BrokersFlush, ImmutableArray<Fault> Faults)
{
    public const int MinuteMs = 60_000, PerKind = Chaos.FaultPlan.PerKind, Servers = 2 * PerKind, Clients = Servers + 1;
    internal const int FourthServer = Clients + 1, FifthServer = Clients + 2;
    private const int MinutesPerRun = 2, SeedsPerAttempt = 3, SlowDisksOneIn = 20, MaxSlownessMs = 100;
    private const int DisastersPerRun = 3;

    /// <summary>
    /// The later kinds of fault must last long, or begin at a call, so bursts don't use them.
    /// </summary>
    internal static readonly FaultKind[] BriefKinds = Enum.GetValues<FaultKind>()[..(int)FaultKind.CrawlingDisk];

    /// <summary>An extra delay, in milliseconds, that is added to every disk flush on the brokers throughout the
    /// run.</summary>
    public int DiskSlownessMs { get; init; }

    /// <summary>Whether each broker has two log folders. The fault <see cref="FaultKind.EmptyDisk"/> then empties one
    /// of them.</summary>
    public bool HasTwoLogDirs { get; init; }

    /// <summary>
    /// The run's workload and features. If null, it has default timeouts and a few slow, ordinary clients.
    /// </summary>
    [JsonInclude]
    internal SwarmConfig? Mix { get; init; }

    /// <summary>Whether a client also writes to topics with Kafka's default settings.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool HasDefaultTopics { get; init; }

    /// <summary>The disasters with which the run ends, after all other checks.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal DisasterKind[]? Disasters { get; init; }

    /// <summary>The run's only bug, if any: an id from the zoo, or one of the simulator's planted bugs.</summary>
    [JsonInclude]
    internal string? Bug { get; init; }

    /// <summary>Divides the given simulated time into runs of at most two minutes, and chooses random clients, settings
    /// and faults for each run.</summary>
    public static IEnumerable<Plan> Draw(int seed, int minutes)
    {
        var random = new Random(seed);
        var traps = new IoFaultPicker(random);
        foreach (var run in Enumerable.Range(0, minutes).Chunk(MinutesPerRun))
        {
            var runSeed = random.Next(1_000_000_000);
            var mix = SwarmConfig.Draw(random, run[0] / MinutesPerRun);
            var faults = mix.Focus switch
            {
                FaultFocus.Calm => Enumerable.Range(0, run.Length).SelectMany(minute => FaultsOf(minute, random))
                    .Concat(traps.AmongBursts(mix.Shape, run.Length)),
                FaultFocus.HalfDead when mix.HasFiveVoters => LastingFaults.PartialNetworks(run.Length, random),
                FaultFocus.HalfDead => LastingFaults.Draw(run.Length, random)
                    .Where(f => mix.Nodes != RoleLayout.Combined || IsBroker(f.Machine)),
                FaultFocus.Calls => traps.Alone(mix.Shape, run.Length),
                _ => new FaultBursts(mix, random).Draw(run.Length).Concat(traps.AmongBursts(mix.Shape, run.Length)),
            };
            var hasTwoLogDirs =
                mix.Shape != ClusterShape.NoBrokers && runSeed % (mix.Focus == FaultFocus.Calls ? 2 : 3) == 0;
            if (hasTwoLogDirs && !mix.LivesWithFaults) faults = faults.Concat(SlowMoves(run.Length, random));
            if (mix is { Focus: FaultFocus.Ensemble, HasOperator: false })
                faults = faults.Concat(LongStalls(run.Length));
            if (mix is { Focus: FaultFocus.Ensemble, HasFiveVoters: true })
                faults = faults.Concat(LastingFaults.PartialNetworks(run.Length, random));
            if (mix.HasOperator) faults = faults.Concat(Procedures(mix, run.Length, new(runSeed)));
            yield return new(runSeed, run.Length, random.Next(4) < 3, [.. faults])
            {
                Mix = mix,
                DiskSlownessMs = random.Next(SlowDisksOneIn) == 0 ? random.Next(MaxSlownessMs) : 0,
                HasTwoLogDirs = hasTwoLogDirs,
                Disasters = mix is { LivesWithFaults: true, EndsInOverload: false }
                    ? DisastersOf(mix, hasTwoLogDirs, new(runSeed)) : null,
            };
        }
    }

    public static string NameOf(int machine) =>
        machine == Clients ? "clients" : $"{(IsBroker(machine) ? "broker" : "server")} {IdOf(machine)}";

    internal static bool IsBroker(int machine) => machine is > PerKind and <= Servers;

    /// <summary>Returns the id of a machine's broker or ensemble server.</summary>
    internal static int IdOf(int machine) =>
        machine > Clients ? machine - Clients + PerKind : IsBroker(machine) ? machine - PerKind : machine;

    internal static int MachineOfServer(int id) => id > PerKind ? id - PerKind + Clients : id;

    /// <summary>Returns the machines that run a broker or an ensemble server.</summary>
    internal static IEnumerable<int> MachinesOf(SwarmConfig? mix) => Enumerable.Range(1, Servers)
        .Where(machine => IsBroker(machine) ? mix?.Shape != ClusterShape.NoBrokers
            : machine == 1 || mix?.Shape != ClusterShape.OneEnsembleServer)
        .Concat(mix is { Fourth: not FourthServerRole.None } ? [FourthServer] : [])
        .Concat(mix is { HasFiveVoters: true } ? [FifthServer] : []);

    /// <summary>With combined nodes, the brokers' machines also stand for those of the ensemble.</summary>
    internal int HostOf(int machine) =>
        Mix is { Nodes: RoleLayout.Combined } && machine is > 0 and <= PerKind ? machine + PerKind : machine;

    /// <summary>Returns simplified versions of this plan of faults, for example with a fault removed. Each version is
    /// returned with several random seeds, because a simplification changes the timing and can hide a bug.</summary>
    public IEnumerable<Plan> Simpler() =>
        Enumerable.Range(0, SeedsPerAttempt).SelectMany(more => Smaller().Select(p => p with { Seed = Seed + more }));

    private IEnumerable<Plan> Smaller()
    {
        if (Disasters is not null && Minutes > 0) yield return this with { Minutes = 0, Faults = [] };
        foreach (var disaster in Disasters ?? [])
            yield return this with { Disasters = [.. Disasters!.Except([disaster])] };
        if (!Faults.IsEmpty) yield return this with { Minutes = 1, Faults = [] };
        var minutes = Enumerable.Range(0, Minutes > 1 ? Minutes : 0).Reverse().ToList();
        foreach (var minute in minutes) yield return Only([minute]);
        foreach (var minute in minutes) yield return Only([.. minutes.Except([minute]).Order()]);
        for (var size = (Faults.Length + 1) / 2; size > 0; size /= 2)
            foreach (var chunk in Faults.Chunk(size).Reverse())
                yield return this with { Faults = Faults.RemoveRange(chunk) };
        if (Mix is { Visitors: not 0 }) yield return this with { Mix = Mix with { Visitors = 0 } };
        if (Mix is { IsSecured: true }) yield return this with { Mix = Mix with { IsSecured = false } };
        if (Mix is { HasSlowLinks: true }) yield return this with { Mix = Mix with { HasSlowLinks = false } };
        if (DiskSlownessMs > 0) yield return this with { DiskSlownessMs = 0 };
        if (HasTwoLogDirs && Faults.All(fault => fault.Kind != FaultKind.SlowMove))
            yield return this with { HasTwoLogDirs = false };
    }

    private Plan Only(int[] minutes) => this with
    {
        Minutes = minutes.Length,
        Faults = [.. minutes.SelectMany((old, now) => Faults.Where(fault => fault.AtMs / MinuteMs == old)
            .Select(fault => fault with { AtMs = fault.AtMs + (now - old) * MinuteMs }))],
    };

    /// <summary>Spreads all procedures over a run. Those of one minute concern the same server.</summary>
    private static IEnumerable<Fault> Procedures(SwarmConfig mix, int minutes, Random random)
    {
        var (all, machines) = (Enum.GetValues<OperatorProcedure>(), random.GetItems([.. MachinesOf(mix)], minutes));
        random.Shuffle(all);
        return all.Select((procedure, i) =>
            new Fault(i % minutes * MinuteMs, 0, FaultKind.Operator, machines[i % minutes]) { Procedure = procedure });
    }

    private static DisasterKind[] DisastersOf(SwarmConfig mix, bool hasTwoLogDirs, Random random) =>
        mix.Shape == ClusterShape.NoBrokers ? [DisasterKind.RestoreColdBackup, DisasterKind.RestoreHotBackup]
        : [.. Enum.GetValues<DisasterKind>().Where(disaster => hasTwoLogDirs || disaster != DisasterKind.FailFolder)
            .OrderBy(_ => random.Next()).Take(DisastersPerRun)];

    /// <summary>These follow a minute's bursts, amid which a server seldom lives to see a stall's deadline.</summary>
    private static IEnumerable<Fault> LongStalls(int minutes) =>
        from minute in Enumerable.Range(0, minutes)
        select new Fault(minute * MinuteMs + 46_000, 5000, FaultKind.StalledDisk, PerKind - minute);

    private static IEnumerable<Fault> SlowMoves(int minutes, Random random) =>
        from minute in Enumerable.Range(0, minutes)
        from broker in Enumerable.Range(PerKind + 1, PerKind)
        select new Fault(minute * MinuteMs + random.Next(20_000), 8000, FaultKind.SlowMove, broker);

    /// <summary>Chooses random faults for one simulated minute. Either one kind of fault hits several machines at once,
    /// or up to four faults happen in quick succession.</summary>
    private static IEnumerable<Fault> FaultsOf(int minute, Random random)
    {
        var at = minute * MinuteMs + random.Next(11_000, 14_000);
        if (random.Next(6) > 0)
            return Enumerable.Range(0, Any([1, 1, 1, 2, 3, 4])).Select(_ =>
                One(at += Time(6000), Any(BriefKinds), random.Next(1, Servers + 1)));
        var kind = Any([FaultKind.Kill, FaultKind.Shutdown, FaultKind.PowerLoss, FaultKind.PowerLoss]);
        var (first, count) = Any([(1, PerKind), (PerKind + 1, PerKind), (1, Servers)]);
        return Enumerable.Range(first, count).Select(machine => One(at, kind, machine));

        T Any<T>(T[] choices) => choices[random.Next(choices.Length)];
        int Time(int maxMs) => random.Next(Any([maxMs / 50, maxMs / 15, maxMs / 5, maxMs]));
        Fault One(int atMs, FaultKind what, int machine) => new(atMs, Time(15_000), what, machine,
            what == FaultKind.OneWayLink ? (machine + random.Next(Servers)) % Clients + 1 : 0);
    }
}
