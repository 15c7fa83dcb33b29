using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Clients that create, extend and delete topics, and the properties of what is stored for them.</summary>
public sealed partial class ControllerWorld
{
    /// <summary>The requests for more partitions that the controller has put off.</summary>
    private ImmutableArray<CreatePartitions> _deferred = [];

    /// <param name="Asked">A <see cref="NewTopic"/>, a <see cref="NewPartitions"/>, or the id of a topic to
    /// delete.</param>
    private sealed record Change(CallId Call, string Name, object Asked, bool OnlyValidates, int TimeoutMs);

    private TopicAssignment? HeardAssignment(string topic) => Heard(MetadataKey.Topic(topic))?.Value as TopicAssignment;

    private void AskAboutTopics()
    {
        var (names, call) = (Random.NamesInRequest(Dice.AnyOf(1, 2, 3, 3)), NewCall());
        var (timeoutMs, onlyValidates) = (Dice.OneIn(4) ? (int)Dice.Near(0) : Dice.AnyOf(500, 30_000), Dice.OneIn(3));
        var ids = Dice.SomeOf(names.Distinct().Except(_doomed)).ToImmutableSortedDictionary(name => name, name =>
            HeardAssignment(name)?.Id is { Low: not 0 } id && !Dice.OneIn(3) ? id : new(1, 1), StringComparer.Ordinal);
        Give(Dice.Below(_deletesTopics ? 6 : 5) switch
        {
            0 or 1 => new CreateTopics(call, [.. names.Select(Random.Topic)], timeoutMs, onlyValidates),
            2 or 3 => new CreatePartitions(call, [.. names.Select(n => Random.Growth(n, AssignmentOf(n)))], timeoutMs,
                onlyValidates),
            4 => new CreatePartitions(call, [.. names.Select(n => new NewPartitions(n, Settings.MaxPartitions, []))], 0,
                true),
            _ => new DeleteTopics(call, names, timeoutMs) { Ids = ids },
        });
    }

    private void NoteTopicRequests(Input input, ImmutableArray<Effect> effects)
    {
        if (input is CreateTopics c) Accept(c.Topics.Select(t =>
            new Change(c.Call, t.Name, t, c.ValidateOnly, c.TimeoutMs)), effects);
        if (input is DeleteTopics d)
            Accept(d.Topics.Distinct().Select(name =>
                new Change(d.Call, name, d.Ids.GetValueOrDefault(name), false, d.TimeoutMs)), effects);
        if (input is CreatePartitions growth) _deferred = _deferred.Add(growth);
        // The effects of a request that was put off end with its response or its timer.
        for (var (from, at) = (0, 0); at < effects.Length; at++)
        {
            var call = (effects[at] as AnswerTopics)?.Call ?? ((effects[at] as SetAlarm)?.Alarm as CallDue)?.Call;
            if (_deferred.FirstOrDefault(request => request.Call == call) is not { } g) continue;
            var own = effects[from..(at + 1)].AddRange(effects.OfType<Resign>());
            Accept(g.Topics.Select(t => new Change(g.Call, t.Name, t, g.ValidateOnly, g.TimeoutMs)), own);
            (_deferred, from) = (_deferred.Remove(g), at + 1);
        }
    }

