using System.Numerics;
using Reference.Replication;
using Reference.Replication.Replicas;
using static Reference.Models.Compiled.Availability.__default;
using M = Reference.Models.Compiled.Availability;
using Step =
    Reference.Kernel.Step<Reference.Replication.Replicas.ReplicaState, Reference.Replication.Replicas.ReplicaEffect>;

namespace Reference.Models;

/// <summary>Checks each step of a replica against its liveness obligations in spec/proofs/Availability.dfy. This class
/// translates the step for the model, and the translation itself isn't proved.</summary>
[Rule("REPL-INV-30")]
internal static class ReplicaDutyJudge
{
    private static readonly M._IRole NoRole = new M.Role_NoRole(), Truncating = new M.Role_Truncating(),
        Fetching = new M.Role_Fetching();

    private static readonly M._IRequest NoRequest = new M.Request_NoRequest();
    private static readonly M._IChange NoChange = new M.Change_NoChange();

    public static Refusal? Refuses(Replica core, ReplicaState was, ReplicaInput input, Step step)
    {
        var isCommand = input is LeaderAndIsrReceived;
        if ((isCommand || Follows(was) || Follows(step.State))
            && JudgeFollower(AsFollower(core.Me, was, input, step)) is { is_Allowed: false } duty)
            return Guards.Describe(duty);
        if ((isCommand || was.Lead is not null || step.State.Lead is not null)
            && JudgeLeader(AsLeader(core, was, input, step)) is { is_Allowed: false } owed)
            return Guards.Describe(owed);
        return null;
    }

    private static bool Follows(ReplicaState s) => s.Phase is ReplicaPhase.Truncating or ReplicaPhase.Fetching;

    private static long StoredEnd(ReplicaState s) => ReplicaView.Flushes(s) ? s.Log.Flushed : s.Log.End;

    private static M.FollowerStep AsFollower(BrokerId me, ReplicaState was, ReplicaInput input, Step step)
    {
        var (before, sent, setsRetry) = (FollowerOf(was), NoRequest, false);
        foreach (var effect in step.Effects)
        {
            setsRetry |= effect is SetAlarm { Alarm: ReplicaAlarm.Retry };
            sent = effect switch
            {
                AskEpochEnd e => new M.Request_AskEpochEnd(e.LeaderEpoch.Value, e.Epoch.Value),
                Fetch e => new M.Request_Fetch(e.LeaderEpoch.Value, e.From),
                Flush e => new M.Request_Flush(e.End),
                StopFetching => NoRequest,
                _ => sent,
            };
        }
        M._IFollowerInput seen = input switch
        {
            LeaderAndIsrReceived { State: var state } when state.Leader != me && state.Leader != BrokerId.None =>
                new M.FollowerInput_Follow(state.LeaderEpoch.Value),
            LeaderAndIsrReceived or StopReplicaReceived or SettingsChanged => new M.FollowerInput_Interruption(),
            EpochEndAnswered i => new M.FollowerInput_Answered(
                new M.Request_AskEpochEnd(i.LeaderEpoch.Value, i.Asked.Value),
                i.Error == ReplicaError.None ? new M.Response_EpochEnd(i.End.Epoch.Value) : new M.Response_Failure()),
            FetchAnswered i => new M.FollowerInput_Answered(new M.Request_Fetch(i.LeaderEpoch.Value, i.Offset),
                ReplicaView.CopiesAnew(i, step) ? new M.Response_Unusable() : ResponseIn(was, i)),
            Flushed i => new M.FollowerInput_Answered(new M.Request_Flush(i.Offset), new M.Response_Flushed()),
            LeaderUnreachable i when Follows(was) && i.LeaderEpoch == was.EnteredEpoch =>
                new M.FollowerInput_Answered(NextOf(before), new M.Response_Failure()),
            AlarmFired { Alarm: ReplicaAlarm.Retry } => new M.FollowerInput_RetryDue(),
            _ => new M.FollowerInput_Unrelated(),
        };
        return new(before, seen, FollowerOf(step.State), sent, setsRetry);
    }

    private static M.Follower FollowerOf(ReplicaState s) => new(s.EnteredEpoch.Value,
        !Follows(s) ? NoRole : s.Phase == ReplicaPhase.Fetching ? Fetching : Truncating,
        s.AskedEpoch.Value, s.Log.Epochs.Entries.Length, s.Log.End, StoredEnd(s));

    private static M._IResponse ResponseIn(ReplicaState s, FetchAnswered i)
    {
        if (i.Error == ReplicaError.OffsetOutOfRange)
            return i.LogStart > i.Offset ? new M.Response_OutOfRange(i.LogStart) : new M.Response_Unusable();
        if (i.Error != ReplicaError.None) return new M.Response_Failure();
        var (epoch, end) = (s.Log.Epochs.Last, i.Offset);
        foreach (var batch in i.Batches)
        {
            if (batch.BaseOffset < end || batch.LastOffset < batch.BaseOffset || batch.Epoch < epoch
                || batch.Epoch > i.LeaderEpoch)
                return new M.Response_Unusable();
            (epoch, end) = (batch.Epoch, batch.LastOffset + 1);
        }
        return new M.Response_Records(end);
    }

