namespace Reference.Worlds.Stories;

/// <summary>The stories about Kafka's transactions.</summary>
internal static class TransactionLessons
{
    public static Lesson Commits { get; } = new("a-transaction-commits", "A transaction commits",
        "transaction, last stable offset, marker", "", "")
    {
        World = "txn39-timeout",
        Opening = "A producer wants to write to two partitions, so that consumers get both records or neither. This "
            + "is a transaction. A broker, the transaction coordinator T, keeps track of it in a log of its own.",
        Steps =
        [
            new("0", "Before the producer writes to partition 1, it announces this to the coordinator."),
            new("2.1", "The coordinator logs it. So it, or whoever replaces it, knows where transaction A must end."),
            new("0", "The producer sends record A1. The partition doesn't append it yet."),
            new("1.1.0.5", "First it asks the coordinator whether this transaction is really open."),
            new("1.2.0.6", "The answer is yes, so A1 is appended. But the consumer reads only up to the first record "
                + "of an open transaction, the last stable offset, and so it gets nothing."),
            new("0", "Now the same for partition 2: the producer announces it."),
            new("2.1", "The coordinator logs that the transaction has two partitions."),
            new("0", "The producer sends record A2."),
            new("1.1.0.21", "Partition 2 asks the coordinator too."),
            new("1.3.0.22", "Both records are in their logs, and the consumer still sees neither."),
            new("0", "The producer asks to commit."),
            new("2.1", "The coordinator logs PrepareCommit, and answers OK. This one write decides the transaction, "
                + "because any later coordinator will read it and finish the work."),
            new("1.2.0.7", "It tells each partition with a special record, a marker. Partition 1 has no open "
                + "transaction any more, so the consumer gets A1."),
            new("1.3.0.23", "The marker reaches partition 2, and the consumer gets A2."),
        ],
        AnswerStep = int.MaxValue,
        Question = "",
        Hint = "",
        Moral = "After an ABORT marker, the consumer would skip both records. Either way, it waits for the marker.",
    };

    public static Lesson Hangs { get; } = new("the-hanging-transaction", "The hanging transaction",
        "A record arrives after its transaction has ended. It opens another that nobody ends, and consumers wait "
        + "for ever.", "REPL-TXN-3", "F2")
    {
        Opening = "A producer writes in a transaction. Consumers wait at its first record until the coordinator, T, "
            + "ends it with a marker. This partition takes any record without asking the coordinator.",
        Steps =
        [
            new("0", "The producer announces that transaction A will write to partition 1."),
            new("2.1", "The coordinator logs that the transaction is open."),
            new("7.0.0.1", "The producer sends record A1, but the network is slow, and the producer gives up."),
            new("0", "So it asks the coordinator to abort the transaction."),
            new("2.1", "The coordinator logs this decision, and the producer is done."),
            new("1.2.0.7", "The partition appends the ABORT marker. For the coordinator, the transaction is over."),
            new("1.2.0.1048579", "A1 arrives after its marker, and opens a transaction that the coordinator doesn't "
                + "know. No marker will ever come, so no consumer gets past A1."),
        ],
        Question = "Transaction A has ended. Which step opens one that nobody will end?",
        Hint = "The producer has given up on a message, but the network hasn't.",
        Moral = "With the rule, a partition asks the coordinator before it takes the first record of a transaction. "
            + "The coordinator would answer that none is open, and A1 would be refused.",
    };
}
