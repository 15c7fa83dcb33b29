using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The producers and their transaction coordinators, and the properties of what becomes of their batches.
/// </summary>
internal sealed partial class OneReplicaWorld
{
    /// <summary>A group coordinator writes in the name of this producer, without sequence numbers.</summary>
    private const int InternalProducer = 3;

    private const int MaxRecords = 3;

    private ImmutableArray<(ProduceReceived Request, long Offset)> _waiting = [];

    /// <summary>The batches that would open a transaction, and wait for the word of its coordinator.</summary>
    private ImmutableArray<ProduceReceived> _held = [];

    /// <summary>The open questions to coordinators, and whether a marker of the producer has overtaken each.</summary>
    private ImmutableArray<(VerifyTransaction Question, bool IsOutdated)> _questions = [];

    /// <summary>The batches with a producer id that the leader has found in its log, or has appended.</summary>
    private ImmutableArray<ProducerBatch> _batches = [];

    private long _lastToken;
    private bool _hasTransactions;

    private ProducerLog LogOf(long producer) => new([.. _batches.Where(batch => batch.ProducerId == producer)]);

    private IEnumerable<ProduceReceived> HeldWith(long producer, short epoch) =>
        _held.Where(held => (held.Idempotent!.Value.ProducerId, held.Idempotent.Value.Epoch) == (producer, epoch));

    private ProduceReceived Produce()
    {
        var (acks, batch) = (Dice.AnyOf(Acks.All, Acks.All, Acks.Leader, Acks.Leader, Acks.None), AnyBatch());
        var isInternal = batch.ProducerId == InternalProducer;
        if (isInternal || (_hasTransactions && !Dice.OneIn(8))) batch = batch with { Kind = BatchKind.Transactional };
        var coordinatorEpoch = (int)Math.Max(0, Dice.Near(LogOf(batch.ProducerId).CoordinatorEpoch));
        var epoch = (short)(batch.Epoch + Usually(0, 1));
        if (_hasTransactions && Dice.OneIn(4))
            batch = ProducerBatch.Marker(batch.ProducerId, epoch, commits: Dice.OneIn(2), coordinatorEpoch);
        return new(++_lastToken, batch.Records, acks, Dice.OneIn(6) ? null : batch)
        {
            FollowsRefusal = Dice.AnyOf<bool?>(null, false, false, true),
            IsInternal = isInternal,
            RaisesEpoch = Dice.OneIn(4),
        };
    }

    /// <summary>Returns a producer's next batch, a repeated one, or one with wrong numbers.</summary>
    private ProducerBatch AnyBatch()
    {
        var (id, odd) = (Dice.OneIn(4) ? Dice.Below(4) : 0, Dice.AnyOf(0, 0, 1, int.MaxValue - Dice.Below(MaxRecords)));
        var (log, first) = (LogOf(id), new ProducerBatch(id, (short)Dice.Below(3), odd, 1 + Dice.Below(MaxRecords), 0));
        if (!log.IsKnown) return first;
        var next = first with { Epoch = log.Epoch, FirstSequence = log.NextSequence };
        var repeated = Dice.AnyIn([.. log.Latest(ProducerLog.MaxInFlight + 1), next]) with { BaseOffset = 0 };
        var (epoch, sequence) = ((short)Math.Max(0, Dice.Near(log.Epoch)), Dice.Near(log.NextSequence));
        if (Dice.OneIn(8)) return next with { Epoch = (short)(log.Epoch + 1), FirstSequence = 0 };
        return !Dice.OneIn(5) ? Dice.AnyOf(next, next, repeated) : Dice.AnyOf(
            repeated with { Records = next.Records }, repeated with { Epoch = epoch }, first with { Epoch = epoch },
            next with { FirstSequence = (int)Math.Clamp(sequence, 0, int.MaxValue) });
    }

    /// <summary>Only a producer's next batch shows whether the leader has forgotten it.</summary>
    private void ExpireProducers()
    {
        Give(new ProducersIdle(Dice.AnyOf(Offset(), Disk.End), Dice.AnyOf(Offset() - 2, Disk.End)));
        if (Leads) Give(Produce());
    }

    private TransactionVerified Verdict() => new(Usually(Dice.AnyIn(_questions).Question.Token, _lastToken),
        Dice.OneIn(4) ? ReplicaError.InvalidTxnState : ReplicaError.None);

