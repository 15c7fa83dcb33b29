using Reference.Worlds.Catalog;
using Reference.Worlds.Transactions;
using static Reference.Worlds.Zoo.ZooBug;

namespace Reference.Worlds.Zoo;

/// <summary>The known bugs of transactions. F1 and F3 are the protocol of Kafka 3.9 itself.</summary>
public static partial class ZooBugs
{
    private static ZooBug[] Transactions() =>
    [
        new("F1", "TXN-END-2", "A late EndTxn ends the producer's next transaction.", [typeof(EndTxnHitsTheNext)],
            TransactionWorlds.Entry("txn-late-end", TransactionWorlds.Late(Lateness.Ends, raisesEpoch: true)),
            ByExplorer, "TXN-INV-4"),
        new("F2", "REPL-TXN-3", "A batch that arrives after its marker opens a transaction that nobody ends.",
            [typeof(LateWriteOpens)],
            TransactionWorlds.Entry("txn39-hanging", Plain(1, 1, new() { LateMessages = 1 }) with
            {
                Late = Lateness.Batches,
            }),
            ByExplorer, "TXN-LIVE-3"),
        new("F3", "TXN-END-2", "A late batch of an aborted transaction commits with the next one.",
            [typeof(LateWriteJoins)],
            TransactionWorlds.Entry("txn-late-record", TransactionWorlds.Late(Lateness.Batches, raisesEpoch: true)),
            ByExplorer, "TXN-INV-6"),
        new("F4", "TXN-TIMEOUT-1", "A timeout aborts a transaction, but lets its producer go on.",
            [typeof(TimeoutKeepsEpoch)], TransactionWorlds.Entry("txn39-timeout", Plain(2, 1, new() { Timeouts = 1 })),
            ByExplorer, "TXN-INV-4"),
        new("F5", "TXN-LOG-1", "The coordinator confirms a partition before its log has it.",
            [typeof(TransactionInMemory)], Named("txn39-small"), ByExplorer, "TXN-INV-4"),
        new("F6", "TXN-LOAD-2", "A new coordinator sends no markers for decided transactions.",
            [typeof(PreparedIsForgotten)], NewCoordinator, ByExplorer, "TXN-LIVE-2"),
        new("F7", "TXN-LOG-2", "A failed write blocks a transactional id forever.", [typeof(PendingForever)],
            TransactionWorlds.Entry("txn39-stall", Plain(1, 1, new() { Stalls = 1 })), ByExplorer, "TXN-LIVE-1"),
        new("F8", "TXN-MARK-2", "The coordinator logs a completion again during the next transaction.",
            [typeof(CompletedTwice)], Calm, ByExplorer, "TXN-INV-10"),
        new("F9", "TXN-MARK-1", "A response to an earlier term's marker makes the coordinator forget its markers.",
            [typeof(AnotherTermsMarkers)], NewCoordinator, ByExplorer, "TXN-LIVE-2"),
        new("F10", "REPL-IDEM-9", "A partition forgets the coordinator's epoch with an idle producer.",
            [typeof(CoordinatorEpochForgotten)],
            TransactionWorlds.Entry("txn39-expiry", Plain(1, 2, new() { Failovers = 1, Expiries = 1 })),
            ByExplorer, "TXN-INV-9"),
        new("F11", "REPL-TXN-6", "A read looks at the high watermark twice.", [typeof(TwoWatermarks)], Calm,
            ByExplorer, "TXN-INV-6"),
        new("F12", "REPL-TXN-7", "A fetch that has waited lacks the list of aborted transactions.",
            [typeof(AbortedListLost)], Calm, ByExplorer, "TXN-INV-6"),
        new("F13", "REPL-TXN-8", "Compaction removes a marker before its records.", [typeof(MarkerCleanedFirst)],
            TransactionWorlds.Entry("txn39-compaction", Plain(1, 2, new() { Cleanings = 2 })), ByExplorer, "TXN-INV-6"),
        new("F14", "TXN-OFFSETS-3", "Offsets take effect in the order of their markers, not of the log.",
            [typeof(OffsetsInCommitOrder)], WithGroup("txn39-plain-commit", 1, new() { PlainCommits = 1 }),
            ByExplorer, "TXN-INV-10"),
        new("F15", "TXN-OFFSETS-2", "A marker is acknowledged before the group shows its offsets.",
            [typeof(MarkerBeforeOffsets)], WithGroup("txn39-offsets", 1, default), ByExplorer, "TXN-INV-12"),
        new("F16", "TXN-OFFSETS-1", "A member of an old generation commits offsets in a transaction.",
            [typeof(ZombieMemberCommits)], WithGroup("txn39-rebalance", 2, new() { Rebalances = 1 }),
            ByExplorer, "TXN-INV-13"),
        new("F17", "REPL-FORGET-1", "A replica that has missed a tombstone brings the deleted key back.",
            [typeof(MissesTombstone)], CompactionWorlds.Entry("compaction-delete"), ByExplorer, "REPL-INV-26"),
        new("F18", "REPL-FORGET-1", "A replica that has missed an ABORT marker shows the aborted record.",
            [typeof(MissesAbort)], CompactionWorlds.Entry("compaction-abort"), ByExplorer, "REPL-INV-26"),
        new("F19", "REPL-FORGET-1", "A replica that has missed a COMMIT marker hides the committed record.",
            [typeof(MissesCommit)], CompactionWorlds.Entry("compaction-commit"), ByExplorer, "REPL-INV-26"),
        new("F20", "REPL-FORGET-1", "A replica that has missed a marker holds back its readers for ever.",
            [typeof(MissesLastMarker)], CompactionWorlds.Entry("compaction-stuck"), ByExplorer, "REPL-INV-26"),
        new("F21", "REPL-FORGET-2", "A tombstone goes while a legacy broker still needs it.",
            [typeof(ForgetsBesideLegacy)], CompactionWorlds.Entry("compaction-delete", typeof(MissesTombstone)),
            ByExplorer, "REPL-INV-26"),
        new("F22", "REPL-TXN-11", "A late marker ends the producer's next transaction in one partition.",
            [typeof(LateMarkerEndsTheNext)],
            TransactionWorlds.Entry("txn39-marker", TransactionWorlds.Late(Lateness.Others, raisesEpoch: false)),
            ByExplorer, "TXN-INV-6"),
        new("F23", "TXN-OFFSETS-5", "A deposed coordinator returns an old offset as stable.",
            [typeof(DeposedCoordinatorAnswers)],
            TransactionWorlds.Entry("txn39-deposed", TransactionWorlds.DeposedGroup), ByExplorer, "TXN-INV-12"),
    ];

    private static WorldEntry Calm => TransactionWorlds.Entry("txn39-calm", Plain(1, 2, default));

    private static WorldEntry NewCoordinator =>
        TransactionWorlds.Entry("txn39-failover", Plain(1, 1, new() { Failovers = 1 }));

    private static TransactionSetup Plain(int partitions, int transactions, Faults faults) =>
        new(1, partitions, transactions, RaisesEpoch: false) { Faults = faults };

    private static WorldEntry WithGroup(string name, int producers, Faults faults) =>
        TransactionWorlds.Entry(name, Plain(1, 1, faults) with { Producers = producers, HasGroup = true });
}
