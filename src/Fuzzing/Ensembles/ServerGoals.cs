using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Lists the coverage goals for ZAB: situations that the random runs must reach. Each goal is a condition on a
/// single step of a server.</summary>
internal static class ServerGoals
{
    /// <summary>The situations that random simulations of a whole ensemble often reach, such as "a leader
    /// commits".</summary>
    public static ImmutableArray<Reachable<TakenStep>> Common { get; } =
    [
        new("a candidate waits for more votes", step => step.Step.State.Settling),
        new("a leader sends a snapshot", step => Has(step, effect => effect is SendSnapshot)),
        new("a leader commits", step => Has(step, effect => effect is Send { Message: Commit })),
        new("a leader runs out of zxids", step => step.Input is Proposed && Has(step, effect => effect is Depose)),
        new("a follower installs a snapshot", step => Has(step, effect => effect is Restore)),
        new("a follower acknowledges", step => Has(step, effect => effect is Send { Message: Ack })),
        new("a follower regains its vote", step =>
            step is { Before.HasVote: false, Step.State: { HasVote: true, Phase: Phase.Broadcast } }),
        new("a write finishes in a later term", step =>
            step is { Input: Persisted, Before: { Outstanding.Abandoned: > 0, Phase: not Phase.Election } }),
        new("a snapshot frees memory", step => step is { Input: SnapshotTaken, Step.Ignored: null }),
        Timeout("a server gives up on a silent candidate", Alarm.ElectionResend),
        Timeout("discovery times out", Alarm.Discovery),
        Timeout("synchronization times out", Alarm.Synchronization),
        Timeout("a leader hears no quorum in time", Alarm.QuorumCheck),
        Timeout("a follower leaves a silent leader", Alarm.LeaderSilent),
    ];

    /// <summary>The coverage goals for the simulation that gives random inputs to a single server.</summary>
    public static ImmutableArray<Reachable<TakenStep>> All { get; } =
    [
        .. Common,
        new("a leader sends TRUNC", step => Has(step, effect => effect is Send { Message: Trunc })),
        new("a leader catches up", step =>
            step.Before.Leading?.CatchUp is not null && Has(step, effect => effect is Persist { Write: EnterEpoch })),
        new("a leader chooses among histories", step =>
            step.Step.State.Leading is { CatchUp: not null, Ahead.Length: > 1 }),
        new("a candidate fails", step => step.Before.Leader is null && step.Step.State.Failures > step.Before.Failures),
        new("a backoff ends", step => step.Before.IsBackingOff && !step.Step.State.IsBackingOff),
        new("a follower sends its history", step => step.Step.State.Following is { HasSentHistory: true }),
        new("a link replaces an open link", step =>
            step.Input is Connected link && step.Before.Connected.Contains(link.Peer)),
        new("a leader ignores an ACK", step =>
            step is { Input: Received { Message: Ack }, Before.IsEstablished: true, Step.Ignored: not null }),
    ];

    private static Reachable<TakenStep> Timeout(string name, Alarm alarm) =>
        new(name, step => step.Input is AlarmFired fired && fired.Alarm == alarm
            && (step.Step.State.Leader != step.Before.Leader || Has(step, effect => effect is Disconnect)));

    private static bool Has(TakenStep step, Func<Effect, bool> matches) => step.Step.Effects.Any(matches);
}