    private (ReplicaError Error, bool Applies)[] FaultsOf(ProduceReceived request, bool isDuplicate)
    {
        (ReplicaError, bool)[] faults = [(ReplicaError.NotLeader, !Leads), (ReplicaError.NotEnoughReplicas,
            Leads && request.Acks == Acks.All && _known!.Isr.Count < MinCopies)];
        if (!Leads || isDuplicate || request.Idempotent is not { } batch) return faults;
        if (batch.Kind == BatchKind.Transactional && HeldWith(batch.ProducerId, batch.Epoch).Any()) return faults;

        var log = LogOf(batch.ProducerId);
        var (isFenced, isNumbered) = (log.IsKnown && batch.Epoch < log.Epoch, !batch.IsMarker && !request.IsInternal);
        var isLateMarker = batch.IsMarker && request.RaisesEpoch && batch.Epoch == log.Epoch && log.IsInTransaction;
        var hasOwnEpoch = batch.Kind == BatchKind.Transactional && request.RaisesEpoch;
        var leavesGap = log.IsKnown ? batch.FirstSequence != (batch.Epoch == log.Epoch ? log.NextSequence : 0)
            : batch.FirstSequence != 0 && (hasOwnEpoch || (request.FollowsRefusal is null && Disk.Start == 0));
        return
        [
            .. faults,
            (ReplicaError.NotLeader, isNumbered && !log.IsKnown && !hasOwnEpoch && request.FollowsRefusal == true),
            (ReplicaError.InvalidProducerEpoch, isFenced || isLateMarker),
            (ReplicaError.OutOfOrderSequence, isNumbered && leavesGap && !isFenced),
            (ReplicaError.InvalidTxnState, batch.Kind == BatchKind.Idempotent && log.IsInTransaction),
            (ReplicaError.TransactionCoordinatorFenced,
                batch.IsMarker && batch.CoordinatorEpoch < log.CoordinatorEpoch),
        ];
    }

    private void CheckBatches(ReplicaInput input, Step<ReplicaState, ReplicaEffect> step, long end)
    {
        // Each check takes the effects that it accounts for, and none may be left.
        var effects = step.Effects.Where(effect => effect is Append or AnswerProduce or VerifyTransaction).ToList();
        if (input is ProduceReceived request)
            Require("REPL-PRODUCE-1", "the broker learns whether a batch is refused",
                IsRefused(request, effects, ref end, isVerified: false) == step.Ignored is not null);
        if (input is ProducersIdle idle)
            _batches = _batches.RemoveAll(batch => LogOf(batch.ProducerId).HasExpired(idle));
        foreach (var (question, isOutdated) in _questions)
        {
            var held = HeldWith(question.ProducerId, question.Epoch).ToList();
            var error = input switch
            {
                _ when !Leads => ReplicaError.NotLeader,
                ProduceExpired due when held.Exists(one => one.Token == due.Token) => ReplicaError.RequestTimedOut,
                TransactionVerified verdict when verdict.Token == question.Token => verdict.Error,
                _ => (ReplicaError?)null,
            };
            if (error is null) continue;
            if (error == ReplicaError.None && isOutdated && !held[0].RaisesEpoch) error = ReplicaError.NotLeader;
            (_questions, _held) = (_questions.Remove((question, isOutdated)), _held.RemoveRange(held));
            if (error != ReplicaError.None) foreach (var one in held) CheckRefusal(one, effects, (error.Value, true));
            else if (isOutdated) foreach (var one in held) Hold(one, effects);
            else foreach (var one in held) IsRefused(one, effects, ref end, isVerified: one == held[0]);
        }
        effects.RemoveAll(effect => effect is AnswerProduce answer && IsTrue(answer, input));
        Require("REPL-ACK-3", "nothing is appended or acknowledged without a reason, and no request is answered twice",
            effects.Count == 0, () => $"{effects[0]}");
        Require("REPL-ACK-5", "no producer waits for a response that the leader could give", !_waiting.Any(waiting =>
            Enum.GetValues<ReplicaError>().Any(error => IsDue(waiting.Request, waiting.Offset, error, input))));
    }

