using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Clients and stopping brokers, and the properties of the responses that they get.</summary>
public sealed partial class ControllerWorld
{
    private ImmutableArray<Wish> _wishes = [];
    private ImmutableArray<ControlledShutdown> _shutdowns = [];
    private long _lastCall;

    /// <summary>What a waiting request asks of one topic.</summary>
    /// <param name="Partitions">How many partitions the topic will have, or 0 for a deletion. Null if nothing
    /// happens.</param>
    /// <param name="Results">The results that would be true by now.</param>
    private sealed record Wish(CallId Call, string Topic, int? Partitions, ImmutableHashSet<ErrorCode> Results);

    private void AskAboutTopics()
    {
        var (names, call) = (Random.NamesInRequest(Dice.AnyOf(1, 2, 3, 3)), new CallId(++_lastCall));
        var timeoutMs = Dice.OneIn(4) ? (int)Dice.Near(0) : Dice.AnyOf(500, 30_000);
        Give(Dice.Below(_deletesTopics ? 6 : 5) switch
        {
            0 or 1 => new CreatePartitions(call, [.. names.Select(n => Random.Growth(n, AssignmentOf(n)))], timeoutMs,
                Dice.OneIn(3)),
            2 or 3 => new CreateTopics(call, [.. names.Select(Random.Topic)], timeoutMs, Dice.OneIn(3)),
            4 => new CreatePartitions(call, [.. names.Select(n => new NewPartitions(n, Settings.MaxPartitions, []))], 0,
                true),
            _ => new DeleteTopics(call, names, timeoutMs),
        });
    }

    private void AskToMoveLeaders()
    {
        var id = AnyBroker();
        var epoch = Dice.OneIn(OddValueRarity) ? new(Dice.Near(EpochOf(id).Value)) : EpochOf(id);
        if (Dice.OneIn(2)) Fire(_timers.OfType<RebalanceLeaders>());
        Give(Dice.AnyOf<Input>(new ControlledShutdown(new(++_lastCall), id, epoch), new ConnectionRefused(id, epoch),
            new ElectPreferred([]), new ElectPreferred(Random.Partitions())));
    }

    /// <summary>Gives the controller several inputs while it waits for ZooKeeper.</summary>
    private void RaceWithEnsemble()
    {
        for (var rounds = Dice.AnyOf(0, 0, 3); rounds > 0; rounds--) Respond(_sent, canFail: false);
        if (Dice.OneIn(2)) Give(new ElectPreferred([]));
        foreach (var id in Random.Replicas(Dice.Below(3))) Give(new ConnectionRefused(id, EpochOf(id)));
    }

    /// <summary>Sends requests whether or not the broker is the controller, and a response to no request.</summary>
    private void SendUnexpectedInput()
    {
        AskAboutTopics();
        AskToMoveLeaders();
        var (id, before) = (AnyBroker(), _state);
        var epoch = _sent.FirstOrDefault(send => send.To == id) is { } open ? new(open.Request.BrokerEpoch.Value - 1)
            : EpochOf(id);
        Give(Dice.AnyOf<Input>(new Unanswered(id, epoch), new Answered(id, epoch, ErrorCode.None, [])));
        Require("CTRL-SEND-2", "a response from an earlier registration changes nothing",
            Kernel.Fingerprint.Of(before) == Kernel.Fingerprint.Of(_state));
    }

    private void NoteRequest(Input input, ImmutableArray<Effect> effects, Write? denied)
    {
        if (input is ControlledShutdown shutdown) _shutdowns = _shutdowns.Add(shutdown);
        if (input is CreateTopics create)
            Accept(create.Call, create.Topics.Select(t => (t.Name, (object)t)), create.TimeoutMs, create.ValidateOnly,
                effects);
        if (input is CreatePartitions grow)
            Accept(grow.Call, grow.Topics.Select(t => (t.Name, (object)t)), grow.TimeoutMs, grow.ValidateOnly, effects);
        if (input is DeleteTopics delete)
            Accept(delete.Call, delete.Topics.Distinct().Select(name => (name, (object)name)), delete.TimeoutMs, false,
                effects);
        Allow(ErrorCode.None, IsFulfilled);
        Allow(ErrorCode.NotController, _ => effects.Any(effect => effect is Resign));
        Allow(ErrorCode.RequestTimedOut, wish => input is AlarmFired { Alarm: CallDue due } && due.Call == wish.Call);
        Allow(ErrorCode.UnknownServerError, wish => denied?.Operations.Any(o => o.Key.Name == wish.Topic) == true);
    }

