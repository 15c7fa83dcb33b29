using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Admission;
using Reference.Replication.Controllers;

namespace Reference.Worlds.Clusters;

/// <summary>One broker admits the requests of controllers, which make it lead a topic, delete the topic and create it
/// again. Each step of the broker takes its time, and so does its write to the ensemble.</summary>
/// <remarks>A controller sends one request at a time, and repeats it if its connection breaks. The old copy may still
/// arrive. A later controller starts with the complete metadata. It may also have moved the partition away and replaced
/// the topic, while the broker heard nothing.</remarks>
internal sealed partial record OrderWorld : IWorld<OrderWorld>
{
    private const int Send = 0, Arrive = 1, Work = 2, BeginWrite = 3, EndWrite = 4, Break = 5, Elect = 6, Replace = 7,
        Forge = 8;

    private const int Forged = int.MaxValue;
    private const ulong Recreated = 1, Refused = 2, Orphaned = 4;

    private static readonly PartitionId Partition = new("t", 0);
    private static readonly TopicUuid First = new(1, 1), Second = new(2, 2);
    private static readonly BrokerEpoch Mine = new(1);

    private static readonly Invariant<(bool IsAwaited, ErrorCode Error)> Availability = new("CTRL-LIVE-3",
        "a broker obeys the request that the latest controller waits for",
        at => !at.IsAwaited || at.Error == ErrorCode.None);

    private static readonly Invariant<(bool IsBusy, bool IsAwaited)> Responsiveness = new("CTRL-LIVE-3",
        "a broker responds to every request of a controller", at => at.IsBusy || !at.IsAwaited);

    public OrderWorld(OrderGate gate, int faults) => (Gate, Faults) = (gate, faults);

    private enum Job { Metadata, Lead, Delete, Done }

    public static IReadOnlyList<string> Kinds { get; } =
    [
        "controller sends", "order arrives", "broker works", "leader writes", "store takes write", "!connection breaks",
        "!new controller", "!topic replaced meanwhile", "!forged order",
    ];

    public static IReadOnlyList<string> Goals { get; } = ["created again", "an order refused", "an orphan stopped"];

    [NotInFingerprint("a run ends when an invariant is broken")]
    public Broken? Broken { get; private init; }

    [NotInFingerprint("it says how a state was reached")]
    public ulong Reached { get; private init; }

    [NotInFingerprint("text for people")]
    public IReadOnlyList<string> Trail { get; private init; } = [];

    [NotInFingerprint("the same in every state of a run")]
    private OrderGate Gate { get; }

    private int Faults { get; init; }

    private int Epoch { get; init; } = 1;

    private int Sent { get; init; }

    private TopicUuid Topic { get; init; } = First;

    /// <summary>What the controller does next, once the broker has its first metadata.</summary>
    private Job Next { get; init; } = Job.Lead;

    private bool IsIntroduced { get; init; }

    private long Awaited { get; init; }

    /// <summary>How many requests have arrived, and have no response yet.</summary>
    private int Unanswered { get; init; }

    private ImmutableArray<ArrivedOrder> InFlight { get; init; } = [];

    private GateState State { get; init; } = GateState.Initial;

    private ImmutableArray<GateEffect> Pending { get; init; } = [];

    private int LastEpoch { get; init; }

    private int LastNumber { get; init; }

    private TopicUuid Leads { get; init; }

    /// <summary>The topic for which the broker's one write is on its way.</summary>
    private TopicUuid Writing { get; init; }

    private bool HasWritten { get; init; }

    public void Moves(List<Move> moves)
    {
        if (Awaited == 0 && (Next != Job.Done || !IsIntroduced)) moves.Add(new(Send, 0));
        for (var i = 0; i < InFlight.Length; i++) moves.Add(new(Arrive, 0, 0, i));
        for (var i = 0; i < Pending.Length; i++)
            if (Pending[i] is not FinishWrites || Writing == TopicUuid.None) moves.Add(new(Work, 0, 0, i));
        // The write of a broker that has missed a deletion fails by its id (CTRL-ID-2), which this world leaves out.
        if (Leads == First && Topic == First && !HasWritten) moves.Add(new(BeginWrite, 0));
        if (Writing != TopicUuid.None) moves.Add(new(EndWrite, 0));
        if (Faults == 0) return;
        moves.AddRange([new(Elect, 0), new(Forge, 0)]);
        if (Awaited != 0) moves.Add(new(Break, 0));
        if (Topic == First && Writing == TopicUuid.None) moves.Add(new(Replace, 0));
    }

