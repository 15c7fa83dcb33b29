using Step =
    Reference.Kernel.Step<Reference.Replication.Controllers.ControllerState, Reference.Replication.Controllers.Effect>;

namespace Reference.Replication.Controllers;

/// <summary>The rules by which the controller creates topics, adds partitions, and accepts requests to delete
/// topics.</summary>
public partial class Controller
{
    private Step OnTopicsListed(ControllerState s, ImmutableArray<string> names)
    {
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        var existing = names.ToImmutableSortedSet(StringComparer.Ordinal);
        var step = Done(s);
        foreach (var gone in s.Topics.Keys.Where(t => !existing.Contains(t))) step = step.Then(s => DropTopic(s, gone));
        return step.Then(s => AddTopics(s, existing));
    }

    /// <summary>Notes that the given topics exist, and reads each newly discovered topic from ZooKeeper.</summary>
    private Step AddTopics(ControllerState s, IEnumerable<string> names)
    {
        var added = names.Where(t => !s.Topics.ContainsKey(t)).ToImmutableArray();
        var unread = new TopicView(null, -1, TopicOverrides.None, Deleting: false);
        return ReadWatched(s with { Topics = s.Topics.AddRange(added.Select(t => KeyValuePair.Create(t, unread))) },
            [.. added.SelectMany(t => new[] { MetadataKey.Topic(t), MetadataKey.TopicSettings(t) })]);
    }

    private Step OnTopicsRead(ControllerState s, ImmutableArray<MetadataEntry> entries)
    {
        if (!s.IsController) return Ignore(s, "this broker is not the controller");
        var step = Done(s);
        foreach (var entry in entries)
        {
            step = step.Then(s => entry.Key.Kind == MetadataKind.Topic
                ? OnTopicRead(s, entry.Key.Name, entry.Node)
                : Done(AfterSettingsRead(s, entry.Key.Name, entry.Node)));
        }
        var unread = entries.Select(e => e.Key.Name).Distinct().SelectMany(name => PartitionsOf(step.State, name))
            .Where(p => p.View is { IsLoaded: false, IsWriting: false } && !s.Partitions.ContainsKey(p.Id))
            .Select(p => p.Id).Order().Select(MetadataKey.Partition).ToImmutableArray();
        return step.Then(s => Read(s, unread));
    }

    /// <summary>The controller has read a topic's znode, and starts to manage any new partitions that the znode lists.
    /// The partitions may have been created by this controller, an earlier controller or an admin tool.</summary>
    [Rule("CTRL-TOPIC-3")]
    protected virtual Step OnTopicRead(ControllerState s, string name, MetadataNode? node)
    {
        if (!s.Topics.TryGetValue(name, out var topic)) return Done(s);
        if (node is null) return DropTopic(s, name);
        var assignment = (TopicAssignment)node.Value;
        var partitions = s.Partitions.ToBuilder();
        for (var p = 0; p < assignment.Partitions.Length; p++)
        {
            var id = new PartitionId(name, p);
            if (!partitions.ContainsKey(id)) partitions[id] = new(assignment.Partitions[p]);
        }
        var known = topic with
        {
            Assignment = assignment,
            Version = node.Version,
            Id = IdOf(name, node),
            IsChanging = topic.IsChanging && s.Writes.Any(w => w is ChangeLeaders { Topic: { } t } && t.Topic == name),
        };
        var read = s with
        {
            Topics = s.Topics.SetItem(name, known),
            Partitions = partitions.ToImmutable(),
            Unsettled = known.Id == assignment.Id && !IsMoving(known) ? s.Unsettled : s.Unsettled.Add(name),
        };
        return Done(topic.Deleting ? StartDeletion(read, name) : read);
    }

    /// <summary>
    /// Returns the topic id from a topic's znode. If none is stored yet, the id is derived from the topic's name and
    /// the znode's czxid and ctime, so that each of our controllers computes the same id.
    /// </summary>
    [Rule("CTRL-ID-1")]
    protected virtual TopicUuid IdOf(string name, MetadataNode node) =>
        ((TopicAssignment)node.Value).Id is var stored && stored != TopicUuid.None
            ? stored
            : TopicUuid.Derive(name, node.Czxid, node.CreatedMs);

