using Reference.Checking;
using Reference.Replication.Admission;

namespace Reference.Worlds.Clusters;

/// <summary>One broker starts and reconnects, while an operator points it to either of two ensembles, empties them or
/// the broker's folder, and lets other brokers found a cluster there.</summary>
/// <remarks>A broker without partitions may give a second ensemble the same cluster id. If that one has a topic with
/// the old name, a starting broker can't tell them apart, and only topic ids protect the logs. This world leaves that
/// step out.</remarks>
internal sealed partial record JoiningWorld : IWorld<JoiningWorld>
{
    private const int Start = 0, Stop = 1, Reconnect = 2, CreateTopic = 3, Switch = 4, EmptyEnsemble = 5,
        EmptyFolder = 6, Found = 7, FoundAgain = 8;

    public JoiningWorld(EnsembleCheck rules, int faults) => (Rules, Faults) = (rules, faults);

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "start", "stop", "new session", "create topic", "!other ensemble", "!ensemble emptied", "!folder emptied",
        "!another cluster founded", "!cluster founded again",
    ];

    public static IReadOnlyList<string> Goals { get; } = ["admitted with partitions", "refused"];

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken { get; private init; }

    [NotInFingerprint("it says how a state was reached")]
    public ulong Reached { get; private init; }

    [NotInFingerprint("text for people")]
    public IReadOnlyList<string> Trail { get; private init; } = [];

    [NotInFingerprint("the same in every state of a run")]
    private EnsembleCheck Rules { get; }

    private int Faults { get; init; }

    /// <summary>The ensemble that the broker reaches.</summary>
    private Ensemble Near { get; init; } = new(null, false, false);

    private Ensemble Far { get; init; } = new(null, false, false);

    private bool IsUp { get; init; }

    private string? Cluster { get; init; }

    private bool HasPartitions { get; init; }

    public void Moves(List<Move> moves)
    {
        var isTwin = HasPartitions && !Near.IsOwn && Near.Cluster == Cluster && !IsUp && Near.HasTopic;
        if (!isTwin) moves.Add(new(IsUp ? Reconnect : Start, 0));
        if (IsUp) moves.Add(new(Stop, 0));
        if (IsUp && !HasPartitions && Near.IsJoined) moves.Add(new(CreateTopic, 0));
        if (Faults == 0) return;
        moves.AddRange([new(Switch, 0), new(EmptyEnsemble, 0)]);
        if (!IsUp) moves.Add(new(EmptyFolder, 0));
        if (Near.Cluster is null) moves.Add(new(Found, 0));
        if (Near.Cluster is null && Cluster is not null) moves.Add(new(FoundAgain, 0));
    }

    public JoiningWorld? After(Move move)
    {
        List<Move> possible = [];
        Moves(possible);
        if (!possible.Contains(move)) return null;
        var world = this with { Trail = [move.Name(Kinds)], Faults = move.Kind >= Switch ? Faults - 1 : Faults };
        var (stored, known) = (HasPartitions ? 1 : 0, HasPartitions && Near.HasTopic ? 1 : 0);
        return move.Kind switch
        {
            Start => world.Join(Rules.BeforeStart(Cluster, stored, Near.Cluster, known)),
            Stop => world.Stopped(),
            Reconnect => world.Join(Rules.BeforeSession(Cluster, Near.Cluster, isAnotherZnode: !Near.IsJoined)),
            CreateTopic => world with { HasPartitions = true, Near = Near with { HasTopic = true, IsOwn = true } },
            Switch => world with { Near = Far, Far = Near },
            EmptyEnsemble => world with { Near = new(null, false, false) },
            EmptyFolder => world with
            {
                Cluster = null,
                HasPartitions = false,
                Near = Near with { IsOwn = false },
                Far = Far with { IsOwn = false },
            },
            Found => world with { Near = new($"other {Faults}", HasTopic: true, IsOwn: false) },
            _ => world with { Near = new(Cluster, HasTopic: false, IsOwn: false) },
        };
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(Faults);
        f.Add(Near);
        f.Add(Far);
        f.Add(IsUp);
        f.Add(Cluster);
        f.Add(HasPartitions);
        return f.Value;
    }

    private JoiningWorld Join(EnsembleVerdict verdict)
    {
        var invariant = AdmissionProperties.BrokersUseTheirOwnEnsemble;
        var isAdmitted = verdict == EnsembleVerdict.Right;
        if (HasPartitions && !invariant.Holds((Near.IsOwn, isAdmitted)))
            return this with { Broken = new(invariant.Rule, invariant.Claim, $"{verdict} for {Near}") };
        if (!isAdmitted) return Stopped() with { Reached = Reached | 2 };
        var cluster = Near.Cluster ?? Cluster ?? $"own {Faults}";
        return this with
        {
            IsUp = true,
            Cluster = cluster,
            Near = Near with { Cluster = cluster, IsJoined = true },
            Reached = Reached | (HasPartitions ? 1ul : 0),
        };
    }

    private JoiningWorld Stopped() =>
        this with { IsUp = false, Near = Near with { IsJoined = false }, Far = Far with { IsJoined = false } };

    /// <param name="Cluster">The cluster id, or null if the ensemble is empty.</param>
    /// <param name="HasTopic">Whether it has a topic with the name of the broker's.</param>
    /// <param name="IsOwn">Whether that is the topic of the broker's partitions.</param>
    /// <param name="IsJoined">Whether the running broker has started with it.</param>
    private sealed partial record Ensemble(string? Cluster, bool HasTopic, bool IsOwn, bool IsJoined = false)
        : IFingerprinted;
}
