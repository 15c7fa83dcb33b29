namespace Reference.Replication.Transactions;

public sealed partial record TransactionsState
{
    [Rule("TXN-INV-1")]
    public static readonly Invariant<TransactionsState> HeldRequestsHaveAReason = new("TXN-INV-1",
        "a request is held only while its id is being written, or its transaction is prepared",
        s => s.Entries.Values.All(e => e.Held.IsEmpty || e.Writing is not null || e.Stored is { IsPrepared: true }));

    [Rule("TXN-INV-2")]
    public static readonly Invariant<(TransactionsState Before, TransactionsState After)> DecisionsStay =
        new("TXN-INV-2", "a prepared transaction keeps its decision and its producer until it is complete",
            step => Changes(step).All(t => !t.Before.IsPrepared
                || (t.After?.Commits == t.Before.Commits && t.After?.Producer == t.Before.Producer)));

    [Rule("TXN-INV-3")]
    public static readonly Invariant<(TransactionsState Before, TransactionsState After)> EpochsNeverGoBack =
        new("TXN-INV-3", "the epoch of a producer id never goes back",
            step => Changes(step).All(t =>
                t.After?.Producer.Id != t.Before.Producer.Id || t.After.Producer.Epoch >= t.Before.Producer.Epoch));

    /// <summary>The invariants that must be true in every state of a coordinator.</summary>
    public static readonly ImmutableArray<Invariant<TransactionsState>> Invariants = [HeldRequestsHaveAReason];

    /// <summary>The invariants that compare the states of a coordinator before and after an input.</summary>
    public static readonly ImmutableArray<Invariant<(TransactionsState Before, TransactionsState After)>>
        StepInvariants = [DecisionsStay, EpochsNeverGoBack];

    private static IEnumerable<(Transaction Before, Transaction? After)> Changes(
        (TransactionsState Before, TransactionsState After) step) =>
        step is { Before.Phase: TermPhase.Active, After.Phase: TermPhase.Active }
            ? step.Before.Entries.Where(e => e.Value.Stored is not null)
                .Select(e => (e.Value.Stored!, step.After.Of(e.Key).Stored))
            : [];
}
