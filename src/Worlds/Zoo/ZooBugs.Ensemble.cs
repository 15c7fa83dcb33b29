using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using static Reference.Worlds.Zoo.ZooBug;
using static Reference.Worlds.Zoo.ZooWorlds;

namespace Reference.Worlds.Zoo;

public static partial class ZooBugs
{
    /// <summary>Some exhaustive searches test in every state whether the ensemble can recover from its faults. This
    /// test makes a search slower by roughly this factor.</summary>
    private const int RecoveryCost = 2000;

    /// <summary>The id of the invariant that is violated when an ensemble recovers too slowly.</summary>
    private static string SlowRecovery => Liveness.AllServeAsOne.Rule;

    /// <summary>The ids of the invariants that are violated when a committed transaction is lost.</summary>
    private static readonly ImmutableArray<string> DataLoss = ["ZAB-INV-9", "ZAB-INV-10"];

    /// <summary>Data on the disks when a run begins: server 1 has two proposals of epoch 1 that no other server has.
    /// Servers 2 and 3 are already in epoch 2.</summary>
    private static InitialDisks OldTail { get; } =
        new("old-tail", "server 1 begins with two outdated proposals",
            Disk(1, 1, (1, 1), (1, 2), (1, 3)), Disk(2, 2, (1, 1), (2, 1)), Disk(2, 2, (1, 1), (2, 1)));

    /// <summary>The disk contents at the start of a simulation. Server 1 has logged a proposal in epoch 1 that no other
    /// server has. Server 3 is new, and has never taken part in an epoch.</summary>
    private static InitialDisks KeptProposal { get; } =
        new("kept-proposal", "server 1 begins with a proposal that no other server has",
            Disk(1, 1, (1, 1)), Disk(1, 1), Disk(0, 0));

    /// <summary>Data on the disks when a run begins: server 3 lacks a transaction that servers 1 and 2 have.</summary>
    private static InitialDisks Behind { get; } =
        new("behind", "server 3 begins one transaction behind",
            Disk(1, 1, (1, 1)), Disk(1, 1, (1, 1)), Disk(1, 1));

    /// <summary>Data on the disks when a run begins: server 3 has a proposal of epoch 1 that no other server has.
    /// Servers 1 and 2 are already in epoch 2.</summary>
    private static InitialDisks LongerTail { get; } =
        new("longer-tail", "server 3 begins with an outdated proposal",
            Disk(2, 2, (1, 1)), Disk(2, 2, (1, 1)), Disk(1, 1, (1, 1), (1, 2)));

    /// <summary>An initial state in which every server's disk holds the same single transaction, from epoch
    /// 1.</summary>
    private static InitialDisks Equal { get; } =
        new("equal", "all servers begin with the same transaction",
            Disk(1, 1, (1, 1)), Disk(1, 1, (1, 1)), Disk(1, 1, (1, 1)));

    /// <summary>Data on the disks when a run begins: servers 1 and 2 have a transaction of epoch 1. Server 3 is already
    /// in epoch 2, but has no transactions.</summary>
    /// <remarks>Server 3 tried to lead epoch 2, but had no quorum. While synchronizing for epoch 3, server 2 copied the
    /// transaction from server 1. Neither server 1 nor server 2 has entered epoch 3 yet.</remarks>
    private static InitialDisks OldCopies { get; } =
        new("old-copies", "servers 1 and 2 begin with an uncommitted transaction",
            Disk(3, 1, (1, 1)), Disk(3, 1, (1, 1)), Disk(2, 2));

