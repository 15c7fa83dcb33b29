using Reference.Replication;
using Reference.Replication.Replicas;
using static Reference.Models.Compiled.Partition.Action;
using static Reference.Models.ReplicaView;
using M = Reference.Models.Compiled.Partition;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Models;

/// <summary>Checks a replica's step against the model in spec/proofs/Partition.dfy. This class translates the input and
/// the effects into the model's actions. The model must allow each action, and must end in the replica's new
/// state.</summary>
[Rule("REPL-INV-30")]
internal static class PartitionJudge
{
    public const string Invariant = "REPL-INV-30";
    public const string Claim = "the proved models of a partition and of admission allow each step of a broker";

    public static Refusal? Refuses(Replica core, ReplicaState was, ReplicaInput input, Step step)
    {
        var now = step.State;
        if (ReferenceEquals(was, now) && step.Effects.IsEmpty) return null;
        // Skip a log whose first offsets have no leader epoch, because the model can't represent it. That happens if
        // the leader epoch cache of a compacted log was rebuilt.
        if (was.Log.Epochs.Entries is [var oldest, ..] && oldest.StartOffset > was.Log.Start) return null;
        var replica = ViewOf(core.Me, was, isLost: was.IsIncomplete && now.Lead is null);
        Refusal? refusal = null;

        FlushIfFree();
        if (step.Ignored is null) Take(Received(was, input, step), "its input");
        foreach (var effect in step.Effects) Take(Done(was, input, effect), effect);
        if (now.Phase == ReplicaPhase.Fetching && !replica.dtor_role.is_Fetching)
            Take(create_StartFetching(AnswerIn(input)), "the end of truncating");
        if (now.Log.Start > was.Log.Start && !now.IsIncomplete) Take(create_Trim(now.Log.Start), "the new log start");
        foreach (var effect in step.Effects)
            if (effect is Fetch fetch) Take(create_Fetch(fetch.LeaderEpoch.Value, fetch.From), effect);
        if (!now.IsIncomplete && OnDisk(was, step) is { } disk)
        {
            Take(create_Become(ViewOf(core.Me, disk, isLost: false)), "what it has written");
            Take(create_Show(disk.Log.CheckpointedHighWatermark), "the high watermark on its disk");
        }
        Take(create_Become(ViewOf(core.Me, now, now.IsIncomplete)), "the new state");
        if (now.Lead is not null)
            foreach (var answer in Answers(core, was, now)) Take(answer, "an answer that it would give");
        return refusal;

        void Take(M._IAction? action, object what)
        {
            if (action is null || refusal is not null) return;
            if (M.__default.Judge(replica, action) is { is_Allowed: false } guard)
                refusal = Guards.Describe(guard) with { What = $"{what}" };
            replica = M.__default.After(replica, action);
            FlushIfFree();
        }

        // An empty log needs no flush, nor does one whose settings ask for none.
        void FlushIfFree()
        {
            if (replica.dtor_flushed < replica.dtor_end && (!Flushes(now) || replica.dtor_start == replica.dtor_end))
                replica = M.__default.After(replica, create_Flush(replica.dtor_end));
        }
    }

    private static M._IAction? Received(ReplicaState s, ReplicaInput input, Step step) =>
        input switch
        {
            LeaderAndIsrReceived i when s is { Phase: ReplicaPhase.Offline, Partition: { } newer }
                && newer == step.State.Partition && newer.LeaderEpoch == i.State.LeaderEpoch
                && newer.Version > i.State.Version => create_Obey(ViewOf(newer, i.Replicas)),
            LeaderAndIsrReceived i => create_Obey(ViewOf(i.State, i.Replicas)),
            StopReplicaReceived => create_Stop(),
            Flushed i => create_Flush(i.Offset),
            FetchReceived i => create_Note(i.Replica.Value, i.LeaderEpoch.Value, Span(i.LogStart, i.Offset),
                i.BrokerEpoch != BrokerEpoch.Unknown && i.BrokerEpoch == i.Registered),
            IsrWritten i when s.Partition is { } newer && newer.Version >= i.Version =>
                create_Learn(ViewOf(newer with { LeaderEpoch = i.LeaderEpoch }, s.Replicas)),
            IsrWritten i when s is { Lead.Change: { } c, Partition: { } known } => create_Learn(ViewOf(
                known with { LeaderEpoch = i.LeaderEpoch, Version = i.Version, Isr = c.Isr, Elr = c.Elr }, s.Replicas)),
            StateRead { State: { } stored } => create_Learn(ViewOf(stored, s.Replicas)),
            FetchAnswered when step.State.Phase == ReplicaPhase.Truncating => create_CompareAgain(),
            FetchAnswered { Error: ReplicaError.None or ReplicaError.OffsetOutOfRange } i =>
                Copied(i, s.Log.IsEmpty, step),
            _ => null,
        };

