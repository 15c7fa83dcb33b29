using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class fetches and commits offsets.</summary>
public sealed partial class GroupReader
{
    /// <summary>Returns the offset where the reader starts if the group hasn't committed an offset for a partition.
    /// Waits until the partition has a leader.</summary>
    private async Task<long> InitialOffsetOf(TopicPartition p)
    {
        while (true)
        {
            try
            {
                return await _admin.OffsetAsync(p.Topic, p.Partition, _settings.FromEarliest ? -2 : -1)
                    .ConfigureAwait(false);
            }
            catch (Exception e)
                when (e is IOException io ? !io.IsFinal() : e is KafkaException kafka && kafka.Error.IsRetriable())
            {
                await _cluster.Clock.Delay(RetryMs, _ended.Token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Asks the group coordinator for the committed offsets of the given partitions, and retries after errors.
    /// Gives up and returns null if this consumer no longer owns any of these partitions.</summary>
    private async Task<Dictionary<TopicPartition, Position>?> FetchOffsetsAsync(
        ImmutableSortedSet<TopicPartition> partitions)
    {
        var request = new OffsetFetchRequest
        {
            GroupId = _group,
            RequireStable = _settings.WaitsForTransactions,
            Topics = [.. partitions.GroupBy(p => p.Topic).Select(t => new OffsetFetchTopic
            {
                Name = t.Key,
                Partitions = [.. t.Select(p => p.Partition)],
            })],
        };
        while (Owned.Overlaps(partitions))
        {
            try
            {
                var connection = await Coordinator().ConfigureAwait(false);
                var fetched = await _coordination
                    .WithTimeout(connection.Send(Apis.OffsetFetch, request), _membership.SessionTimeoutMs, connection)
                    .ConfigureAwait(false);
                fetched.Error.ThrowIfMissingRight($"group {_group}");
                foreach (var topic in fetched.Topics)
                    foreach (var one in topic.Partitions) one.Error.ThrowIfMissingRight($"topic {topic.Name}");
                if (fetched.Error == ErrorCode.None
                    && !fetched.Topics.Any(t => t.Partitions.Any(p => p.Error == ErrorCode.UnstableOffsetCommit)))
                    return fetched.Topics.SelectMany(t => t.Partitions,
                        (t, p) => (new TopicPartition(t.Name, p.Index), new Position(p.Offset, p.LeaderEpoch)))
                        .ToDictionary();
                if (fetched.Error == ErrorCode.NotCoordinator) Take(new CoordinatorLost(NowMs));
            }
            catch (IOException e) when (!e.IsFinal())
            {
                _coordination.Disconnect(_coordinator);
                Take(new CoordinatorLost(NowMs));
            }
            await _cluster.Clock.Delay(RetryMs, _ended.Token).ConfigureAwait(false);
        }
        return null;
    }

    /// <summary>Commits offsets for the group. If the coordinator refuses some offsets, the next commit includes them
    /// again.</summary>
    private async Task CommitAsync(IEnumerable<KeyValuePair<TopicPartition, Position>> offsets)
    {
        _lastCommitMs = NowMs;
        var (member, generation, allowed) = CommitRights();
        var due = offsets
            .Where(o => allowed.Contains(o.Key) && _committed.GetValueOrDefault(o.Key, -1) != o.Value.Offset).ToList();
        if (due.Count == 0 || generation < 0) return;
        _settings.Committing?.Invoke(generation);
        try
        {
            var refused = await (_settings.CommitInTransaction ?? SendCommitAsync)(new()
            {
                GroupId = _group,
                GenerationId = generation,
                MemberId = member,
                GroupInstanceId = _membership.Instance,
                Topics = [.. due.GroupBy(o => o.Key.Topic).Select(t => new OffsetCommitTopic
                {
                    Name = t.Key,
                    Partitions = [.. t.Select(o => new OffsetCommitPartition
                    {
                        Index = o.Key.Partition,
                        Offset = o.Value.Offset,
                        LeaderEpoch = o.Value.LeaderEpoch,
                    })],
                })],
            }).ConfigureAwait(false);
            if (refused == ErrorCode.None) MarkCommitted(due);
            else _log($"offsets of {Names(due.Select(d => d.Key))} were not committed: {refused}");
        }
        catch (IOException e)
        {
            _coordination.Disconnect(_coordinator);
            Take(new CoordinatorLost(NowMs));
            _log($"offsets of {Names(due.Select(d => d.Key))} were not committed: {e.Message}");
        }
    }

    private async Task<ErrorCode> SendCommitAsync(OffsetCommitRequest request)
    {
        var asked = (await Coordinator().ConfigureAwait(false)).Send(Apis.OffsetCommit, request);
        var answered = await _coordination.WithTimeout(asked, _membership.SessionTimeoutMs).ConfigureAwait(false);
        return answered.Topics.SelectMany(t => t.Partitions, (_, p) => p.Error)
            .FirstOrDefault(e => e != ErrorCode.None);
    }

    /// <summary>Returns what a commit must name, and the partitions whose positions it may have.</summary>
    /// <remarks>In a cooperative rebalance, a partition leaves <c>Owned</c> before its last offset is committed. So a
    /// classic member that is giving up partitions may commit all its positions.</remarks>
    private (string Member, int Generation, ImmutableSortedSet<TopicPartition> Partitions) CommitRights()
    {
        lock (_gate)
        {
            if (_epochCore is { } core) return (_memberId, core.State.Epoch, Owned);
            var s = _core.State;
            return (s.Member, s.Generation, s.Phase == ConsumerPhase.Releasing ? [.. _positions.Keys] : s.Owned);
        }
    }

    private void MarkCommitted(List<KeyValuePair<TopicPartition, Position>> offsets)
    {
        foreach (var (partition, (offset, _)) in offsets)
        {
            _committed[partition] = offset;
            _settings.Committed?.Invoke(partition, offset);
        }
    }

    /// <summary>The offset of the next record, and the leader epoch of the one before it, or −1.</summary>
    private readonly record struct Position(long Offset, int LeaderEpoch = -1);
}
