namespace Reference.Coordination;

/// <summary>The service's part in a change of the ensemble's members. It decides who may ask, and ZAB decides the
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

    /// <summary>A leader learns the outcome of a change only when that is delivered. What it has computed for its later
    /// proposals lacks the outcome, so it computes them again.</summary>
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