    private static ControllerState AfterSettingsRead(ControllerState s, string name, MetadataNode? node)
    {
        if (!s.Topics.TryGetValue(name, out var topic)) return s;
        var overrides = node is null ? TopicOverrides.None : (TopicOverrides)node.Value;
        var next = s with { Topics = s.Topics.SetItem(name, topic with { Settings = overrides }) };
        return next with { ToCheck = next.ToCheck.Union(PartitionsOf(next, name).Select(p => p.Id)) };
    }

    /// <summary>Creates topics. An invalid one doesn't affect the others.</summary>
    [Rule("CTRL-TOPIC-2")]
    protected virtual Step OnCreateTopics(ControllerState s, CreateTopics m)
    {
        var call = TopicsCall.Of(TopicsAction.Create, m.Topics.Select(t => t.Name));
        if (s.Phase != ControllerPhase.Active) return Done(s, NotController(m.Call, call));
        var writes = ImmutableArray.CreateBuilder<CreateTopic>();
        var created = 0;
        var load = LoadOf(s);
        var (existing, requested) = (TopicNames(s).ToLookup(Folded), call.Topics.ToLookup(Folded));
        var offline = OfflineCandidates(s);
        foreach (var (name, asked) in ByName(m.Topics, t => t.Name))
        {
            var similar = existing[Folded(name)].Concat(requested[Folded(name)].Where(call.Waiting.ContainsKey));
            var refused = asked.Length > 1
                ? DuplicateError(name)
                : TopicRules.Refuse(asked[0], similar, Candidates(s), settings, created)
                    ?? RefuseOtherCase(similar, name) ?? RefuseBrokers(s, name, asked[0].Assignment.Values);
            var assignment = refused is null ? Place(s, asked[0], offline) : new([]);
            var next = TopicRules.LoadAfter(load, assignment.Partitions);
            refused ??= TopicRules.RefuseSize(name, assignment) ?? TopicRules.RefuseLoad(name, load, next, settings);
            if (refused is null) (created, load) = (created + assignment.Partitions.Length, next);
            if (refused is not null || m.ValidateOnly)
            {
                call = call.WithResult(refused ?? new(name, ErrorCode.None));
                continue;
            }
            var values = TopicOverrides.None.Values.AddRange(
                asked[0].Settings.Select(v => KeyValuePair.Create(v.Key, TopicConfigs.Plain(v.Key, v.Value!))));
            call = call.Await(name, assignment.Partitions.Length);
            writes.Add(new(m.Call, name, assignment, new(values)));
        }
        return Done(s).ThenEach(writes.Chunk(TopicsPerWrite), CreateAll).Then(s => Await(s, m.Call, call, m.TimeoutMs));

        static string Folded(string name) => name.Replace('.', '_').ToLowerInvariant();
    }

    /// <summary>
    /// On a case-insensitive file system, refuses a topic whose name differs from another topic's only in case. The two
    /// would share their partition directories.
    /// </summary>
    [Rule("CTRL-TOPIC-9")]
    private TopicResult? RefuseOtherCase(IEnumerable<string> existing, string name) =>
        settings.FoldersIgnoreCase
        && existing.FirstOrDefault(t => t.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } other
            ? new(name, ErrorCode.InvalidTopic, $"Topic '{name}' would share its folders with '{other}', because the "
                + $"file system of broker {settings.Me} ignores case. Choose another name.")
            : null;

    /// <summary>
    /// Returns the number of replicas on each broker, including the replicas of topics whose creation is in progress.
    /// The count is skipped if no request could reach <c>max.replicas.per.broker</c>.
    /// </summary>
    private ImmutableSortedDictionary<BrokerId, int> LoadOf(ControllerState s)
    {
        var coming = BeingCreated(s).SelectMany(w => w.Assignment.Partitions).ToImmutableArray();
        var isFar = (long)s.Partitions.Count + coming.Length + settings.MaxPartitions <= settings.MaxReplicasPerBroker;
        return TopicRules.LoadAfter(ImmutableSortedDictionary<BrokerId, int>.Empty,
            isFar ? [] : s.Partitions.Values.Select(p => p.Replicas).Concat(coming));
    }

    private static IEnumerable<(string Name, ImmutableArray<T> Asked)> ByName<T>(
        ImmutableArray<T> topics, Func<T, string> name) =>
        topics.GroupBy(name).Select(t => (t.Key, t.ToImmutableArray()));

    private static TopicResult DuplicateError(string topic) =>
        new(topic, ErrorCode.InvalidRequest, "The request names the topic more than once.");