    private void Accept(IEnumerable<Change> changes, ImmutableArray<Effect> effects)
    {
        var creations = _writes.SelectMany(w => w.Write.Operations).Where(o =>
            o is CreateEntry { Value: TopicAssignment }).ToList();
        var replicas = HeardPartitions().Select(p => p.Replicas).Concat(creations.SelectMany(c => RowsIn(c)))
            .SelectMany(row => row).ToList();
        var terms = new TopicTerms(Settings, [.. HeardBrokers], [.. HeardTopics, .. creations.Select(c => c.Key.Name)],
            0);
        var written = effects.OfType<Write>().SelectMany(write => write.Operations).ToList();
        foreach (var copies in changes.GroupBy(change => change.Name))
        {
            var (change, name, asked) = (copies.First(), copies.Key, copies.First().Asked);
            var old = asked is NewPartitions ? HeardAssignment(name)?.Partitions ?? [] : [];
            var count = asked switch { NewTopic t => terms.CountOf(t), NewPartitions p => p.Count, _ => 0 };
            var faults = !_isActive || effects.Any(effect => effect is Resign) ? [ErrorCode.NotController]
                : copies.Count() > 1 ? [ErrorCode.InvalidRequest] : FaultsOf(change, terms, old);

            // The controller may also refuse a topic that is about to go or to move, or that could overload a broker.
            var mostLoad = replicas.CountBy(id => id).Select(load => load.Value).DefaultIfEmpty().Max();
            var excuses =
                TopicTerms.Those((ErrorCode.UnknownTopicOrPartition, asked is NewPartitions && _doomed.Contains(name)),
                (ErrorCode.ReassignmentInProgress,
                    asked is NewPartitions && _targets.Any(t => t.Partition.Topic == name)),
                (ErrorCode.InvalidPartitions,
                    count > 0 && mostLoad + terms.Earlier + count - old.Length > Settings.MaxReplicasPerBroker));
            var write = written.Find(o => o.Key.Name == name && (count == 0
                ? o is CreateEntry { Key.Kind: MetadataKind.Deletion } : RowsIn(o).Length == count
                && count > old.Length));
            Require("CTRL-TOPIC-2", "each valid change of a topic is written, and no other",
                write is null ? change.OnlyValidates || !faults.IsEmpty || !excuses.IsEmpty
                    : faults.IsEmpty && !change.OnlyValidates);
            Await(change.Call, name, name, write is null ? null : w => w.IsReady(name, count),
                write is not null ? change.TimeoutMs > 0 ? [] : [ErrorCode.RequestTimedOut]
                : faults.IsEmpty && change.OnlyValidates ? excuses.Add(ErrorCode.None) : faults.Union(excuses));

            var isValid = effects.OfType<AnswerTopics>().Any(a =>
                a.Call == change.Call && a.Topics.Contains(new(name, ErrorCode.None)));
            if (write is not null || isValid) terms = terms with { Earlier = terms.Earlier + count - old.Length };
            if (write is null || count == 0) continue;
            replicas.AddRange(RowsIn(write).Skip(old.Length).SelectMany(row => row));
            terms = terms with { Names = terms.Names.Add(name) };
            Require("CTRL-SPREAD", TopicTerms.GoodPlacement, terms.IsPlaced(asked, old, RowsIn(write), _racks));
            Require("CTRL-TOPIC-8", "no broker gets more replicas than it can hold", RowsIn(write).Skip(old.Length)
                .All(row => row.All(id => replicas.Count(other => other == id) <= Settings.MaxReplicasPerBroker)));
            Require("CTRL-TOPIC-2", "a topic is stored with its settings",
                asked is not NewTopic topic || written.Exists(o =>
                o is CreateEntry { Value: TopicOverrides stored } && o.Key.Name == name
                    && stored.Values.SequenceEqual(topic.Settings!)));
        }
        CheckTimer(changes.First().Call, changes.First().TimeoutMs, effects);
    }

    private static ImmutableArray<ImmutableArray<BrokerId>> RowsIn(MetadataOperation operation) =>
        (ValueIn(operation) as TopicAssignment)?.Partitions ?? [];

    private ImmutableHashSet<ErrorCode> FaultsOf(Change change, TopicTerms terms,
        ImmutableArray<ImmutableArray<BrokerId>> old) => change.Asked switch
    {
        NewTopic topic => terms.FaultsOf(topic),
        NewPartitions growth => terms.FaultsOf(growth, old)
            .Union(TopicTerms.Those((ErrorCode.ReassignmentInProgress, HeardAssignment(change.Name)?.Moves.Count > 0))),
        var id => TopicTerms.Those((ErrorCode.TopicDeletionDisabled, !Settings.DeleteTopics),
            (ErrorCode.UnknownTopicOrPartition, !HeardTopics.Contains(change.Name)),
            (ErrorCode.UnknownTopicId, !id.Equals(TopicUuid.None) && !id.Equals(HeardAssignment(change.Name)?.Id))),
    };

    /// <summary>Whether a topic has this many partitions that all brokers know of. With 0, whether it is
    /// gone.</summary>
    private bool IsReady(string topic, int partitions) => partitions == 0 ? !HeardTopics.Contains(topic)
        : partitions <= PartitionsOf(topic, Heard).Count(p => p.State is not null
            && (_doomed.Contains(topic) || Listeners.All(broker => broker.Cache.ContainsKey(p.Id))));
}