    private static ZooBug[] Zab() =>
    [
        new("A1", "ZAB-QUORUM-1", "Half of the servers count as a quorum.",
            [typeof(HalfIsAQuorum)], Detailed(0, 0, 0, servers: 4), BySimulation, "ZAB-INV-11"),
        new("A2", "ZAB-QUORUM-1", "A leader counts the same follower twice.",
            [typeof(RepeatedVoteCounts)], Oracle(0, 0, 0, rounds: 2, anyLeader: true), ByExplorer, "ZAB-INV-13"),
        new("A3", "ZAB-ELECT-2", "The server with the greatest id wins, even if it lacks transactions.",
            [typeof(VoteByIdOnly)], Election(Behind), ByExplorer, "ZAB-INV-15"),
        new("A4", "ZAB-ELECT-2", "Servers ignore the epoch when they compare votes.",
            [typeof(VoteByZxidAlone)], Election(LongerTail), ByExplorer, "ZAB-INV-15"),
        new("A5", "ZAB-ELECT-3", "Votes from earlier rounds of an election still count.",
            [typeof(IgnoresRounds)], Detailed(0, 0, 1), BySimulation, "ZAB-INV-15"),
        new("A6", "ZAB-ELECT-6", "A server joins a leader that it knows only from other servers.",
            [typeof(TrustsVotesFromOutside)], Detailed(1, 0, 0, servers: 5), BySimulation, "ZAB-INV-16"),
        new("A7", "ZAB-DISC-5", "A follower accepts a new epoch before the epoch is on its disk.",
            [typeof(AcceptedEpochNotPersisted)], Oracle(1, 0, 0, rounds: 2), ByExplorer, "ZAB-INV-12"),
        new("A8", "ZAB-DISC-5", "A follower accepts the same epoch from two leaders.",
            [typeof(AcceptsAnOlderEpoch)], Oracle(0, 0, 0, anyLeader: true), ByExplorer, "ZAB-INV-12"),
        new("A9", "ZAB-SYNC-8", "A follower stores a new epoch before it has the leader's transactions.",
            [typeof(CurrentEpochBeforeHistory)], Oracle(0, 0, 0, rounds: 2, from: Behind), ByExplorer, DataLoss),
        new("A10", "ZAB-DISK-1", "A server writes its two epoch files in the wrong order.",
            [typeof(EpochFilesTear)], Oracle(1, 0, 0, rounds: 1), ByExplorer, "ZAB-INV-2"),
        new("A11", "ZAB-DISC-7", "A new leader assumes that a longer history is more recent.",
            [typeof(InitialHistoryByLength)], Oracle(0, 0, 0, rounds: 2, from: OldTail), ByExplorer, DataLoss),
        new("A12", "ZAB-DISC-4", "A leader proposes an epoch before the epoch is on its own disk.",
            [typeof(LeaderPromisesLast)], Oracle(1, 0, 0, rounds: 2), ByExplorer, "ZAB-INV-12"),
        new("A13", "ZAB-ELECT-9", "An elected server still leads after its voters have chosen another server.",
            [typeof(LeadsOnOldVotes)], Start(), ByExplorer, SlowRecovery) { StateCost = RecoveryCost },
        new("A14", "ZAB-ELECT-6", "A server follows a candidate that hasn't begun to lead.",
            [typeof(FollowsACandidate)], Start(), ByExplorer, SlowRecovery) { StateCost = RecoveryCost },
        new("A15", "ZAB-ELECT-9", "A leader still leads after it has lost all its followers.",
            [typeof(StaysWithoutFollowers)], Restart(), ByExplorer, SlowRecovery) { StateCost = RecoveryCost },
        new("A16", "ZAB-ELECT-10", "A leader that has stepped down can win again at once.",
            [typeof(NeverBacksOff)], FailoverWorlds.Restart, ByExplorer, "ZAB-LIVE-5"),
        new("A17", "ZAB-ELECT-7", "A server votes for a silent candidate for ever.",
            [typeof(WaitsForFrozenCandidate)], FailoverWorlds.Candidate, ByExplorer, "ZAB-LIVE-5"),
        new("A18", "ZAB-ELECT-9", "A leader stays in office although its followers' links have broken.",
            [typeof(IgnoresLostLinks)], Detailed(0, 1, 0), BySimulation, "ZAB-INV-30"),
        new("A19", "ZAB-ELECT-7", "Servers vote for the most recent history, even if its server reaches no quorum.",
            [typeof(FastLeaderElection)], FailoverWorlds.Graphs, BySimulation, "ZAB-LIVE-5"),
        new("A20", "ZAB-DISC-10", "A leader that is behind its followers never copies their history.",
            [typeof(NeverCatchesUp)], FailoverWorlds.Graphs, BySimulation, "ZAB-LIVE-5"),
        new("A21", "ZAB-DISC-11", "A leader takes a follower's epoch before it has that follower's transactions.",
            [typeof(CopiesEpochFirst)], Oracle(0, 0, 0, rounds: 3, from: Behind), ByExplorer, DataLoss),
        new("B1", "ZAB-SYNC-13", "A follower applies a new leader's transactions before a quorum has them.",
            [typeof(DiffIsCommittedAtOnce)], Oracle(0, 0, 0, rounds: 1, from: KeptProposal), ByExplorer, "ZAB-INV-8"),
        new("B2", "ZAB-SYNC-9", "A follower acknowledges a new leader's history before it is on disk.",
            [typeof(AckNewLeaderBeforeDisk)], Oracle(0, 0, 1, rounds: 1), ByExplorer, DataLoss),
        new("B3", "ZAB-SYNC-5", "A follower keeps transactions that its new leader doesn't have.",
            [typeof(NoTruncate)], Oracle(0, 0, 0, rounds: 1, from: OldTail), ByExplorer, "ZAB-INV-7"),
        new("B4", "ZAB-SYNC-5", "A follower that truncates its history removes one transaction too few.",
            [typeof(TruncateTooLittle)], Oracle(0, 0, 0, rounds: 1, from: OldTail), ByExplorer,
            "ZAB-INV-7", "ZAB-INV-14"),
        new("B5", "ZAB-SYNC-5", "A follower that truncates its history removes one transaction too many.",
            [typeof(TruncateTooMuch)], Oracle(0, 0, 0, rounds: 1, from: OldTail), ByExplorer,
            "ZAB-INV-7", "ZAB-INV-14"),
        new("B6", "ZAB-SYNC-5", "A follower truncates its history in memory, but not on disk.",
            [typeof(TruncateForgottenOnCrash)], Oracle(1, 0, 0, rounds: 2, from: OldTail), ByExplorer, "ZAB-INV-7"),
        new("B7", "ZAB-DISK-4", "A snapshot claims to contain transactions that the server hasn't applied.",
            [typeof(SnapshotOfUncommitted)], Oracle(1, 0, 2, rounds: 1, snapshots: 1), ByExplorer, "ZAB-INV-7"),
        new("B8", "ZAB-SYNC-7", "A follower keeps its leader's snapshot only in memory.",
            [typeof(DiffAfterHalfSnapshot)], Oracle(0, 2, 2, snapshots: 1, reduced: false), BySimulation,
            "ZAB-INV-7", "ZAB-INV-14"),
        new("B9", "ZAB-DISK-2", "A server forgets proposals that it is still writing to disk.",
            [typeof(OldTailSurvivesShutdown)], Oracle(0, 0, 1, rounds: 2), ByExplorer, "ZAB-INV-14"),
        new("B10", "ZAB-ELECT-1", "A server's vote names an epoch whose history the server hasn't received.",
            [typeof(LastProcessedTooEarly)], Oracle(0, 0, 0, rounds: 2, from: OldTail), ByExplorer, DataLoss),
        new("B11", "ZAB-SYNC-10", "A new leader counts acknowledgements from an earlier epoch.",
            [typeof(NewLeaderAckFromOldEpoch)], Oracle(0, 0, 0, rounds: 1, from: Equal), ByExplorer, "ZAB-INV-13"),
        new("B12", "ZAB-SYNC-8", "A follower acknowledges a new leader before it stores the leader's epoch.",
            [typeof(CurrentEpochAtUptodate)], Oracle(0, 0, 1, rounds: 1, from: KeptProposal), ByExplorer, DataLoss),
        new("B13", "ZAB-SYNC-3", "A leader sends no new proposals to a follower that is still catching up.",
            [typeof(LostInTheGap)], Oracle(0, 0, 1, rounds: 1), ByExplorer, "ZAB-INV-17"),
        new("C1", "ZAB-BCAST-5", "A server applies only the last of several committed transactions.",
            [typeof(CommitOutOfOrder)], Oracle(0, 0, 2, rounds: 1), ByExplorer, "ZAB-INV-7"),
        new("C2", "ZAB-BCAST-6", "A new leader commits old transactions before a quorum has entered its epoch.",
            [typeof(CommitOldEpochByCount)], Oracle(0, 0, 0, rounds: 1, from: OldCopies), ByExplorer, DataLoss),
        new("C3", "ZAB-BCAST-4", "A follower acknowledges a proposal before the proposal is on disk.",
            [typeof(AckBeforeFsync)], Oracle(0, 0, 1, rounds: 1), ByExplorer, DataLoss),
        new("C4", "ZAB-BCAST-5", "A leader counts its own copy of a proposal before the copy is on disk.",
            [typeof(LeaderCountsItselfBeforeFsync)], Oracle(0, 0, 1, rounds: 1), ByExplorer, DataLoss),
        new("C5", "ZAB-BEAT-3", "A leader never checks whether a quorum still follows it.",
            [typeof(LeaderWithoutAQuorum)], Detailed(0, 1, 1), BySimulation, "ZAB-INV-18"),
        new("C6", "ZAB-BEAT-2", "A follower treats a message from any server as its leader's heartbeat.",
            [typeof(OldLeadersHeartbeatCounts)], Detailed(1, 0, 1), BySimulation, "ZAB-INV-19"),
        new("C7", "ZAB-BCAST-2", "A leader that runs out of transaction numbers uses those of the next epoch.",
            [typeof(ZxidOverflow)], Detailed(0, 0, 4, lastCounter: 2), BySimulation, "ZAB-INV-20"),
        new("C17", "ZAB-BCAST-4", "After one write to disk, a follower also acknowledges unwritten proposals.",
            [typeof(AckOfTheLastReceived)], Oracle(1, 0, 2, rounds: 1), ByExplorer, DataLoss),
        new("C19", "ZAB-STALL-1", "A server whose disk hangs still stands for election.",
            [typeof(StandsWhileStalled)], HalfDeadWorlds.Stall, BySimulation, "ZAB-TIME-6"),
        new("C20", "ZAB-STALL-2", "A server whose disk hangs stays in its leader's quorum.",
            [typeof(HungServerKeepsItsRole)], HalfDeadWorlds.Stall, BySimulation, "ZAB-TIME-6"),
        new("C21", "ZAB-STALL-1", "Servers with slow disks give way to each other for ever.",
            [typeof(AlwaysGivesWay)], FailoverWorlds.SlowDisks, ByExplorer, "ZAB-LIVE-5"),
        new("G1", "ZAB-VOTE-1", "A server that has lost its data votes at once.",
            [typeof(EmptyDiskVotes)], LostDisk(proposals: 1, rounds: 2), ByExplorer, DataLoss) { HeadStart = 10 },
        new("G2", "ZAB-VOTE-4", "A server that has lost its data votes after copying any leader's history.",
            [typeof(VotesOnceUpToDate)], LostDisk(proposals: 0, rounds: 2, anyLeader: true), ByExplorer,
            [.. DataLoss, "ZAB-INV-7"]) { HeadStart = 10 },
        new("G3", "ZAB-VOTE-2", "A quorum of servers with empty disks assumes that the ensemble is new.",
            [typeof(NewByAQuorum)], NewEnsemble(), BySimulation, DataLoss) { HeadStart = 14 },
        new("G4", "ZAB-DISK-6", "A restarted server acknowledges data that it has read but not synced to disk.",
            [typeof(CountsWhatItRead)], ReadFromCache(), ByExplorer, DataLoss) { HeadStart = 12 },
        new("G5", "ZAB-VOTE-5", "A server that was restored from a backup votes like any other.",
            [typeof(RestoredDiskVotes)], RestoredDisk(), BySimulation, DataLoss) { HeadStart = 14 },
    ];