    /// <summary>Returns the names of all topics, including topics whose creation is in progress.</summary>
    private static IEnumerable<string> TopicNames(ControllerState s) =>
        s.Topics.Keys.Concat(BeingCreated(s).Select(w => w.Topic));

    private static IEnumerable<CreateTopic> BeingCreated(ControllerState s) =>
        s.Writes.OfType<CreateTopic>().Concat(s.Writes.OfType<CreateTogether>().SelectMany(w => w.Topics));

    private Step CreateAll(ControllerState s, CreateTopic[] topics) => topics.Length <= FewWaiting
        ? CreateEach(s, topics)
        : Commit(s, new CreateTogether([.. topics]), topics.SelectMany(t => CreationOf(t, settingsExist: false)));

    private Step CreateEach(ControllerState s, IEnumerable<CreateTopic> topics) =>
        Done(s).ThenEach(topics, (s, topic) => Create(s, topic, settingsExist: false));

    private Step Create(ControllerState s, CreateTopic topic, bool settingsExist) =>
        Commit(s, topic, CreationOf(topic, settingsExist));

    private static MetadataOperation[] CreationOf(CreateTopic topic, bool settingsExist) =>
    [
        new CreateEntry(MetadataKey.Topic(topic.Topic), topic.Assignment),
        settingsExist
            ? new SetEntry(MetadataKey.TopicSettings(topic.Topic), topic.Settings, MetadataOperation.AnyVersion)
            : new CreateEntry(MetadataKey.TopicSettings(topic.Topic), topic.Settings),
    ];

    /// <summary>Handles a failed attempt to create a topic's znodes. One possible cause is that the znode for the
    /// topic's settings is left over from earlier. In that case, the controller retries and overwrites the old
    /// settings.</summary>
    private Step OnTopicRefused(ControllerState s, CreateTopic m, Wrote answer)
    {
        var aboutSettings = answer.FailedIndex == Fence(s).Length + 1;
        return aboutSettings
            ? Create(s, m, settingsExist: answer.Error == MetadataError.NodeExists)
            : EndTopic(s, m.Call, new(m.Topic, ErrorCode.TopicAlreadyExists, $"Topic '{m.Topic}' already exists."));
    }

    /// <summary>A client asks the controller to add partitions to a topic. If the topic's znode has changed since the
    /// controller read it, the request fails.</summary>
    [Rule("CTRL-TOPIC-4")]
    protected virtual Step OnCreatePartitions(ControllerState s, CreatePartitions m)
    {
        var call = TopicsCall.Of(TopicsAction.Create, m.Topics.Select(t => t.Name));
        if (s.Phase != ControllerPhase.Active) return Done(s, NotController(m.Call, call));
        if (MustWait(s, m)) return Done(s with { Calls = s.Calls.SetItem(m.Call, new DeferredCall(m)) });
        var writes = ImmutableArray.CreateBuilder<SetEntry>();
        var created = 0;
        var load = LoadOf(s);
        var offline = OfflineCandidates(s);
        foreach (var (name, asked) in ByName(m.Topics, t => t.Name))
        {
            var topic = s.Topics.GetValueOrDefault(name);
            var brokers = asked[0].Assignment.IsEmpty ? Candidates(s) : KnownBrokers(s);
            var refused = asked.Length > 1
                ? DuplicateError(name)
                : RefuseWhileMoving(name, topic)
                    ?? TopicRules.Refuse(asked[0], topic, brokers, settings, created)
                    ?? RefuseBrokers(s, name, asked[0].Assignment);
            var grown = refused is null ? Place(s, asked[0], topic!.Assignment!, offline) : new([]);
            var added = grown.Partitions.Skip(topic?.Assignment?.Partitions.Length ?? 0).ToImmutableArray();
            var next = TopicRules.LoadAfter(load, added);
            refused ??= TopicRules.RefuseSize(name, grown) ?? TopicRules.RefuseLoad(name, load, next, settings);
            if (refused is null) (created, load) = (created + added.Length, next);
            if (refused is not null || m.ValidateOnly)
            {
                call = call.WithResult(refused ?? new(name, ErrorCode.None));
                continue;
            }
            call = call.Await(name, grown.Partitions.Length);
            var stored = topic!.Assignment! with { Partitions = grown.Partitions };
            writes.Add(new(MetadataKey.Topic(name), stored, topic.Version));
        }
        return Done(s).ThenEach(writes, (s, write) => Commit(s, new GrowTopic(m.Call, write.Key.Name), [write]))
            .Then(s => Await(s, m.Call, call, m.TimeoutMs));
    }

