using Reference.Replication.Groups;

namespace Reference.Worlds.Groups;

/// <summary>Prevents a restarted member of a consumer group from receiving responses to requests that it sent before
/// the restart.</summary>
internal static class AbandonedRequests
{
    /// <summary>When a group member restarts, the simulation overwrites the ids of its pending requests with this
    /// value. No member uses this id, so the coordinator's responses to those requests reach nobody.</summary>
    public const long Token = -1;

    /// <summary>Marks some of the coordinator's pending requests as abandoned, so that nobody receives a response to
    /// them. The function <c>isAbandoned</c> selects the requests.</summary>
    public static CoordinatorState Abandon(this CoordinatorState state, Func<long, bool> isAbandoned)
    {
        foreach (var (name, group) in state.Groups)
            foreach (var m in group.Members.Values)
                state = state.With(state.Groups[name].With(
                    m with { JoinToken = Replace(m.JoinToken), SyncToken = Replace(m.SyncToken) }));
        foreach (var (number, purpose) in state.Appends)
            if (purpose is StoreOffsets commit && isAbandoned(commit.Token))
                state = state with { Appends = state.Appends.SetItem(number, commit with { Token = Token }) };
        return state;

        long? Replace(long? token) => token is { } waiting && isAbandoned(waiting) ? Token : token;
    }
}