    private static M._IAction Copied(FetchAnswered i, bool isEmpty, Step step)
    {
        var (epochs, end) = (M.Epochs.create_NoEpoch(), i.Offset);
        foreach (var batch in i.Batches)
        {
            if (epochs.is_NoEpoch || epochs.dtor_epoch != batch.Epoch.Value)
                epochs = M.Epochs.create_Epoch(batch.Epoch.Value, end, epochs);
            end = batch.LastOffset + 1;
        }
        // The model knows only offsets, not batches. So if an empty follower's fetch offset lies inside the first
        // returned batch, the model sees an OffsetOutOfRange response. So it does if a follower copies anew.
        var isWithin = isEmpty && i.LogStart < i.Offset && i.Batches is [var first, ..] && first.BaseOffset < i.Offset;
        var isInRange = i.Error == ReplicaError.None && !isWithin && !CopiesAnew(i, step);
        var response = M.Response.create(i.LeaderEpoch.Value, i.Offset, isInRange, end, i.HighWatermark, i.LogStart);
        return create_Copy(response, epochs, step.State.HighWatermark);
    }

    private static M._IAction? Done(ReplicaState s, ReplicaInput input, ReplicaEffect effect) => effect switch
    {
        Append { Batch: var b } => create_Append(b.Epoch.Value, b.BaseOffset, b.LastOffset + 1),
        HighWatermarkAdvanced e => create_Commit(e.Offset, MinInSync(s, input)),
        WriteIsr e => create_Propose(
            e.LeaderEpoch.Value, e.ExpectedVersion, Set(e.Isr.Union(e.Elr)), Set(e.Restarted), MinInSync(s, input)),
        AnswerFetch { Error: ReplicaError.None or ReplicaError.OffsetOutOfRange } e => create_Respond(M.Response
            .create(e.LeaderEpoch.Value, e.From, e.Error == ReplicaError.None, e.UpTo, e.HighWatermark, e.LogStart)),
        AnswerProduce { Error: ReplicaError.None } e => create_Show(PromisedEnd(s, input, e)),
        Truncate e when e.End != s.Log.End => create_Cut(AnswerIn(input), e.End),
        TruncateFully e when input is not FetchAnswered && !s.IsIncomplete => create_Cut(AnswerIn(input), e.Start),
        MoveLogStart e => create_Trim(e.Start),
        DeleteLog => create_Delete(input is not StopReplicaReceived { Delete: true } i ? int.MinValue
            : (i.LeaderEpoch == LeaderEpoch.None ? s.EnteredEpoch : i.LeaderEpoch).Value),
        AnswerFetch or AnswerProduce or AnswerDelete or RefuseOrder or SetAside or Truncate or TruncateFully
            or AppendFetched or WriteEpoch or CheckpointHighWatermark or Flush or Fetch or StopFetching or AskEpochEnd
            or ReadState or ReadProducers or VerifyTransaction or SetAlarm => null,
    };

    private static int MinInSync(ReplicaState s, ReplicaInput input) => (input switch
    {
        SettingsChanged i => s with { Settings = i.Settings },
        LeaderAndIsrReceived i => s with { Replicas = i.Replicas, Adding = i.Adding },
        _ => s,
    }).MinInSync;

    /// <summary>Returns the end offset of a batch that is acknowledged with acks=all. Returns 0 for other acks
    /// settings, which promise no commit.</summary>
    private static long PromisedEnd(ReplicaState s, ReplicaInput input, AnswerProduce answer)
    {
        foreach (var waiter in s.Lead?.CommitWaiters ?? [])
            if (waiter.Token == answer.Token && waiter.BaseOffset == answer.BaseOffset) return waiter.RequiredOffset;
        var request = (s.Lead?.Verifications ?? []).SelectMany(verification => verification.Waiting)
            .Prepend((input as ProducersRead)?.Waiting ?? input as ProduceReceived)
            .FirstOrDefault(one => one?.Token == answer.Token);
        return request is { Acks: Acks.All } ? answer.BaseOffset + request.Records : 0;
    }

    /// <summary>Returns the responses that a leader would give to read-only requests, which aren't steps and would
    /// otherwise go unchecked: the offsets that consumers can see and, after a change of leader epochs, the responses
    /// to OffsetForLeaderEpoch.</summary>
    private static IEnumerable<M._IAction> Answers(Replica core, ReplicaState was, ReplicaState s)
    {
        yield return create_Show(core.Readable(s, LeaderEpoch.None, s.Log.Start).UpTo);
        yield return create_Show(core.Inspectable(s, LeaderEpoch.None, s.Log.Start).UpTo);
        if (core.LatestOffset(s, LeaderEpoch.None) is { Error: ReplicaError.None } latest)
            yield return create_ReportEnd(latest.Offset);
        if (was.Lead is not null && was.EnteredEpoch == s.EnteredEpoch && was.Log.Epochs.Equals(s.Log.Epochs))
            yield break;
        var own = s.EnteredEpoch.Value;
        foreach (var epoch in s.Log.Epochs.Entries.Select(entry => entry.Epoch.Value).Append(own).Distinct())
            for (var asked = Math.Max(0, epoch - 1); asked <= epoch; asked++)
                for (var named = Math.Max(0, own - 1); named <= own + 1; named++)
                    if (core.EpochEndOffset(s, new(named), new(asked)) is { Error: ReplicaError.None, End: var end })
                        yield return create_Answer(M.EpochEnd.create(named, asked, end.Epoch.Value, end.EndOffset));
    }

    private static M._IEpochEnd AnswerIn(ReplicaInput input) => input is EpochEndAnswered { Error: 0 } i
        ? M.EpochEnd.create(i.LeaderEpoch.Value, i.Asked.Value, i.End.Epoch.Value, i.End.EndOffset)
        : M.EpochEnd.create(-1, -1, -1, -1);
}