    /// <summary>
    /// Returns whether CreatePartitions must wait for the controller's own write to a topic's znode. Otherwise the
    /// request would fail with a version conflict that no client has caused.
    /// </summary>
    private static bool MustWait(ControllerState s, CreatePartitions m) =>
        m.Topics.Any(t => s.Topics.GetValueOrDefault(t.Name) is { IsChanging: true });

    private static TopicResult? RefuseWhileMoving(string name, TopicView? topic) =>
        topic is { Deleting: false, Assignment: not null } && IsMoving(topic)
            ? new(name, ErrorCode.ReassignmentInProgress,
                $"Partitions of '{name}' are moving. Wait until they have arrived, or cancel the reassignment.")
            : null;

    /// <summary>Marks the requested topics for deletion, by creating a marker znode for each. If this controller fails,
    /// its successor finds the markers and finishes the deletion.</summary>
    [Rule("CTRL-DELETE-3")]
    protected virtual Step OnDeleteTopics(ControllerState s, DeleteTopics m)
    {
        var call = TopicsCall.Of(TopicsAction.Delete, m.Topics);
        if (s.Phase != ControllerPhase.Active) return Done(s, NotController(m.Call, call));
        var marked = ImmutableArray.CreateBuilder<string>();
        foreach (var name in call.Topics)
        {
            if (!settings.DeleteTopics)
                call = call.WithResult(
                    new(name, ErrorCode.TopicDeletionDisabled, "delete.topic.enable is false on the controller."));
            else if (m.Ids.TryGetValue(name, out var id) && s.Topics.GetValueOrDefault(name)?.Id != id)
                call = call.WithResult(new(name, ErrorCode.UnknownTopicId, $"No topic has the id {id}."));
            // Create no second deletion znode. It could arrive late, and delete a new topic with the same name.
            else if (m.Ids.ContainsKey(name) && s.Topics[name].Deleting) call = call.Await(name, 0);
            else if (!s.Topics.ContainsKey(name)) call = call.WithResult(new(name, ErrorCode.UnknownTopicOrPartition));
            else
            {
                call = call.Await(name, 0);
                marked.Add(name);
            }
        }
        return Done(s).ThenEach(marked, (s, name) => Commit(s, new RequestDeletion(m.Call, name),
                [new CreateEntry(MetadataKey.Deletion(name), EmptyEntry.Instance)]))
            .Then(s => Await(s, m.Call, call, m.TimeoutMs));
    }

    private static Step Await(ControllerState s, CallId id, TopicsCall call, int timeoutMs)
    {
        var waiting = s with { Calls = s.Calls.SetItem(id, call) };
        if (call.Waiting.IsEmpty) return Done(waiting);
        return timeoutMs <= 0 ? OnCallDue(waiting, id) : Done(waiting, new SetAlarm(new CallDue(id), timeoutMs));
    }

    private static Step EndTopic(ControllerState s, CallId id, TopicResult result) =>
        s.Calls.GetValueOrDefault(id) is TopicsCall call && call.Waiting.ContainsKey(result.Topic)
            ? Done(s with { Calls = s.Calls.SetItem(id, call.WithResult(result)) })
            : Done(s);

    /// <summary>What has been finished since the last look at a request doesn't time out.</summary>
    [Rule("CTRL-TOPIC-10")]
    private Step OnTimeout(ControllerState s, CallId id) => (s.Calls.GetValueOrDefault(id) switch
    {
        TopicsCall topics => AnswerIfDone(s, id, topics),
        PartitionsCall partitions => AnswerIfDone(s, id, partitions),
        _ => Done(s),
    }).Then(s => OnCallDue(s, id));

    /// <summary>A client's request has reached its timeout. The controller responds with an error, but continues to
    /// carry out the request.</summary>
    private static Step OnCallDue(ControllerState s, CallId id)
    {
        const string Why = "The request timed out, but the controller continues the work.";
        if (s.Calls.GetValueOrDefault(id) is PartitionsCall partitions)
            return Done(s with { Calls = s.Calls.Remove(id) }, partitions.Answer(id, ErrorCode.RequestTimedOut, Why));
        if (s.Calls.GetValueOrDefault(id) is not TopicsCall call)
            return Ignore(s, "the request has been answered already");
        var ended = call.Waiting.Keys.Aggregate(call, (call, topic) =>
            call.WithResult(new(topic, ErrorCode.RequestTimedOut, Why)));
        return Done(s with { Calls = s.Calls.Remove(id) }, Answer(id, ended));
    }

