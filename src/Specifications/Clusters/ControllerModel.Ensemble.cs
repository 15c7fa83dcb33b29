using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies which znodes the controller must read. Also matches each response from ZooKeeper to its
/// request.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement Reads = new("CTRL-LOAD-1",
        "the controller watches the metadata, and reads each znode that is new or may have changed");

    private ImmutableArray<Request> _unanswered = [];

    /// <summary>The ZooKeeper writes that the controller must send in its current step to create, extend or delete
    /// topics.</summary>
    private ImmutableArray<Request> _topicWrites = [];

    /// <summary>Remembers a read or write that the controller has sent to ZooKeeper. When the controller resigns, the
    /// test sets <c>Effect</c> to null, which means that the controller must ignore the response.</summary>
    private sealed record Request(Effect? Effect, CallId? Client = null, string? RemovedTopic = null);

    private bool IsReading => _unanswered.Select(r => r.Effect).Concat(_required.Effects).Any(e => e is Read or List);

    private IEnumerable<MetadataOperation> OperationsInFlight =>
        _unanswered.Select(r => r.Effect).OfType<Write>().SelectMany(write => write.Operations);

    private void RememberRequests()
    {
        foreach (var effect in _actual.Where(e => e is Read or List or Write))
        {
            var topicWrite = _topicWrites.FirstOrDefault(write => RequiredEffects.AreSame(write.Effect!, effect));
            _unanswered = _unanswered.Add(topicWrite ?? new(effect));
        }
    }

    private void RequireRead(MetadataKey key) => _required.Add(Reads, new Read([key]));

    private void RequireWatchedRead(params ReadOnlySpan<MetadataKey> keys)
    {
        foreach (var key in keys)
        {
            var isFolder = key.Kind
                is MetadataKind.Brokers or MetadataKind.Topics or MetadataKind.Deletions or MetadataKind.IsrChanges;
            _required.Add(Reads, new Watch([key]));
            _required.Add(Reads, isFolder ? new List(key) : new Read([key]));
        }
    }

    /// <summary>Expects the controller to write the given operations to ZooKeeper. The write must be conditional, so
    /// that it fails if a newer controller has been elected (CTRL-FENCE-1).</summary>
    private Write RequireWrite(Requirement requirement, params IEnumerable<MetadataOperation> operations)
    {
        var write = new Write([new CheckVersion(Znodes.ControllerEpoch, _epochVersion), .. operations]);
        _required.Add(requirement, write);
        return write;
    }

    private void LearnOfChange(MetadataKey key)
    {
        var isOfUnknownTopic = key.Name != "" && !_topics.ContainsKey(key.Name);
        if (key == Znodes.Controller) LearnOfControllerChange();
        else if (IsController && key != Znodes.ControllerEpoch && !isOfUnknownTopic) RequireWatchedRead(key);
    }

    private void LearnFromEnsemble(Input response)
    {
        var request = _unanswered[0];
        _unanswered = _unanswered.RemoveAt(0);
        if (request.Effect is null) return;
        switch (response)
        {
            case Listed listed: LearnChildren(listed.Folder, listed.Names); break;
            case Found { Entries: [var before, { Key.Kind: MetadataKind.Controller } owner, var after] }:
                LearnWhoIsController(owner.Node, before.Node, isConsistent: before == after);
                break;
            case Found { Entries: [{ Key.Kind: MetadataKind.IsrChange }, ..] notes }: LearnIsrChanges(notes); break;
            case Found found:
                foreach (var (key, node) in found.Entries) LearnZnode(key, node);
                break;
            case Wrote result: LearnResult(((Write)request.Effect).Operations, result, request); break;
        }
    }

    private void LearnChildren(MetadataKey folder, ImmutableArray<string> names)
    {
        if (folder == Znodes.Brokers) LearnBrokerIds(names);
        else if (folder == Znodes.Topics) LearnTopicNames(names);
        else if (folder == Znodes.Deletions) _deletionRequests = names;
        else foreach (var name in names) RequireRead(Znodes.IsrChange(name));
    }

    private void LearnZnode(MetadataKey key, MetadataNode? node)
    {
        switch (key.Kind)
        {
            case MetadataKind.Broker: LearnRegistration(new(key.Number), node); break;
            case MetadataKind.Topic when _topics.ContainsKey(key.Name): LearnAssignment(key.Name, node); break;
            case MetadataKind.TopicSettings when _topics.TryGetValue(key.Name, out var topic):
                _topics = _topics.SetItem(key.Name, topic with { Settings = (TopicOverrides?)node?.Value });
                break;
            case MetadataKind.Partition when Find(Znodes.PartitionOf(key)) is { } known: LearnState(known, node); break;
            case MetadataKind.PreferredElection when node?.Value is PartitionList list:
                RequestPreferred(p => list.Partitions.Contains(p.Id));
                RequireWrite(PreferredLeaders, Znodes.Remove(key));
                break;
        }
    }

    private void LearnResult(ImmutableArray<MetadataOperation> operations, Wrote result, Request request)
    {
        var failed = result.Error == MetadataError.None ? null : operations[result.FailedIndex];
        if (!IsController) LearnElectionResult(operations[^1], succeeded: failed is null);
        else if (failed is CheckVersion) StepDown();
        else if (request.Client is { } client) LearnResultForClient(client, operations[1..], failed);
        else if (request.RemovedTopic is { } topic) LearnResultOfRemoval(topic, operations[1..], failed);
        else LearnResultOfDecision(operations[1..], failed);
    }

    private void LearnResultOfDecision(ImmutableArray<MetadataOperation> operations, MetadataOperation? failed)
    {
        var key = operations[0].Key;
        if (key.Kind == MetadataKind.Partition) LearnResultOfElections(operations, failed);
        else if (failed is not null) RequireWatchedRead(MetadataStore.FolderOf(key) ?? key);
        else if (key.Kind == MetadataKind.Broker) LearnThatLossReportIsCleared(new(key.Number));
    }
}
