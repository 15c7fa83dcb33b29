using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The producers and consumers of the replica, and the properties of the responses that they get.</summary>
internal sealed partial class OneReplicaWorld
{
    private const int MaxRecords = 3, MaxInFlight = 5;

    private ImmutableArray<(ProduceReceived Request, long Offset)> _waiting = [];

    /// <summary>The batches of idempotent producers that the leader has found in its log, or has appended.</summary>
    private ImmutableArray<ProducerBatch> _batches = [];

    private long _lastToken;

    private List<ProducerBatch> InFlight(long producer, int count = MaxInFlight) =>
        [.. _batches.Where(batch => batch.ProducerId == producer).TakeLast(count)];

    private static int SequenceAfter(ProducerBatch batch) =>
        (int)(((long)batch.FirstSequence + batch.Records) % (1L << 31));

    private ProduceReceived Produce()
    {
        var (acks, batch) = (Dice.AnyOf(Acks.All, Acks.All, Acks.Leader, Acks.Leader, Acks.None), AnyBatch());
        return new(++_lastToken, batch.Records, acks, Dice.OneIn(4) ? null : batch)
        {
            FollowsRefusal = Dice.AnyOf<bool?>(null, false, false, true),
        };
    }

    /// <summary>Returns a producer's next batch, a repeated one, or one with wrong numbers.</summary>
    private ProducerBatch AnyBatch()
    {
        var (id, odd) = (Usually(0, Dice.Below(4)), Dice.AnyOf(0, 1, int.MaxValue - Dice.Below(MaxRecords)));
        var first = new ProducerBatch(id, (short)Dice.Below(3), odd, 1 + Dice.Below(MaxRecords), 0);
        if (InFlight(id, MaxInFlight + 1) is not [.., var last] sent) return first;
        var next = first with { Epoch = last.Epoch, FirstSequence = SequenceAfter(last) };
        var (repeated, epoch) = (Dice.AnyIn(sent) with { BaseOffset = 0 }, (short)Math.Max(0, Dice.Near(last.Epoch)));
        return Usually(Dice.OneIn(3) ? repeated : next, Dice.AnyOf(
            repeated with { Records = next.Records }, repeated with { Epoch = epoch }, first with { Epoch = epoch },
            next with { FirstSequence = (int)Math.Clamp(Dice.Near(next.FirstSequence), 0, int.MaxValue) }));
    }

    private void CheckProduce(ProduceReceived request, Step<ReplicaState, ReplicaEffect> step, long end)
    {
        var batch = request.Idempotent.GetValueOrDefault();
        var (sent, isNumbered) = (InFlight(batch.ProducerId), Leads && request.Idempotent is not null);
        var (isKnown, last) = (isNumbered && sent.Count > 0, sent.LastOrDefault());
        var original = sent.Where(copy => isKnown && copy with { BaseOffset = 0 } == batch && copy.Epoch == last.Epoch)
            .Min(copy => (long?)copy.BaseOffset);
        var leavesGap = isKnown
            ? original is null && batch.FirstSequence != (batch.Epoch == last.Epoch ? SequenceAfter(last) : 0)
            : isNumbered && batch.FirstSequence != 0 && request.FollowsRefusal is null && Disk.Start == 0;
        (ReplicaError, bool Applies)[] faults =
        [
            (ReplicaError.NotLeader, !Leads || (isNumbered && !isKnown && request.FollowsRefusal == true)),
            (ReplicaError.NotEnoughReplicas,
                Leads && request.Acks == Acks.All && _known!.Isr.Count < _settings.MinInSync),
            (ReplicaError.InvalidProducerEpoch, isKnown && batch.Epoch < last.Epoch),
            (ReplicaError.OutOfOrderSequence, leavesGap && !(isKnown && batch.Epoch < last.Epoch)),
        ];
        var (isRefused, appended) = (faults.Any(fault => fault.Applies), step.Effects.OfType<Append>().ToList());
        Require("REPL-IDEM", "the log gets each valid batch once, and no other", step.Ignored is not null == isRefused
            && appended.SequenceEqual(isRefused || original is not null
                ? [] : [new Append(request.Token, new(_epoch, end, end + request.Records - 1))]));
        if (isNumbered && appended.Count > 0) _batches = _batches.Add(batch with { BaseOffset = end });
        if (isRefused)
        {
            var answers = step.Effects.OfType<AnswerProduce>().ToList();
            Require("REPL-PRODUCE-1", "a producer that waits hears of a refusal",
                answers.Select(a => (a.Token, a.BaseOffset))
                .SequenceEqual(request.Acks == Acks.None ? [] : [(request.Token, -1L)]));
            foreach (var answer in answers) RequireReason("REPL-PRODUCE-1", answer.Error, faults);
        }
        else if (request.Acks != Acks.None) _waiting = _waiting.Add((request, original ?? end));
    }

