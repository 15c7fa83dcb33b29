using Reference.Hosting;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Wire.Messages;
using Reference.Wire.Offsets;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class finds the coordinator, and sends the requests of the classic protocol.</summary>
public sealed partial class GroupReader
{
    private volatile Task _rebalanceResponse = Task.CompletedTask;

    /// <summary>Sends a request to the group's coordinator, and handles the response. If the coordinator can't be
    /// reached, this consumer looks up which broker is the coordinator now.</summary>
    private async Task AskCoordinator(Func<Task<ConsumerInput>> ask)
    {
        ConsumerInput answer;
        try
        {
            answer = await ask().ConfigureAwait(false);
        }
        catch (IOException e) when (!e.IsFinal())
        {
            _coordination.Disconnect(_coordinator);
            answer = new CoordinatorLost(NowMs);
        }
        catch (ObjectDisposedException)
        {
            return;     // the reader was closed
        }
        Take(answer);
    }

    /// <summary>Sends a request whose response waits for the other members. It gives up after this member's rebalance
    /// timeout and one session.</summary>
    private async Task<TResponse> AwaitRebalance<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        var asked = (await Coordinator().ConfigureAwait(false)).Send(api, request);
        _rebalanceResponse = asked;
        var timeoutMs = (long)_membership.MaxPollMs + _membership.SessionTimeoutMs;
        return await _coordination.WithTimeout(asked, timeoutMs).ConfigureAwait(false);
    }

    private async Task<ConsumerInput> JoinAsync(SendJoin e)
    {
        var r = await AwaitRebalance(Apis.JoinGroup, new JoinGroupRequest
        {
            GroupId = _group,
            SessionTimeoutMs = _membership.SessionTimeoutMs,
            RebalanceTimeoutMs = _membership.MaxPollMs,
            MemberId = e.Member,
            GroupInstanceId = _membership.Instance,
            ProtocolType = "consumer",
            Protocols = [.. e.Protocols.Select(p => new JoinGroupProtocol
            {
                Name = p.Name,
                Metadata = OffsetsRecords.Unwrap(p.Metadata),
            })],
        }).ConfigureAwait(false);
        var members = r.Members
            .Select(m => new JoinedMember(m.MemberId, m.GroupInstanceId, OffsetsRecords.Wrap(m.Metadata)))
            .ToImmutableArray();
        var answer = new JoinAnswer((GroupError)r.Error, r.GenerationId, r.ProtocolName, r.Leader, r.MemberId, members);
        return new JoinAnswered(e.Request, answer, await PartitionCountsOf(members).ConfigureAwait(false), NowMs);
    }

    private async Task<ImmutableSortedDictionary<string, int>> PartitionCountsOf(ImmutableArray<JoinedMember> members)
    {
        var topics = members
            .SelectMany(m => ConsumerProtocol.ReadSubscription(m.Metadata)?.Topics ?? [])
            .Distinct()
            .ToList();
        if (topics.Count > 0) await _cluster.RefreshAsync(topics).ConfigureAwait(false);
        return topics.ToImmutableSortedDictionary(
            t => t, t => _cluster.Topic(t)?.Partitions.Length ?? 0, StringComparer.Ordinal);
    }

    private async Task<ConsumerInput> SyncAsync(SendSync e)
    {
        var r = await AwaitRebalance(Apis.SyncGroup, new SyncGroupRequest
        {
            GroupId = _group,
            GenerationId = e.Generation,
            MemberId = e.Member,
            GroupInstanceId = _membership.Instance,
            Assignments = [.. e.Assignments.Select(a => new SyncGroupAssignment
            {
                MemberId = a.Key,
                Assignment = OffsetsRecords.Unwrap(a.Value),
            })],
        }).ConfigureAwait(false);
        var assignment = OffsetsRecords.Wrap(r.Assignment);
        if (r.Error == ErrorCode.None)
            _settings.Assigned?.Invoke(e.Generation, ConsumerProtocol.ReadAssignment(assignment) ?? []);
        return new SyncAnswered(e.Request, new((GroupError)r.Error, assignment), NowMs);
    }

    private async Task<ConsumerInput> HeartbeatAsync(SendHeartbeat e)
    {
        var connection = await Coordinator().ConfigureAwait(false);
        var asked = connection.Send(Apis.Heartbeat, new HeartbeatRequest
        {
            GroupId = _group,
            GenerationId = e.Generation,
            MemberId = e.Member,
            GroupInstanceId = _membership.Instance,
        });
        var response = await _coordination.WithTimeout(asked, _membership.SessionTimeoutMs).ConfigureAwait(false);
        return new HeartbeatAnswered(e.Generation, (GroupError)response.Error, NowMs);
    }

    private async Task LeaveAsync<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        try
        {
            // On the usual connection, the request would wait for the end of the rebalance.
            using var own = _rebalanceResponse.IsCompleted ? null : _coordination.WithOwnConnections();
            var connection = await (own?.ConnectionTo(_coordinator) ?? Coordinator()).ConfigureAwait(false);
            var asked = connection.Send(api, request);
            await _coordination.WithTimeout(asked, _membership.HeartbeatMs).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The coordinator removes the member when its session times out.
        }
    }

    private async Task FindCoordinatorAsync()
    {
        while (!_ended.IsCancellationRequested)
        {
            try
            {
                var connection = await _coordination.AnyConnection().ConfigureAwait(false);
                var asked = connection.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = _group });
                var found = await _coordination.WithTimeout(asked, _membership.SessionTimeoutMs).ConfigureAwait(false);
                found.Error.ThrowIfMissingRight($"group {_group}");
                if (found.Error == ErrorCode.None)
                {
                    if (!_coordination.Brokers.ContainsKey(found.NodeId))
                        await _coordination.RefreshAsync([]).ConfigureAwait(false);
                    _coordinator = found.NodeId;
                    Take(new CoordinatorFound(NowMs));
                    return;
                }
            }
            catch (IOException e) when (!e.IsFinal())
            {
                // The next attempt asks another broker.
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            await _cluster.Clock.Delay(RetryMs, default).ConfigureAwait(false);
        }
    }
}
