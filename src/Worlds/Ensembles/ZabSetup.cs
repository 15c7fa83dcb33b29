using Reference.Checking;
using Reference.Models;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Says which parts of the ZAB protocol a simulation runs.</summary>
/// <remarks>The page spec/exploration.md says why each simplification is safe.</remarks>
public enum ZabScope
{
    /// <summary>The simulation runs all phases of ZAB. Every heartbeat and every timeout is a separate event.</summary>
    /// <remarks>Such a simulation has too many states for <see cref="ZabModel"/>, and is meant for random
    /// runs.</remarks>
    Detailed,

    /// <summary>The simulation runs all phases of ZAB, including elections. To keep the state space small, servers
    /// never resend their votes, and <see cref="ZabSetup.TimeOuts"/> limits the number of timeouts.</summary>
    /// <remarks>If state-space reductions are on, a crashed server restarts immediately.</remarks>
    Full,

    /// <summary>The simulation runs only the election. A server that has decided on a leader does nothing
    /// more.</summary>
    Election,

    /// <summary>The mode in which a simulation skips ZAB's leader election and appoints the leaders itself. All other
    /// phases of ZAB run normally.</summary>
    Oracle,
}

/// <summary>The limits of a simulated ensemble. They say how many faults and proposals may happen in one run.</summary>
/// <remarks><paramref name="Rules"/> creates the state machine of a server. The state machine may contain an injected
/// bug.</remarks>
public sealed record ZabSetup(
    int Servers, int Crashes, int Breaks, int Proposals, int Snapshots, Func<PeerSettings, Peer> Rules)
{
    /// <summary>The ids of the invariants to check, such as ZAB-INV-7. If the list is empty, all invariants are
    /// checked.</summary>
    public ImmutableArray<string> Invariants { get; init; } = [];

    /// <summary>The ids of the invariants that an earlier step has already violated. The simulation doesn't check these
    /// invariants again.</summary>
    internal ImmutableArray<string> AlreadyBroken { get; init; } = [];

    /// <summary>The parts of the ZAB protocol that the simulation runs.</summary>
    public ZabScope Scope { get; init; } = ZabScope.Detailed;

    /// <summary>How many times per run, at most, a server crashes and loses all data on its disk.</summary>
    public int LostDisks { get; init; }

    /// <summary>Whether such a disk is restored from a backup, which has its content from the start of the run.
    /// </summary>
    internal bool RestoresDisks { get; init; }

    /// <summary>Whether only a disk with a transaction can be lost. Most random runs would lose it too early to do
    /// harm.</summary>
    internal bool LosesOnlyWrittenDisks { get; init; }

    internal Durable DiskAfterLoss(int i) =>
        RestoresDisks ? Disks[i] with { HasVote = false, IsRestored = true } : Durable.Empty;

    /// <summary>Whether a restarted server flushes its files to disk. Data written before the restart may still be only
    /// in the page cache, so without this flush a power failure can destroy it.</summary>
    public bool SyncsWhatItReads { get; init; } = true;

    /// <summary>The maximum number of elections in which one server takes part. If the simulation appoints leaders
    /// instead, this is the maximum number of appointments.</summary>
    public int Rounds { get; init; } = int.MaxValue;

    internal bool LimitsElections => Rounds < int.MaxValue && Scope != ZabScope.Oracle;

    /// <summary>How many elections may be won in one run, or 0 for any number.</summary>
    internal int Wins { get; init; }

    /// <summary>Whether a server can crash only once it leads, and has begun to synchronize its followers.</summary>
    internal bool CrashesOnlyLeaders { get; init; }

    /// <summary>Assign this value to <c>TimeOuts</c> to allow any number of timeouts in a simulated run.</summary>
    public const int Unbounded = 15;

    /// <summary>Limits how often a timeout may make a server stop leading or following in one simulated run.</summary>
    /// <remarks>In simulations without elections there is no limit.</remarks>
    public int TimeOuts { get; init; } = Unbounded;

    /// <summary>The highest epoch to simulate. A run ends as soon as a server accepts a higher epoch.</summary>
    public int Epochs { get; init; } = int.MaxValue;

    /// <summary>The contents of the servers' disks at the start of a run. If the list is empty, every server starts
    /// with an empty log and may vote in elections.</summary>
    public ImmutableArray<Durable> Disks { get; init; } = [];

    /// <summary>The zero-based indexes of the servers that are down when a run begins. They can start at any later
    /// time.</summary>
    /// <remarks>With <see cref="ZabScope.Detailed"/>, every server may start late.</remarks>
    public ImmutableSortedSet<int> LateServers { get; init; } = [];

    /// <summary>Whether the explorer saves time by skipping runs that can't reveal any further bugs.</summary>
    /// <remarks>See spec/exploration.md.</remarks>
    public bool Reduced { get; init; } = true;

    /// <summary>The largest allowed value of a zxid's counter. A small limit lets a simulation test what happens when
    /// an epoch runs out of zxids.</summary>
    public uint LastCounter { get; init; } = uint.MaxValue;

    /// <summary>See <see cref="PeerSettings.MaxUnansweredVotes"/>. It is small, so that short runs reach it.</summary>
    internal int MaxUnansweredVotes { get; init; } = 4;

    /// <summary>How many of the servers are observers. They have the highest ids.</summary>
    internal int Observers { get; init; }

    /// <summary>The sets of voters that a reconfig may ask for. Each reconfig uses up one of the
    /// <see cref="Proposals"/>. The <see cref="Observers"/> are then the servers that a reconfig can add.</summary>
    internal ImmutableArray<ImmutableSortedSet<NodeId>> Changes { get; init; } = [];

    internal bool AllowsChanges => !Changes.IsEmpty;

    /// <summary>Whether a server may follow an old leader that hasn't stepped down yet. If false, servers follow only
    /// the newest leader. Applies only to simulations that skip elections and pick the leaders themselves.</summary>
    public bool AnyLeader { get; init; }

    /// <summary>Whether server 1 is always the first leader. If all servers start in the same state, trying other first
    /// leaders would only repeat the same runs with different server ids.</summary>
    public bool FirstLeaderIsFixed { get; init; }

    /// <summary>Whether a notification takes the place of an earlier one with the same role, if that waits at the
    /// end of the same link. That is a reduction, so it needs <see cref="Reduced"/>.</summary>
    internal bool ReplacesVotes { get; init; }

    internal Link Send(Link link, int end, IFingerprinted message)
    {
        var sent = link.Send(end, message);
        if (!ReplacesVotes || !Reduced || ReferenceEquals(sent, link) || message is not Notification vote
            || link.Queue(1 - end) is not [.., Packet.Carries { Message: Notification older }]
            || older.Standing != vote.Standing)
            return sent;
        Sequence<Packet> queue = [.. link.Queue(1 - end).SkipLast(1), new Packet.Carries(vote)];
        return end == 0 ? link with { To1 = queue } : link with { To0 = queue };
    }

    /// <summary>Returns whether the invariant with the given id is checked.</summary>
    public bool Checks(string invariant) => (Invariants.IsDefaultOrEmpty || Invariants.Contains(invariant))
        && (AlreadyBroken.IsEmpty || !AlreadyBroken.Contains(invariant));

    /// <summary>Whether a crashed server restarts in the same step in which it crashes.</summary>
    internal bool RestartsAtOnce => Scope is ZabScope.Oracle or ZabScope.Full && Reduced;

    /// <summary>The ids of the servers that vote.</summary>
    public ImmutableSortedSet<NodeId> Members => _members ??= IdsUpTo(Servers - Observers);

    /// <summary>The state machine of each server.</summary>
    public ImmutableArray<Peer> Peers => _peers ??= [.. Enumerable.Range(1, Servers).Select(id =>
        Rules(new(new(id), ListsAll(id) ? IdsUpTo(Servers) : Members)
        {
            Addresses = AddressesOf(ListsAll(id) ? IdsUpTo(Servers) : Members),
            LastCounter = LastCounter,
            MaxUnansweredVotes = MaxUnansweredVotes,
            Observers = ListsAll(id) ? [] : IdsUpTo(Servers).Except(Members),
        }))];

    /// <summary>Returns the configuration that leader i proposes for one of the <see cref="Changes"/>. Returns null if
    /// the leader would refuse it, or if it changes nothing.</summary>
    internal MemberConfig? Wanted(int i, NodeState leader, int change)
    {
        var present = Peers[i].MembersOf(leader);
        var wanted = new MemberConfig(Changes[change])
        {
            Version = present.Version,
            Addresses = AddressesOf(Changes[change]),
        };
        return present.Voters.SetEquals(wanted.Voters) || Peers[i].ObjectionTo(leader, wanted) is { } ? null : wanted;
    }

    /// <summary>Returns whether this is a joining server whose config file lists all servers as voters. It must learn
    /// the real voters from its peers' notifications.</summary>
    private bool ListsAll(int id) => AllowsChanges && Scope != ZabScope.Oracle && id > Members.Count;

    private static ImmutableSortedDictionary<NodeId, string> AddressesOf(ImmutableSortedSet<NodeId> servers) =>
        servers.ToImmutableSortedDictionary(id => id, _ => "");

    private static ImmutableSortedSet<NodeId> IdsUpTo(int last) =>
        [.. Enumerable.Range(1, last).Select(i => new NodeId(i))];

    /// <summary>Returns why the proved model refuses a step of server i, if the model is among the checks.</summary>
    /// <param name="synced">The part of the history that is really on disk, if a starting server has read more.</param>
    internal Refusal? Refuses(int i, NodeState before, Input input, Step<NodeState, Effect> step, History? synced)
    {
        if (!Checks(ZabJudge.Invariant) || (!SyncsWhatItReads && Invariants.IsDefaultOrEmpty)) return null;
        if (input is Started && synced is not null)
            before = before with { Durable = before.Durable with { History = synced } };
        return Scope is ZabScope.Detailed or ZabScope.Election
            ? ProvedModels.Refuses(Peers[i], before, input, step, Invariants)
            : ProvedModels.RefusesAsUnsafe(Peers[i], before, input, step, Invariants);
    }

    private ImmutableArray<Peer>? _peers;
    private ImmutableSortedSet<NodeId>? _members;
}