    private void NoteFailure(MetadataOperation operation, bool isCause)
    {
        _isDisturbed = true;
        if (_shaky.Contains(operation.Key.PartitionId)) _unclear = _unclear.Add(operation.Key.PartitionId);
        if (isCause && operation.Key.Kind == MetadataKind.Topic)
            Allow(operation is CreateEntry ? ErrorCode.TopicAlreadyExists : ErrorCode.InvalidRequest,
                wish => wish.Topic == operation.Key.Name);
    }

    private void Allow(ErrorCode result, Func<Wish, bool> isTrue) => _wishes = [.. _wishes.Select(wish =>
        wish.Partitions is not null && isTrue(wish) ? wish with { Results = wish.Results.Add(result) } : wish)];

    private bool IsFulfilled(Wish wish) => wish.Partitions == 0 ? !HeardTopics.Contains(wish.Topic)
        : PartitionsOf(wish.Topic, Heard).Count(p => p.State is not null
            && (_doomed.Contains(wish.Topic)
                || Listeners.All(broker => broker.Cache.ContainsKey(p.Id)))) >= wish.Partitions;

    private void Accept(CallId call, IEnumerable<(string Name, object Asked)> topics, int timeoutMs, bool onlyValidates,
        ImmutableArray<Effect> effects)
    {
        var creations = _writes.SelectMany(w => w.Write.Operations).OfType<CreateEntry>().Where(c =>
            c.Value is TopicAssignment).ToList();
        var written = effects.OfType<Write>().SelectMany(write => write.Operations).ToList();
        var replicas = HeardPartitions().SelectMany(p => p.Replicas)
            .Concat(creations.SelectMany(c => ((TopicAssignment)c.Value).Partitions.SelectMany(row => row))).ToList();
        var terms = new TopicTerms(Settings, [.. HeardBrokers], [.. HeardTopics, .. creations.Select(c => c.Key.Name)],
            0);
        foreach (var asks in topics.GroupBy(topic => topic.Name, topic => topic.Asked))
        {
            var (name, asked) = (asks.Key, asks.First());
            var old = asked is NewPartitions ? (Heard(MetadataKey.Topic(name))?.Value as TopicAssignment)?.Partitions
                ?? [] : [];
            var count = asked switch { NewTopic t => terms.CountOf(t), NewPartitions p => p.Count, _ => 0 };
            var faults = !_isActive ? [ErrorCode.NotController] : asks.Count() > 1 ? [ErrorCode.InvalidRequest]
                : asked switch
                {
                    NewTopic topic => terms.FaultsOf(topic),
                    NewPartitions growth => terms.FaultsOf(growth, old),
                    _ => TopicTerms.Those((ErrorCode.TopicDeletionDisabled, !Settings.DeleteTopics),
                        (ErrorCode.UnknownTopicOrPartition, !HeardTopics.Contains(name))),
                };
            // The controller may refuse a topic that is about to go, or whose replicas could overload a broker.
            var excuses =
                TopicTerms.Those((ErrorCode.UnknownTopicOrPartition, asked is NewPartitions && _doomed.Contains(name)),
                (ErrorCode.InvalidPartitions, asked is not string && terms.Earlier + count - old.Length
                    + replicas.CountBy(id => id).Select(load => load.Value).DefaultIfEmpty()
                        .Max() > Settings.MaxReplicasPerBroker));
            var write = written.Find(o => o.Key == (asked is string ? MetadataKey.Deletion(name)
                : MetadataKey.Topic(name)) && o is not RemoveEntry);
            Require("CTRL-TOPIC-2", "each valid change of a topic is written, and no other", write is not null
                ? faults.IsEmpty && !onlyValidates : onlyValidates || !faults.IsEmpty || !excuses.IsEmpty);
            _wishes = _wishes.Add(write is not null
                ? new(call, name, count, timeoutMs > 0 ? [] : [ErrorCode.RequestTimedOut])
                : new(call, name, null, faults.IsEmpty && onlyValidates ? excuses.Add(ErrorCode.None)
                    : faults.Union(excuses)));

            var isValid =
                effects.OfType<AnswerTopics>().Any(a => a.Call == call && a.Topics.Contains(new(name, ErrorCode.None)));
            if (write is not null || isValid) terms = terms with { Earlier = terms.Earlier + count - old.Length };
            if (((write as CreateEntry)?.Value ?? (write as SetEntry)?.Value)
                is not TopicAssignment { Partitions: var rows }) continue;
            replicas.AddRange(rows.Skip(old.Length).SelectMany(row => row));
            terms = terms with { Names = terms.Names.Add(name) };
            Require("CTRL-SPREAD",
                "new replicas are where the client wants them, or else spread over live brokers and racks",
                terms.IsPlaced(asked, old, rows, _racks));
            Require("CTRL-TOPIC-8", "no broker gets more replicas than it can hold", rows.Skip(old.Length)
                .All(row => row.All(id => replicas.Count(other => other == id) <= Settings.MaxReplicasPerBroker)));
            Require("CTRL-TOPIC-4",
                "a topic is stored with its settings, and grows only from the assignment that was read",
                asked is NewTopic wanted
                    ? written.Exists(o => o is CreateEntry { Value: TopicOverrides stored } && o.Key.Name == name
                    && stored.Values.SequenceEqual(wanted.Settings!))
                    : (write as SetEntry)?.Version == Heard(write!.Key)!.Version);
        }
        Require("CTRL-TOPIC-5", "a request that waits has a timer for its own timeout",
            effects.Any(e => e is AnswerTopics answer && answer.Call == call)
            || (timeoutMs > 0 && effects.Contains(new SetAlarm(new CallDue(call), timeoutMs))));
    }