    private bool IsRefused(ProduceReceived request, List<ReplicaEffect> effects, ref long end, bool isVerified)
    {
        var (batch, log) = (request.Idempotent, LogOf(request.Idempotent?.ProducerId ?? -1));
        var isQueued = batch is { Kind: BatchKind.Transactional } b && HeldWith(b.ProducerId, b.Epoch).Any();
        var original = batch is { IsMarker: false } && !request.IsInternal && !isQueued
            ? log.OffsetOfOriginal(batch.Value) : null;
        if (batch?.Kind == BatchKind.Transactional && original < Math.Min(_endAtElection, log.SettledBelow))
        {
            CheckRefusal(request, effects, [.. FaultsOf(request, true), (ReplicaError.OutOfOrderSequence, true)]);
            return true;
        }
        var isInOpen = batch?.Kind == BatchKind.Transactional && log.IsInTransaction;
        (ReplicaError, bool Applies)[] faults = [.. FaultsOf(request, original is not null),
            (ReplicaError.NotLeader, isVerified && isInOpen && log.Epoch < batch!.Value.Epoch)];
        if (faults.Any(fault => fault.Applies))
        {
            CheckRefusal(request, effects, faults);
            return true;
        }
        var continues = isInOpen && log.Epoch == batch!.Value.Epoch;
        var opens = batch?.Kind == BatchKind.Transactional && !continues && original is null;
        var isInherited = continues && log.LastOffset < _endAtElection;
        if (isQueued || ((opens || isInherited) && !isVerified)) Hold(request, effects, isInherited);
        else if (request.Acks != Acks.None) _waiting = _waiting.Add((request, original ?? end));
        if (original is not null || _held.Contains(request)) return false;

        Require("REPL-IDEM", "the log gets each valid batch that it doesn't have yet",
            effects.Remove(new Append(request.Token, new(_epoch, end, end + request.Records - 1))));
        if (batch is { } appended) Remember(appended with { BaseOffset = end });
        end += request.Records;
        return false;
    }

    private void Remember(ProducerBatch batch)
    {
        (_batches, _host) =
            (_batches.Add(batch), _host with { Disk = Disk with { Idempotent = Disk.Idempotent.Add(batch) } });
        _questions = [.. _questions.Select(open =>
            (open.Question, open.IsOutdated || (batch.IsMarker && open.Question.ProducerId == batch.ProducerId)))];
    }

    private void Hold(ProduceReceived request, List<ReplicaEffect> effects, bool isInherited = false)
    {
        var batch = request.Idempotent!.Value;
        VerifyTransaction question = new(request.Token, batch.ProducerId, batch.Epoch) { IsInherited = isInherited };
        if (!HeldWith(question.ProducerId, question.Epoch).Any())
        {
            Require("REPL-TXN-3", "a transaction opens only on its coordinator's word, given since the last marker",
                effects.Remove(question));
            _questions = _questions.Add((question, false));
        }
        _held = _held.Add(request);
    }

    private void CheckRefusal(ProduceReceived request, List<ReplicaEffect> effects,
        params (ReplicaError, bool)[] faults)
    {
        if (request.Acks == Acks.None) return;
        var answer = effects.OfType<AnswerProduce>().FirstOrDefault(a => a.Token == request.Token
            && a.BaseOffset == -1);
        RequireReason("REPL-PRODUCE-1", answer?.Error ?? ReplicaError.None, faults);
        effects.Remove(answer!);
    }

    private bool IsTrue(AnswerProduce answer, ReplicaInput input)
    {
        var (request, offset) = _waiting.FirstOrDefault(waiting => waiting.Request.Token == answer.Token);
        if (request is null || answer.BaseOffset != (answer.Error == ReplicaError.None ? offset : -1)) return false;
        _waiting = _waiting.Remove((request, offset));
        return IsDue(request, offset, answer.Error, input) || (answer.Error == ReplicaError.NotEnoughReplicasAfterAppend
            && request.Acks == Acks.All && _known!.Isr.Count < MinCopies && !_known.Elr.IsEmpty);
    }

    private bool IsDue(ProduceReceived request, long offset, ReplicaError error, ReplicaInput input) => error switch
    {
        ReplicaError.None => offset + request.Records <= (request.Acks == Acks.All ? Committed : Durable),
        ReplicaError.NotLeader => !Leads,
        ReplicaError.RequestTimedOut => input is ProduceExpired expired && expired.Token == request.Token,
        ReplicaError.NotEnoughReplicasAfterAppend => request.Acks == Acks.All && _known?.Isr.Count < MinCopies,
        _ => false,
    };
}