    public OrderWorld? After(Move move)
    {
        List<Move> possible = [];
        Moves(possible);
        if (!possible.Contains(move)) return null;
        var world = this with { Trail = [move.Name(Kinds)], Faults = move.Kind >= Break ? Faults - 1 : Faults };
        var deposed = world with { Epoch = Epoch + 1, Awaited = 0, IsIntroduced = false };
        world = move.Kind switch
        {
            Send => world.Post(Epoch, IsIntroduced ? Next : Job.Metadata) with { Awaited = Sent + 1 },
            Arrive => (world with { InFlight = InFlight.RemoveAt(move.Detail), Unanswered = Unanswered + 1 })
                .Take(new OrderArrived(InFlight[move.Detail])),
            Work => (world with { Pending = Pending.RemoveAt(move.Detail) }).Run(Pending[move.Detail]),
            BeginWrite => world with { Writing = Leads, HasWritten = true },
            EndWrite => (world with { Writing = TopicUuid.None })
                .Check(AdmissionProperties.NothingReachesASuccessor, (Writing, Topic)),
            Break => world with { Awaited = 0 },
            Elect => deposed,
            Replace => deposed with { Topic = Second, Next = Job.Done, HasWritten = true },
            _ => world.Post(Forged, Job.Delete),
        };
        return world.Check(Responsiveness, (!world.Pending.IsEmpty, world.Unanswered != 0));
    }

    public ulong Fingerprint(ulong seed)
    {
        var f = new Fingerprint(seed);
        f.Add(Faults);
        f.Add(Epoch);
        f.Add(Sent);
        f.Add(Topic);
        f.Add((int)Next);
        f.Add(IsIntroduced);
        f.Add(Awaited);
        f.Add(Unanswered);
        f.AddAll(InFlight);
        f.Add(State);
        f.AddAll(Pending);
        f.Add(LastEpoch);
        f.Add(LastNumber);
        f.Add(Leads);
        f.Add(Writing);
        f.Add(HasWritten);
        return f.Value;
    }

    private OrderWorld Post(int epoch, Job job)
    {
        var state = new PartitionState(new(1), LeaderEpoch.First, [], [], epoch, 0);
        ImmutableArray<PartitionOrder> orders = [new(Partition, state, [], IsNew: false) { TopicId = Topic }];
        ControllerRequest request = job switch
        {
            Job.Metadata => new UpdateMetadata(new(1), epoch, Mine, orders, []),
            Job.Lead => new LeaderAndIsr(new(1), epoch, Mine, orders, []),
            _ => new StopReplica(new(1), epoch, Mine, [new(Partition, LeaderEpoch.First, Delete: true)]),
        };
        return this with { Sent = Sent + 1, InFlight = InFlight.Add(new(Sent + 1, request, Sent + 1)) };
    }

    private OrderWorld Take(GateInput input)
    {
        var step = Gate.Take(State, input, Mine);
        var world = this with { State = step.State, Trail = Trail.And($"{input.Order.Request}") };
        return step.Effects.Aggregate(world, (w, effect) => effect is Respond response
            ? w.Hear(response)
            : w with { Pending = w.Pending.Add(effect) });
    }

    private OrderWorld Run(GateEffect effect)
    {
        if (effect is ReadEpoch) return Take(new EpochRead(effect.Order, Epoch));
        if (effect is not CarryOut(var order, _, var orphans)) return Take(new WritesFinished(effect.Order));
        var (epoch, number) = (order.Request.ControllerEpoch, order.Correlation);
        var world = Check(AdmissionProperties.OrdersTakeEffectInOrder, ((LastEpoch, LastNumber), (epoch, number)))
            .Check(ClusterInvariants.BrokersObeyOnlyElectedControllers, (epoch, Epoch)) with
        {
            LastEpoch = epoch,
            LastNumber = number,
            Leads = order.Request switch
            {
                LeaderAndIsr lead => lead.Partitions[0].TopicId,
                UpdateMetadata when orphans.IsEmpty => Leads,
                _ => TopicUuid.None,
            },
            Reached = Reached | (orphans.IsEmpty ? 0 : Orphaned),
        };
        if (order.Request is UpdateMetadata update && world.Leads != TopicUuid.None)
            world = world.Check(AdmissionProperties.NothingReachesASuccessor,
                (world.Leads, update.Partitions[0].TopicId));
        return world.Take(new CarriedOut(order));
    }

    /// <summary>The controller creates the topic again as soon as the broker has confirmed its deletion.</summary>
    private OrderWorld Hear(Respond response)
    {
        var isAwaited = response.Order.Number == Awaited;
        var world = Check(Availability, (isAwaited, response.Error)) with { Unanswered = Unanswered - 1 };
        if (response.Error != ErrorCode.None) return world with { Reached = Reached | Refused };
        if (!isAwaited) return world;
        world = world with { Awaited = 0 };
        return response.Order.Request switch
        {
            UpdateMetadata => world with { IsIntroduced = true },
            LeaderAndIsr => world with { Next = Topic == First ? Job.Delete : Job.Done },
            _ => world with { Topic = Second, Next = Job.Lead, Reached = Reached | Recreated },
        };
    }

    private OrderWorld Check<T>(Invariant<T> invariant, T facts) => Broken is not null || invariant.Holds(facts)
        ? this
        : this with { Broken = new(invariant.Rule, invariant.Claim, $"{facts}") };
}
