using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>The part of the controller's specification that says when a client must get a response. It covers requests
/// to create topics, to delete topics and to add partitions.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement Answers = new("CTRL-TOPIC-5",
        "a client gets its response as soon as each requested change is complete, has failed or has timed out");

    private ImmutableSortedDictionary<CallId, ImmutableArray<TopicChange>> _calls =
        ImmutableSortedDictionary<CallId, ImmutableArray<TopicChange>>.Empty;

    /// <summary>The part of a client's request that concerns one topic.</summary>
    /// <param name="Result">The error code for the client, or null while the change is in progress.</param>
    /// <param name="Partitions">The number of partitions that the topic must get, or 0 for a deletion.</param>
    private sealed record TopicChange(string Topic, ErrorCode? Result = null, int Partitions = 0);

    private void Accept(CallId call, int timeoutMs, IEnumerable<string> topics, Func<string, TopicChange> begin)
    {
        _calls = _calls.Add(call, [.. topics.Distinct().Select(topic => IsActive ? begin(topic) : new(topic))]);
        if (!IsActive) EndCall(call, ErrorCode.NotController);
        else if (timeoutMs <= 0) EndCall(call, ErrorCode.RequestTimedOut);
        else if (!IsDecided(call)) _required.Add(Answers, new SetAlarm(new CallDue(call), timeoutMs));
    }

    private void RequireTopicAnswers()
    {
        foreach (var call in _calls.Keys)
        {
            SetResult(call, IsFulfilled, ErrorCode.None);
            if (IsDecided(call)) EndCall(call, ErrorCode.None);
        }
    }

    private bool IsDecided(CallId call) => _calls[call].All(part => part.Result is not null);

    private bool IsFulfilled(TopicChange part)
    {
        if (part.Partitions == 0) return !_topics.ContainsKey(part.Topic);
        return PartitionsOf(part.Topic).Count() >= part.Partitions
            && PartitionsOf(part.Topic).All(p => p is { State: not null, Writing: null })
            && _brokers.All(broker => broker.AwaitsRetry || !broker.LacksUpdateOf(part.Topic));
    }

    /// <summary>Sets the result for some of the topics in a client's request: those that match the predicate and have
    /// no result yet.</summary>
    private void SetResult(CallId call, Func<TopicChange, bool> matches, ErrorCode result)
    {
        foreach (var part in _calls.GetValueOrDefault(call, []).Where(part => part.Result is null && matches(part)))
            _calls = _calls.SetItem(call, _calls[call].Replace(part, part with { Result = result }));
    }

    private void EndCall(CallId call, ErrorCode ifUndecided)
    {
        if (!_calls.TryGetValue(call, out var parts)) return;
        var results = parts.Select(part => new TopicResult(part.Topic, part.Result ?? ifUndecided));
        _required.Add(Answers, new AnswerTopics(call, [.. results]));
        _calls = _calls.Remove(call);
    }
}