    private void CheckAnswer(AnswerTopics answer)
    {
        var wishes = _wishes.RemoveAll(wish => wish.Call != answer.Call);
        Require("CTRL-TOPIC-5",
            "a client gets one response, with a true result for each topic in the order of its request",
            wishes.Length == answer.Topics.Length && !wishes.IsEmpty && wishes.Zip(answer.Topics)
                .All(pair => pair.First.Topic == pair.Second.Topic && pair.First.Results.Contains(pair.Second.Error)));
        _wishes = _wishes.RemoveRange(wishes);
    }

    private void CheckAnswer(AnswerShutdown answer, Input input, bool resigns)
    {
        var request = _shutdowns.FirstOrDefault(shutdown => shutdown.Call == answer.Call);
        Require("CTRL-SHUTDOWN-1", "a stopping broker gets one response", request is not null);
        if (request is null) return;
        _shutdowns = _shutdowns.Remove(request);
        var isStale = request == input && request.BrokerEpoch.Value != HeardBroker(request.Broker)?.Czxid;
        RequireReason("CTRL-SHUTDOWN-1", answer.Error, (ErrorCode.NotController, !_isActive || resigns),
            (ErrorCode.StaleBrokerEpoch, isStale));
        var own = HeardPartitions().Where(p => p.Replicas.Contains(request.Broker) && !_doomed.Contains(p.Id.Topic))
            .ToList();
        if (answer.Error == ErrorCode.None)
            Require("CTRL-SHUTDOWN-1",
                "a stopping broker is answered when all that can move has moved, and learns what is left",
                own.TrueForAll(p => p.State is null || IsSettled(p))
                    && answer.Remaining.Where(id => !_doomed.Contains(id.Topic))
                    .SequenceEqual(own.Where(p => p.State?.Leader == request.Broker).Select(p => p.Id)));
    }

    private void CheckAnswersAreDue(Input input) =>
        Require("CTRL-LIVE-5", "no request waits beyond its timeout, or at a broker that isn't the controller",
            (_isActive || (_wishes.IsEmpty && _shutdowns.IsEmpty))
            && !(input is AlarmFired { Alarm: CallDue due } && _wishes.Any(wish => wish.Call == due.Call)));
}
