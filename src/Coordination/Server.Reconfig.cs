namespace Reference.Coordination;

/// <summary>The coordination service's part of a reconfig. It checks the client's permission, and ZAB decides the
/// rest.</summary>
public partial class Server
{
    private const int ReconfigOpcode = 16;

    [Rule("COORD-CONFIG-2")]
    private Step RefuseReconfig(ServerState s, Requested i) =>
        OnRequested(s, i with { Request = new RefusedRequest(ReconfigOpcode, ErrorCode.ReconfigDisabled) });

    [Rule("COORD-CONFIG-2")]
    protected virtual Operation PrepareReconfig(Tree tree, ImmutableArray<Identity> callers, ReconfigRequest r)
    {
        if (!settings.AllowsReconfig) return Refused(ErrorCode.ReconfigDisabled);
        return FindPermitted(tree, callers, Paths.Config, Permissions.Write, out var refused) is null
            ? refused!
            : new Reconfigure(r);
    }

    /// <summary>The leader learns whether a reconfig succeeded only when ZAB delivers it. The state that the leader has
    /// precomputed for its later proposals lacks that result, so it applies those proposals again.</summary>
    [Rule("COORD-CONFIG-3")]
    private (Applied, Leadership) ApplyOutcome(ServerState s, Leadership l, Delivered i)
    {
        var outcome = Apply(s.Committed, i.Zxid, i.Transaction);
        var (state, later) = (outcome.State, Sequence<Proposal>.Empty);
        foreach (var (transaction, _) in l.Outstanding.RemoveFirst(1))
        {
            var applied = Apply(state, state.LastZxid + 1, transaction);
            (state, later) = (applied.State, later.Add(new(transaction, applied)));
        }
        return (outcome, l with { Outstanding = later, Proposed = state });
    }

    private static bool IsReconfigured(Tree tree) => tree.Find(Paths.Config)?.Version == Reconfigure.ZnodeVersion;
}