    private static M.LeaderStep AsLeader(Replica core, ReplicaState was, ReplicaInput input, Step step)
    {
        var (served, flushes, setsLagCheck, writes, rereads) = (-1L, -1L, false, false, false);
        List<BigInteger>? answered = null;
        foreach (var effect in step.Effects)
        {
            if (effect is AnswerFetch { Error: ReplicaError.None } response) served = response.UpTo;
            if (effect is Flush flush) flushes = flush.End;
            if (effect is AnswerProduce answer) (answered ??= []).Add(answer.Token);
            setsLagCheck |= effect is SetAlarm { Alarm: ReplicaAlarm.LagCheck };
            writes |= effect is WriteIsr;
            rereads |= effect is ReadState;
        }
        var before = LeaderOf(core, was);
        return new(before, LeaderInputOf(core, was, input),
            ReferenceEquals(was, step.State) ? before : LeaderOf(core, step.State), served, flushes, setsLagCheck,
            writes, rereads,
            answered is null ? Dafny.Set<BigInteger>.Empty : Dafny.Set<BigInteger>.FromCollection(answered));
    }

    private static M._ILeaderInput LeaderInputOf(Replica core, ReplicaState s, ReplicaInput input) =>
        (input, s.Lead?.Change?.IsUnknown) switch
        {
            (LeaderAndIsrReceived { State: var state }, _) when state.Leader == core.Me && !s.MayLackRecords =>
                new M.LeaderInput_Lead(state.LeaderEpoch.Value),
            (LeaderAndIsrReceived or StopReplicaReceived or SettingsChanged or LogStartMoved
                or DeleteRecordsReceived, _) => new M.LeaderInput_Upheaval(),
            (FetchReceived i, _) when IsValid(core, s, i) =>
                new M.LeaderInput_FetchReceived(i.Replica.Value, Math.Max(0, i.LogStart), i.Offset, i.NowMs),
            (AlarmFired { Alarm: ReplicaAlarm.LagCheck } i, _) => new M.LeaderInput_LagCheck(i.NowMs),
            (Flushed i, _) => new M.LeaderInput_LogFlushed(i.Offset),
            (IsrWritten i, false) when i.LeaderEpoch == s.EnteredEpoch =>
                new M.LeaderInput_Outcome(i.Version > s.Partition!.Version),
            (IsrWriteFailed i, false) when i.LeaderEpoch == s.EnteredEpoch => new M.LeaderInput_Outcome(false),
            (StateRead { State: { } stored } i, true)
                when i.LeaderEpoch == s.EnteredEpoch && stored.LeaderEpoch == s.EnteredEpoch =>
                new M.LeaderInput_Outcome(stored.Version >= s.Partition!.Version),
            _ => new M.LeaderInput_Routine(),
        };

    private static bool IsValid(Replica core, ReplicaState s, FetchReceived i) => s.Lead is { } lead
        && i.LeaderEpoch == s.EnteredEpoch && s.Log.Start <= i.Offset && i.Offset <= s.Log.End
        && i.BrokerEpoch != BrokerEpoch.Unknown && i.BrokerEpoch == i.Registered
        && lead.Followers.Any(known => known.Broker == i.Replica && known.BrokerEpoch <= i.BrokerEpoch)
        && core.DivergenceOf(s, i.LastEpoch, i.Offset) is null;

    private static M.Leader LeaderOf(Replica core, ReplicaState s)
    {
        Dafny.IMap<BigInteger, M._INote> notes = Dafny.Map<BigInteger, M._INote>.Empty;
        Dafny.IMap<BigInteger, BigInteger> waiting = Dafny.Map<BigInteger, BigInteger>.Empty;
        foreach (var f in s.Lead?.Followers ?? [])
            notes = Dafny.Map<BigInteger, M._INote>.Update(
                notes, f.Broker.Value, new M.Note(f.EndOffset, f.FetchedMs, f.LeaderEndAtFetch, f.CaughtUpMs));
        foreach (var waiter in s.Lead?.CommitWaiters ?? [])
            waiting = Dafny.Map<BigInteger, BigInteger>.Update(waiting, waiter.Token, waiter.RequiredOffset);
        var change = s.Lead?.Change is not { } c ? NoChange
            : c.IsUnknown ? new M.Change_Reading(ReplicaView.Set(c.Isr))
            : new M.Change_Writing(ReplicaView.Set(c.Isr), !c.Elr.IsEmpty);
        return new(s.Lead is not null, core.Me.Value, s.EnteredEpoch.Value,
            Math.Min(s.MinInSync, s.Replicas.Count), core.LagTimeMaxMs,
            ReplicaView.Set(s.Partition?.Isr ?? []), s.Partition is { Elr.IsEmpty: false }, change, notes, s.Log.Start,
            s.Lead?.EpochStart ?? 0, s.HighWatermark, StoredEnd(s), s.Log.End, waiting);
    }
}