    private static AnswerTopics Answer(CallId id, TopicsCall call) =>
        new(id, [.. call.Topics.Select(t => call.Done[t])]);

    private Step AnswerCalls(ControllerState s, Input input)
    {
        var others = s.Calls.Count - 1;
        return Done(s).ThenEach(s.Calls, (s, open) =>
        {
            var (id, call) = open;
            return call switch
            {
                TopicsCall { Waiting.Count: > 0 and var count } when PutsOffScan(s, input, count + others) => Done(s),
                PartitionsCall { Waiting.Count: var count } when PutsOffScan(s, input, count) => Done(s),
                DeferredCall { Request.Topics.Length: var count } when PutsOffScan(s, input, count) => Done(s),
                TopicsCall topics => AnswerIfDone(s, id, topics),
                ShutdownCall shutdown => AnswerIfMoved(s, id, shutdown.Broker),
                PartitionsCall partitions => AnswerIfDone(s, id, partitions),
                IsrsCall isrs => StoreIsrs(s, isrs),
                DeferredCall { Request: var m } when !MustWait(s, m) =>
                    OnCreatePartitions(s with { Calls = s.Calls.Remove(id) }, m)
                        .Then(s => s.Calls.GetValueOrDefault(id) is TopicsCall c ? AnswerIfDone(s, id, c) : Done(s)),
                _ => Done(s),
            };
        });
    }

    private Step AnswerIfDone(ControllerState s, CallId id, TopicsCall call)
    {
        var waiting = call.Waiting;
        var done = call.Action == TopicsAction.Delete
            ? waiting.Keys.Where(topic => !s.Topics.ContainsKey(topic))
            : SkipQueued(waiting.Keys, waiting.Count, Reachable(s)).Where(t => IsTopicReady(s, t, waiting[t]));
        foreach (var topic in done) call = call.WithResult(new(topic, ErrorCode.None));
        return call.Waiting.IsEmpty
            ? Done(s with { Calls = s.Calls.Remove(id) }, Answer(id, call))
            : Done(s with { Calls = s.Calls.SetItem(id, call) });
    }

    /// <summary>Returns whether a new topic is ready for use. ZooKeeper must hold a state for each of the topic's
    /// partitions, and all reachable brokers must have acknowledged the topic's metadata.</summary>
    [Rule("CTRL-TOPIC-5")]
    protected virtual bool IsTopicReady(ControllerState s, string topic, int partitions)
    {
        // This runs after every input, so start at the last partition, which is the likeliest not to be ready.
        var existing = s.Topics.GetValueOrDefault(topic)?.Assignment?.Partitions.Length ?? 0;
        for (var p = existing - 1; p >= 0; p--)
        {
            PartitionId id = new(topic, p);
            if (s.Partitions.GetValueOrDefault(id) is not { State: not null, IsWriting: false }) return false;
            if (s.Outboxes.Values.Any(o => !o.IsBackingOff && o.Metadata.ContainsKey(id))) return false;
        }
        return existing >= partitions && IsAnnounced(s, topic);
    }

    private static bool IsAnnounced(ControllerState s, string topic) =>
        !s.Outboxes.Values.Any(o => !o.IsBackingOff && o.Concerns(topic));

    private static Step AnswerIfMoved(ControllerState s, CallId id, BrokerId broker)
    {
        var isMoving = s.Partitions.Any(p =>
            p.Value.Replicas.Contains(broker) && (p.Value.IsWriting || s.ToCheck.Contains(p.Key)));
        if (isMoving) return Done(s);
        var led = s.Partitions.Where(p => p.Value.State?.Leader == broker && !s.Topics[p.Key.Topic].Deleting);

        // Omit partitions with a single replica, or an Apache Kafka broker would keep retrying its shutdown.
        if (IsKafka(s, broker)) led = led.Where(p => p.Value.Replicas.Length > 1);
        return Done(s with { Calls = s.Calls.Remove(id) },
            new AnswerShutdown(id, ErrorCode.None, [.. led.Select(p => p.Key)]));
    }
}