    private void CheckResponses(ReplicaInput input, ImmutableArray<ReplicaEffect> effects)
    {
        foreach (var answer in effects.OfType<AnswerProduce>())
        {
            var (request, offset) = _waiting.FirstOrDefault(waiting => waiting.Request.Token == answer.Token);
            Require("REPL-ACK-3", "a request gets one response, which is true", request is null
                ? input is ProduceReceived refused && refused.Token == answer.Token && answer.Error != ReplicaError.None
                : answer.BaseOffset == (answer.Error == ReplicaError.None ? offset : -1)
                    && (IsDue(request, offset, answer.Error)
                        || (answer.Error == ReplicaError.NotEnoughReplicasAfterAppend
                        && request.Acks == Acks.All && _known!.Isr.Count < _settings.MinInSync
                        && !_known.Elr.IsEmpty)));
            _waiting = _waiting.Remove((request!, offset));
        }
        Require("REPL-ACK-5", "no producer waits for a response that the leader could give", !_waiting.Any(waiting =>
            Enum.GetValues<ReplicaError>().Any(error => IsDue(waiting.Request, waiting.Offset, error))));

        bool IsDue(ProduceReceived request, long offset, ReplicaError error) => error switch
        {
            ReplicaError.None => offset + request.Records <= (request.Acks == Acks.All ? Committed : Durable),
            ReplicaError.NotLeader => !Leads,
            ReplicaError.RequestTimedOut => input is ProduceExpired expired && expired.Token == request.Token,
            ReplicaError.NotEnoughReplicasAfterAppend => request.Acks == Acks.All && _known?.Isr.Count < MinCopies,
            _ => false,
        };
    }

    private void CheckDeletion(LogStartMoved request, long start)
    {
        Require("REPL-READ-3", "a leader deletes the requested records as far as they are committed",
            start == Math.Max(Disk.Start, Math.Min(request.Offset, Committed))
            && replica.DeletableUpTo(_host.State) == Committed);
        if (start > Disk.Start) _host = _host.Run(new MoveLogStart(start), request);
    }

    private (ReplicaError Error, bool Applies)[] FaultsOfRead(LeaderEpoch epoch, long offset, bool serves)
    {
        var order = epoch == LeaderEpoch.None ? 0 : _known is null ? 1 : epoch.Value - _epoch.Value;
        return
        [
            (ReplicaError.FencedLeaderEpoch, order < 0), (ReplicaError.UnknownLeaderEpoch, order > 0),
            (ReplicaError.NotLeader, !serves),
            (ReplicaError.OffsetOutOfRange, serves && order == 0 && (offset < Disk.Start || offset > Disk.End)),
        ];
    }

    private void CheckReads(LeaderEpoch epoch, long offset, LeaderEpoch asked)
    {
        var (s, faults) = (_host.State, FaultsOfRead(epoch, Disk.End, Leads));
        var (latest, end) = (replica.LatestOffset(s, epoch), replica.EpochEndOffset(s, epoch, asked));
        if (Broken is not null) return;
        foreach (var (read, serves) in new[]
            { (replica.Readable(s, epoch, offset), Leads),
                (replica.Inspectable(s, epoch, offset), _known is not null) })
        {
            RequireReason("REPL-READ", read.Error, FaultsOfRead(epoch, offset, serves));
            Require("REPL-READ-1", "readers get the committed records",
                read == new Fetchable(read.Error, Committed, Committed, Disk.Start));
        }
        RequireReason("REPL-READ-2", latest.Error,
            [.. faults, (ReplicaError.OffsetNotAvailable, Leads && Committed < _endAtElection)]);
        Require("REPL-READ-2", "the latest offset is the high watermark", (latest.Offset, latest.LeaderEpoch)
            == (latest.Error == ReplicaError.None ? (Committed, _epoch) : (-1, LeaderEpoch.None)));
        RequireReason("REPL-FENCE-2", end.Error, faults);
        Require("REPL-EPOCH-2", "an epoch ends where the first record of a later epoch is", end.End
            == (end.Error == ReplicaError.None ? Disk.ToModel().Enter(_epoch).AnswerFor(asked) : EpochEnd.Undefined));
        if (Broken is not null) Note(() => $"a client in epoch {epoch} reads {offset}, and asks where {asked} ends");
    }
}
