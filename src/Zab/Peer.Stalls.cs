namespace Reference.Zab;

/// <summary>The rules for a server whose disk hangs. Such a server still answers every message that needs no write, so
/// the others can't tell that it is sick. It has to keep out of their way by itself.</summary>
public partial class Peer
{
    /// <summary>A server whose write is overdue neither stands for election nor votes. If it has just been elected, it
    /// gives way, but only once: otherwise servers whose disks are all slow would take turns for ever.</summary>
    [Rule("ZAB-STALL-1")]
    protected virtual Step OnWriteOverdue(NodeState s)
    {
        if (s.Outstanding.Writes.IsEmpty) return Ignore(s, "all writes have finished");
        if (s.IsStalled) return OnWriteHangs(s);

        var stalled = s with { IsStalled = true };
        if (s.Phase == Phase.Election) return StartRound(stalled, s.Round);
        return s is { Leading: not null, IsEstablished: false, HasGivenWay: false } && IsDispensable(s)
            ? Leave(stalled with { HasGivenWay = true }, "the new leader's disk hasn't finished a write in time")
            : new(stalled, []);
    }

    /// <summary>A server whose write is overdue a second time stops leading or following. It still counts towards its
    /// leader's quorum, and so could keep a leader in office that can commit nothing.</summary>
    [Rule("ZAB-STALL-2")]
    protected virtual Step OnWriteHangs(NodeState s) => s.Phase != Phase.Election && IsDispensable(s)
        ? Leave(s, "this server's disk has finished no write for initLimit")
        : Ignore(s, "this server has no role that another could take");

    /// <summary>A write has finished, so the server takes part in elections again.</summary>
    [Rule("ZAB-STALL-1")]
    private Step OnDiskWorks(NodeState s)
    {
        var working = s with { IsStalled = false, HasGivenWay = s.HasGivenWay && s.Phase != Phase.Broadcast };
        return s is { IsStalled: true, Phase: Phase.Election } ? StartRound(working, s.Round + 1) : new(working, []);
    }

    private bool IsDispensable(NodeState s) => IsQuorum(s, MembersOf(s).Voters.Union(MembersOf(s).Former).Remove(Self));
}
