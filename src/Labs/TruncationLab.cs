using Reference.Labs.Judging;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Worlds.Partitions;
using static Reference.Labs.Judging.Examiner;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Labs;

/// <summary>The lab <c>truncation</c>: which records a follower removes for a new leader. A log is the list of its
/// records' epochs.</summary>
public interface ITruncation : ISolution
{
    /// <summary>Returns what a follower does when it learns of a new leader.</summary>
    Cut OnNewLeader(IReadOnlyList<int> log, int highWatermark);

    /// <summary>Returns whether a leader answers a follower, whose epoch may differ from its own.</summary>
    bool MayAnswer(int leaderEpoch, int followerEpoch);

    /// <summary>Returns what a follower does when it hears the leader's latest epoch that isn't later than
    /// its own last one, and where that ends.</summary>
    Cut OnAnswer(IReadOnlyList<int> log, int epoch, int end);
}

/// <summary>A follower keeps so many records. Then it asks its leader about the last one's epoch, or fetches.</summary>
public readonly record struct Cut(int Keep, bool ThenAsk);

internal sealed class TruncationLab(BrokerId me, ITruncation solution, Asker asker) : Replica(me, ReplicaSetup.LagMs)
{
    public static Trials Of(ITruncation solution) => (examiner, checks) =>
    {
        var searches = new PartitionSearches(me => new TruncationLab(me, solution, new(examiner, me.Value)), checks);
        return
        [
            searches.Of(2, minInSync: 2, epochs: 4, records: 3, changes: 0),
            searches.Of(3, minInSync: 2, epochs: 6, records: 5, changes: 1, runs: 100),
            // This one is slow, and only shows the harm of steps that the model has refused.
            .. checks.IsEmpty ? [] : (Trial[])[searches.Of(3, minInSync: 2, epochs: 4, records: 1, changes: 0)],
        ];
    };

    protected override Step BeginTruncation(ReplicaState s) => Decide(s, EpochEnd.Undefined,
        log => $"OnNewLeader({log}, {s.HighWatermark})", log => solution.OnNewLeader(log, (int)s.HighWatermark));

    protected override Step TruncateBy(ReplicaState s, EpochEnd leaderEnd)
    {
        var (epoch, end) = (leaderEnd.Epoch.Value, (int)leaderEnd.EndOffset);
        return Decide(s, leaderEnd,
            log => $"OnAnswer({log}, {epoch}, {end})", log => solution.OnAnswer(log, epoch, end));
    }

    protected override EpochEnd EndOffsetFor(ReplicaState s, LeaderEpoch asked) =>
        base.EndOffsetFor(s, asked > s.EnteredEpoch ? s.EnteredEpoch : asked);

    protected override ReplicaError EpochEndRequestError(ReplicaState s, LeaderEpoch epoch)
    {
        if (s.Lead is null || epoch < s.EnteredEpoch) return base.EpochEndRequestError(s, epoch);
        var own = s.EnteredEpoch.Value;
        return asker.Ask($"MayAnswer({own}, {epoch.Value})", () => solution.MayAnswer(own, epoch.Value))
            ? ReplicaError.None
            : ReplicaError.UnknownLeaderEpoch;
    }

    private Step Decide(
        ReplicaState s, EpochEnd answer, Func<string, string> question, Func<IReadOnlyList<int>, Cut> call)
    {
        IReadOnlyList<int> log = [.. Enumerable.Range(0, (int)s.Log.End)
            .Select(offset => s.Log.Epochs.Entries.Last(entry => entry.StartOffset <= offset).Epoch.Value)];
        var (keep, asks) = log.Count == 0 ? default
            : asker.Ask(question(Text(log)), () => call(log), cut => cut.Keep >= 0, "Keep can't be negative");
        return TruncateTo(s, keep).Then(n => !n.Log.IsEmpty && (asks || IsUnconfirmed(n)) ? RequestEpochEnd(n)
            : StartFetching(n));

        // It is safe to trust committed records, but the proved model knows only the leader's word, so it is asked.
        bool IsUnconfirmed(ReplicaState n) => n.Log.End == n.HighWatermark && n.Log.Epochs.Last != answer.Epoch;
    }
}
