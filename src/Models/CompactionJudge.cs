using System.Numerics;
using Reference.Replication.Replicas;
using M = Reference.Models.Compiled.Compaction;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Models;

/// <summary>Checks the gaps that a follower copies against the model in spec/proofs/Compaction.dfy.</summary>
[Rule("REPL-INV-30")]
internal static class CompactionJudge
{
    public static Refusal? Refuses(ReplicaState was, ReplicaInput input, Step step)
    {
        var now = step.State;
        if (now.CopiedUnder == 0 && input is not FetchAnswered { FirstGap: < long.MaxValue }) return null;
        // A response without batches can begin a copy too.
        var isCopy = input is FetchAnswered && (step.Effects.Any(effect => effect is AppendFetched)
            || (was.Log.IsEmpty && now.CopiedUnder != was.CopiedUnder));
        var guard = isCopy
            ? M.__default.JudgeCopy(LogBefore(was, step), SourceOf(was), ViewOf((FetchAnswered)input), SourceOf(now))
            : M.__default.JudgeSource(SourceOf(was), SourceOf(now));
        return guard.is_Allowed ? null : Guards.Describe(guard) with { What = isCopy ? "its copy" : "the new state" };
    }

    /// <summary>Returns the log to which a step appends. The guards ask only whether it is empty.</summary>
    private static M._ILog LogBefore(ReplicaState was, Step step) => M.Log.create(
        step.Effects.Any(effect => effect is TruncateFully) ? was.Log.End : was.Log.Start, was.Log.End,
        Dafny.Set<BigInteger>.Empty);

    /// <summary>The first gap stands for all, because the others lie beyond it.</summary>
    private static M._IResponse ViewOf(FetchAnswered i) => M.Response.create(
        M.Log.create(i.Offset, i.Batches is [.., var last] ? last.LastOffset + 1 : i.Offset,
            i.FirstGap < long.MaxValue ? Dafny.Set<BigInteger>.FromElements(i.FirstGap) : Dafny.Set<BigInteger>.Empty),
        M.Horizon.create(i.Horizon.Offset, i.Horizon.Version));

    private static M._ISource SourceOf(ReplicaState s) =>
        M.Source.create(s.Partition?.Leader.Value ?? -1, s.CopiedUnder);
}