    private static ZooBug[] Service() =>
    [
        new("C8", "COORD-SESSION-3", "A new leader doesn't restart the timeouts of sessions.",
            [typeof(SessionClockSurvivesLeader)], Named("service2t"), BySimulation, "COORD-INV-14"),
        new("C9", "COORD-SESSION-2", "A leader accepts requests of a session that is ending.",
            [typeof(SessionRevivedAfterClose)], Named("service2t"), BySimulation, "COORD-INV-1"),
        new("C10", "COORD-SESSION-5", "A leader ends a session without telling the other servers.",
            [typeof(EphemeralOutlivesSession)], Named("service2t"), BySimulation, "COORD-INV-10"),
        new("C11", "COORD-WATCH-3", "A server doesn't report changes that a reconnecting client has missed.",
            [typeof(WatchLostOnMove)], Named("service2"), BySimulation, "COORD-INV-20"),
        new("C12", "COORD-MOVE-1", "A server accepts a client that has seen newer data on another server.",
            [typeof(ReadsGoBack)], Named("service"), BySimulation, "COORD-INV-12"),
        new("C13", "COORD-PREP-5", "A server numbers a sequential znode by counting the parent's children.",
            [typeof(SequenceFromChildren)], Named("service"), BySimulation, "COORD-INV-11"),
        new("C14", "COORD-PREP-3", "A leader doesn't undo the first operations of a failed transaction.",
            [typeof(MultiHalfApplied)], Named("service1"), BySimulation, "COORD-INV-17"),
        new("C15", "COORD-PREP-2", "A leader ignores outstanding writes when it checks a znode's version.",
            [typeof(VersionCheckAtApply)], Named("service3"), BySimulation, "COORD-INV-17"),
        new("C16", "COORD-APPLY-2", "A restarted server repeats transactions that its snapshot contains.",
            [typeof(SnapshotReplaysTwice)], Named("service1r"), BySimulation, "COORD-INV-10"),
        new("C18", "COORD-ORDER-3", "After a client has reconnected, its reads overtake its earlier writes.",
            [typeof(OrderWithinAConnection)], Named("service2"), BySimulation, "COORD-INV-34"),
    ];

    /// <summary>Harmless modifications of the protocol's code, which test the simulations for false alarms. The
    /// simulations must not report these modifications as bugs.</summary>
    public static ImmutableArray<ZooBug> HarmlessChanges =>
    [
        new("control-1", "ZAB-BEAT-2", "A server answers every ping twice.",
            [typeof(SendsPongTwice)], Detailed(3, 3, 5, snapshots: 2), BySimulation),
        new("control-2", "ZAB-DISC-5", "A follower writes its accepted epoch to disk twice.",
            [typeof(PersistsOnceMore)], Oracle(1, 0, 1, rounds: 2), ByExplorer),
        new("control-3", "ZAB-SYNC-10", "A leader accepts an acknowledgement of NEWLEADER for any epoch.",
            [typeof(CountsAcksOfAnyTerm)], Oracle(1, 0, 1, rounds: 2), ByExplorer),
    ];
}
