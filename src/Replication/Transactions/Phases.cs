using Stateless;

namespace Reference.Replication.Transactions;

/// <summary>The phases of a transactional id. Names and numbers are those of Kafka's log and tools.</summary>
public enum TransactionPhase
{
    /// <summary>The producer has its epoch, and hasn't begun a transaction in it.</summary>
    Empty = 0,

    Ongoing = 1,

    /// <summary>The transaction will commit, and its markers are being written.</summary>
    PrepareCommit = 2,

    /// <summary>The transaction will abort, and its markers are being written.</summary>
    PrepareAbort = 3,

    CompleteCommit = 4,

    CompleteAbort = 5,
}

/// <summary>The events that move a transactional id to another phase.</summary>
public enum TransactionTrigger
{
    ProducerInitialized,
    PartitionsAdded,
    Committed,
    Aborted,
    MarkersWritten,
}

/// <summary>The phases of a transaction coordinator.</summary>
public enum TermPhase
{
    /// <summary>This broker doesn't lead the coordinator's log.</summary>
    Idle,

    Loading,

    Active,
}

/// <summary>The table of all allowed phase changes of a transactional id. Any other change is an error.</summary>
public static class TransactionPhases
{
    private static readonly TransactionPhase?[,] Table =
        PhaseTable<TransactionPhase, TransactionTrigger>.Of(Machine, m => m.CanFire, m => m.Fire, m => m.State);

    /// <exception cref="InvalidOperationException">The table doesn't allow the event in this phase.</exception>
    [Rule("TXN-PHASE-1")]
    public static TransactionPhase After(TransactionPhase phase, TransactionTrigger trigger) =>
        Table[(int)phase, (int)trigger]
            ?? throw new InvalidOperationException($"A transaction that is {phase} can't handle {trigger}.");

    /// <summary>Builds the table as a state machine that starts in <paramref name="phase"/>.</summary>
    public static StateMachine<TransactionPhase, TransactionTrigger> Machine(TransactionPhase phase)
    {
        var machine = new StateMachine<TransactionPhase, TransactionTrigger>(phase);
        machine.Configure(TransactionPhase.Empty).PermitReentry(TransactionTrigger.ProducerInitialized);
        machine.Configure(TransactionPhase.Ongoing)
            .PermitReentry(TransactionTrigger.PartitionsAdded)
            .Permit(TransactionTrigger.Committed, TransactionPhase.PrepareCommit)
            .Permit(TransactionTrigger.Aborted, TransactionPhase.PrepareAbort);
        machine.Configure(TransactionPhase.PrepareCommit)
            .Permit(TransactionTrigger.MarkersWritten, TransactionPhase.CompleteCommit);
        machine.Configure(TransactionPhase.PrepareAbort)
            .Permit(TransactionTrigger.MarkersWritten, TransactionPhase.CompleteAbort);
        TransactionPhase[] complete = [TransactionPhase.CompleteCommit, TransactionPhase.CompleteAbort];
        foreach (var from in complete)
            machine.Configure(from).Permit(TransactionTrigger.ProducerInitialized, TransactionPhase.Empty);
        foreach (var from in complete.Append(TransactionPhase.Empty))
            machine.Configure(from)
                .Permit(TransactionTrigger.PartitionsAdded, TransactionPhase.Ongoing)
                .Permit(TransactionTrigger.Aborted, TransactionPhase.PrepareAbort);
        return machine;
    }
}
