using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies when the controller responds to a client's request about topics.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement Answers = new("CTRL-TOPIC-5",
        "a client gets its response as soon as each requested change is complete, has failed or has timed out");

    private ImmutableSortedDictionary<CallId, ImmutableArray<Wish>> _calls =
        ImmutableSortedDictionary<CallId, ImmutableArray<Wish>>.Empty;

    /// <summary>The part of a client's request that concerns one topic.</summary>
    /// <param name="Result">The error code for the client, or null while the change is in progress.</param>
    /// <param name="Partitions">The number of partitions that the topic must get, or 0 for a deletion.</param>
    private sealed record Wish(string Topic, ErrorCode? Result = null, int Partitions = 0);

    private void Accept(CallId call, int timeoutMs, IEnumerable<string> topics, Func<string, Wish> begin)
    {
        _calls = _calls.Add(call, [.. topics.Distinct().Select(topic => IsActive ? begin(topic) : new(topic))]);
        if (!IsActive) EndCall(call, ErrorCode.NotController);
        else if (timeoutMs <= 0) EndCall(call, ErrorCode.RequestTimedOut);
        else if (!IsDecided(call)) _duties.Add(Answers, new SetAlarm(new CallDue(call), timeoutMs));
    }

    private void RequireTopicAnswers()
    {
        foreach (var call in _calls.Keys)
        {
            Decide(call, IsFulfilled, ErrorCode.None);
            if (IsDecided(call)) EndCall(call, ErrorCode.None);
        }
    }

    private bool IsDecided(CallId call) => _calls[call].All(wish => wish.Result is not null);

    private bool IsFulfilled(Wish wish)
    {
        if (wish.Partitions == 0) return !_topics.ContainsKey(wish.Topic);
        return PartitionsOf(wish.Topic).Count() >= wish.Partitions
            && PartitionsOf(wish.Topic).All(p => p is { State: not null, Writing: null })
            && _brokers.All(broker => broker.AwaitsRetry || !broker.LacksNewsOf(wish.Topic));
    }

    /// <summary>Records <c>result</c> for some of the topics in a client's request. The predicate <c>isMeant</c>
    /// selects the topics. Topics that already have a result are skipped.</summary>
    private void Decide(CallId call, Func<Wish, bool> isMeant, ErrorCode result)
    {
        foreach (var wish in _calls.GetValueOrDefault(call, []).Where(wish => wish.Result is null && isMeant(wish)))
            _calls = _calls.SetItem(call, _calls[call].Replace(wish, wish with { Result = result }));
    }

    private void EndCall(CallId call, ErrorCode ifUndecided)
    {
        if (!_calls.TryGetValue(call, out var wishes)) return;
        var results = wishes.Select(wish => new TopicResult(wish.Topic, wish.Result ?? ifUndecided));
        _duties.Add(Answers, new AnswerTopics(call, [.. results]));
        _calls = _calls.Remove(call);
    }
}
