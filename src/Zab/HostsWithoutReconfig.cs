namespace Reference.Zab;

/// <summary>Serves a host that gives no <see cref="PeerSettings.Addresses"/>. It doesn't expect its observers to earn a
/// vote, and may fail on the empty transaction that this takes (ZAB-VOTE-3).</summary>
internal static class HostsWithoutReconfig
{
#pragma warning disable CS0618 // a host that sets this expects that transaction
    public static bool NeedsNoVote(this Peer peer, NodeState s, NodeId server) =>
        peer.Settings is { Addresses.IsEmpty: true, AllowsChanges: false } && !peer.MembersOf(s).Counts(server);
#pragma warning restore CS0618
}
