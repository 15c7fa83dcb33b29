namespace Reference.Zab;

public sealed partial record NodeState
{
    /// <summary>The zxids in a server's history have no gap. A server that has a transaction therefore has all earlier
    /// transactions, too.</summary>
    [Rule("ZAB-INV-1")]
    public static readonly Invariant<NodeState> HistoryIsOrdered = new("ZAB-INV-1",
        "the zxids of a history have no gap",
        s =>
        {
            var last = s.Durable.History.Base;
            foreach (var entry in s.Durable.History.Entries)
            {
                if (!last.IsFollowedBy(entry.Zxid)) return false;
                last = entry.Zxid;
            }

            return true;
        });

    /// <summary>A server stores two epochs: <c>currentEpoch</c> and <c>acceptedEpoch</c>. On disk, the first is never
    /// greater than the second, even if the server crashes between writing one and the other.</summary>
    [Rule("ZAB-INV-2")]
    public static readonly Invariant<NodeState> CurrentEpochIsAccepted = new("ZAB-INV-2",
        "whenever the server crashes, the current epoch on disk is not above the accepted epoch",
        s =>
        {
            var (accepted, current) = (s.SyncedAcceptedEpoch, s.SyncedCurrentEpoch);
            if (current > accepted) return false;
            for (var i = 0; i < s.Outstanding.Writes.Count; i++)
            {
                if (s.Outstanding.Writes[i] is AcceptEpoch accept) accepted = accept.Epoch;
                if (s.Outstanding.Writes[i] is EnterEpoch enter) current = enter.Epoch;
                if (current > accepted) return false;
            }

            return true;
        });

    /// <summary>A server applies a transaction only after it has learned that the transaction is committed.</summary>
    [Rule("ZAB-INV-3")]
    public static readonly Invariant<NodeState> DeliveredIsKnownCommitted = new("ZAB-INV-3",
        "snapshot ≤ delivered ≤ committed ≤ end of the history",
        s => s.Durable.History.Base <= s.Delivered && s.Delivered <= s.Committed && s.Committed <= s.LastZxid);

    [Rule("ZAB-INV-4")]
    public static readonly Invariant<NodeState> ServingServersHaveEnteredTheEpoch = new("ZAB-INV-4",
        "a follower that serves has its leader's epoch on disk, and a leader in broadcast has started to write it",
        s => s.Phase != Phase.Broadcast
            || (s.Durable.CurrentEpoch == s.Epoch && (s.Following is null || s.SyncedCurrentEpoch == s.Epoch)));

    [Rule("ZAB-INV-5")]
    public static readonly Invariant<NodeState> TermFitsPhase = new("ZAB-INV-5",
        "a server in election has no leader; any other server either leads or follows",
        s => s.Phase == Phase.Election
            ? s.Following is null && s.Leading is null
            : s.Following is null != s.Leading is null);

    /// <summary>While a server runs, its epochs never decrease, and committed transactions stay committed.</summary>
    /// <remarks>After a restart, the server may return to older data, because it reads its disk.</remarks>
    [Rule("ZAB-INV-6")]
    public static readonly Invariant<(NodeState Before, NodeState After)> EpochsAndCommitsNeverGoBack = new("ZAB-INV-6",
        "the epochs and the delivered and committed zxids never decrease, and a delivered transaction stays in the "
            + "history",
        step => step.Before.Durable.AcceptedEpoch <= step.After.Durable.AcceptedEpoch
            && step.Before.Durable.CurrentEpoch <= step.After.Durable.CurrentEpoch
            && step.Before.Delivered <= step.After.Delivered
            && step.Before.Committed <= step.After.Committed
            && step.Before.Delivered <= step.After.LastZxid);

    /// <summary>A server never leaves a gap between two zxids when it adds a transaction to its history.</summary>
    [Rule("ZAB-INV-1")]
    public static readonly Invariant<(NodeState Before, NodeState After)> HistoryGrowsInOrder = new("ZAB-INV-1",
        "a step appends to a history without a gap",
        step =>
        {
            var history = step.After.Durable.History;
            var count = history.Entries.Count;
            if (ReferenceEquals(history, step.Before.Durable.History) || count == 0) return true;
            var previous = count == 1 ? history.Base : history.Entries[count - 2].Zxid;
            return previous.IsFollowedBy(history.Entries[count - 1].Zxid);
        });

    /// <summary>Checks every step that changes a server's current epoch or accepted epoch. The current epoch must never
    /// exceed the accepted epoch.</summary>
    [Rule("ZAB-INV-2")]
    public static readonly Invariant<(NodeState Before, NodeState After)> CurrentEpochStaysAccepted = new("ZAB-INV-2",
        "when a step writes an epoch, the current epoch is not above the accepted epoch at any crash point",
        step =>
            (step.Before.Durable.AcceptedEpoch == step.After.Durable.AcceptedEpoch
                && step.Before.Durable.CurrentEpoch == step.After.Durable.CurrentEpoch)
            || CurrentEpochIsAccepted.Holds(step.After));

    /// <summary>All invariants about the state of one server.</summary>
    public static readonly ImmutableArray<Invariant<NodeState>> Invariants =
    [
        HistoryIsOrdered, CurrentEpochIsAccepted, DeliveredIsKnownCommitted, ServingServersHaveEnteredTheEpoch,
        TermFitsPhase,
    ];

    /// <summary>All invariants about a single step of a server. The checks are so fast that a running server can run
    /// them after every step.</summary>
    public static readonly ImmutableArray<Invariant<(NodeState Before, NodeState After)>> StepInvariants =
    [
        HistoryGrowsInOrder, CurrentEpochStaysAccepted, EpochsAndCommitsNeverGoBack,
        AfterStep(DeliveredIsKnownCommitted), AfterStep(ServingServersHaveEnteredTheEpoch), AfterStep(TermFitsPhase),
    ];

    private static Invariant<(NodeState Before, NodeState After)> AfterStep(Invariant<NodeState> invariant) =>
        new(invariant.Rule, invariant.Claim, step => invariant.Holds(step.After));
}
