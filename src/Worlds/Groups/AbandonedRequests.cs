using Reference.Replication.Groups;

namespace Reference.Worlds.Groups;

/// <summary>Keeps a restarted member from receiving responses to the requests of its previous process.</summary>
internal static class AbandonedRequests
{
    /// <summary>The token of a request whose response reaches nobody.</summary>
    public const long Token = -1;

    /// <summary>Replaces the tokens of some requests that wait at the coordinator.</summary>
    public static CoordinatorState Abandon(this CoordinatorState state, Func<long, bool> isAbandoned)
    {
        foreach (var (name, group) in state.Groups)
            foreach (var m in group.Members.Values)
                state = state.With(state.Groups[name].With(m with { Join = Replace(m.Join), Sync = Replace(m.Sync) }));
        foreach (var (number, purpose) in state.Appends)
            if (purpose is StoreOffsets commit && isAbandoned(commit.Token))
                state = state with { Appends = state.Appends.SetItem(number, commit with { Token = Token }) };
        return state;

        long? Replace(long? token) => token is { } waiting && isAbandoned(waiting) ? Token : token;
    }
}
