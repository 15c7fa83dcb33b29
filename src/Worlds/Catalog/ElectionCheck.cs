using Reference.Checking;
using Reference.Checking.Fairness;
using Reference.Worlds.Ensembles;
using Reference.Zab;

namespace Reference.Worlds.Catalog;

/// <summary>Checks whether a leader election among three servers can go on forever.</summary>
/// <param name="Name">The name of the simulation in commands and files.</param>
/// <param name="Faults">Describes the faults of the simulation in words.</param>
/// <param name="Crashes">The maximum number of crashes in one run.</param>
/// <param name="FailsSilently">Whether the best candidate fails without closing its connections.</param>
public sealed record ElectionCheck(string Name, string Faults, int Crashes, bool FailsSilently = false)
{
    public static ElectionCheck OneCrash { get; } =
        new("election-ends-1", "the best candidate may crash or lose its disk", Crashes: 1);

    public static ElectionCheck TwoCrashes { get; } =
        new("election-ends-2", $"{OneCrash.Faults}, and then any server may restart", Crashes: 2);

    public static ElectionCheck SilentFailure { get; } = new("election-ends-silent",
        "the best candidate may lose power, and only one of its voters notices", Crashes: 1, FailsSilently: true);

    internal static ElectionCheck Frozen { get; } =
        new("election-ends-frozen", "the best candidate may freeze, and nobody's link breaks", 1) { Freezes = true };

    private bool Freezes { get; init; }

    public WorldEntry World => WorldEntry.Of(Name, Areas.Zab,
        () => $"every election ends: 3 servers, no limit on votes or timers, {Faults}",
        3, variant => Start(variant.Rules), typeof(Peer));

    /// <summary>Creates an election simulation that the command <c>explore</c> can run. Its servers use the given
    /// protocol rules.</summary>
    public ExploredWorld With(Rules rules) => new(Name, World.About,
        request => Explore(rules, request.Seed, request.Bounds), narrates => World.Unguarded(new(rules, [], narrates)));

    /// <summary>Visits the states of the election, and looks for a livelock or a deadlock.</summary>
    public Exploration Explore(Rules rules, ulong seed, Bounds bounds)
    {
        var start = new Guarded<ElectionWorld>(Start(rules));
        return FairCycles.Explore(new WorldModel<Guarded<ElectionWorld>>(() => start, seed),
            ElectionWorld.Ends.Of<Guarded<ElectionWorld>>(guarded => guarded.World), bounds);
    }

    private ElectionWorld Start(Rules rules) => Freezes
        ? ElectionWorld.StartFreezing(settings => rules.New<Peer>(settings))
        : ElectionWorld.Start(settings => rules.New<Peer>(settings), Crashes) with { FailsSilently = FailsSilently };
}
