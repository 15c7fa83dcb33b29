using Reference.Zab;

namespace Reference.Ensemble.Broadcasting;

/// <summary>This part of the event loop tells the rest of the server when its members change.</summary>
internal sealed partial class BroadcastLoop
{
    private (MemberConfig?, object, Phase, bool, bool, bool) _shown;
    private MemberConfig? _settled;

    public Peer Rules { get; }

    /// <summary>Gets each state that may need other links.</summary>
    public Action<Peer, NodeState>? LinksChanged { get; set; }

    /// <summary>Gets the members when this server knows them to be the ensemble's, and has begun to store them.
    /// </summary>
    public Action<MemberConfig>? MembersSettled { get; set; }

    private void ShowMembers()
    {
        var (s, changed) = (State, State.Durable.History.Members);
        var isSettled = _isActive && (changed is null || (changed.At <= s.Committed && Storage.HasFounders));
        var shown = (changed, s.Ballots, s.Phase, s.Durable.HasPast, s.Durable.HasVote, isSettled);
        // Whoever copies a history passes through members that are long gone.
        if (shown == _shown || s.Phase == Phase.Synchronization) return;
        _shown = shown;
        LinksChanged?.Invoke(Rules, s);
        if (isSettled && Rules.MembersOf(s) is var members && members != _settled)
            MembersSettled?.Invoke(_settled = members);
    }
}
