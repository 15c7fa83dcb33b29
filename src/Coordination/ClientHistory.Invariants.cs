namespace Reference.Coordination;

public sealed partial record ClientHistory
{
    [Rule("COORD-INV-17")]
    public static readonly Invariant<ClientHistory> TransactionsDoWhatTheirRequestsAsk = InvariantOf("COORD-INV-17",
        "a transaction does exactly what its request asks, as a whole or not at all, or fails with the specified "
            + "error");

    [Rule("COORD-INV-18")]
    public static readonly Invariant<ClientHistory> WritesAndSyncsAreLinearizable = InvariantOf("COORD-INV-18",
        "writes and syncs are linearizable: each takes effect between its request and its response");

    [Rule("COORD-INV-19")]
    public static readonly Invariant<ClientHistory> ReadsShowTheTransactionTheyName = InvariantOf("COORD-INV-19",
        "a read shows the exact state after the transaction whose zxid its response names");

    [Rule("COORD-INV-20")]
    public static readonly Invariant<ClientHistory> WatchersHearOfChanges = InvariantOf("COORD-INV-20",
        "a client that watches a znode gets the event before any response that shows the change, on whichever server");

    [Rule("COORD-INV-22")]
    public static readonly Invariant<ClientHistory> SessionsHeardInTimeStay = InvariantOf("COORD-INV-22",
        "if reports reach the leader within a heartbeat, a session expires only after its client was silent for the "
            + "whole timeout");

    [Rule("COORD-INV-34")]
    public static readonly Invariant<ClientHistory> SessionsKeepTheirOrder = InvariantOf("COORD-INV-34",
        "a write takes effect before the responses on its session's later connections, or never");

    /// <summary>All invariants that compare requests with their responses.</summary>
    public static readonly ImmutableArray<Invariant<ClientHistory>> Invariants =
    [
        TransactionsDoWhatTheirRequestsAsk, WritesAndSyncsAreLinearizable, ReadsShowTheTransactionTheyName,
        WatchersHearOfChanges, SessionsHeardInTimeStay, SessionsKeepTheirOrder,
    ];

    private static Invariant<ClientHistory> InvariantOf(string rule, string claim) =>
        new(rule, claim, c => !c.Violations.ContainsKey(rule));
}
