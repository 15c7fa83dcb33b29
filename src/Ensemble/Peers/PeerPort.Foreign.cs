using Reference.Ensemble.Origins;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble.Peers;

/// <summary>This part recognizes the servers of other ensembles.</summary>
public sealed partial class PeerPort
{
    /// <summary>The peers to which this server connects once more, even if they normally initiate the
    /// connection.</summary>
    private readonly HashSet<NodeId> _suspects = [];

    /// <summary>Called when an outgoing connection fails, unless the previous attempt had the same result. Incoming
    /// connections don't count, so nobody can stop this server by connecting to it.</summary>
    internal Action<NodeId, OtherEnsemble?> CallFailed { get; init; } = (_, _) => { };

    internal Func<Origin?> OwnOrigin { get; init; } = () => null;

    /// <summary>Returns null unless the greeting shows that its sender has the data of another ensemble.</summary>
    [Rule("ZAB-ID-2"), Rule("ZAB-RECONF-8"), Rule("ZAB-RECONF-10")]
    private OtherEnsemble? OtherEnsembleOf(Hello hello)
    {
        if (hello.HostsMachine != _settings.HostsMachine || hello.From == _self) return null;
        var (view, theirs) = (_view, hello.Lineage);
        var isAlone = theirs is { IsAlone: true };
        OriginCheck? check = (OwnOrigin(), hello.Origin) is ({ } own, { } origin)
            ? new(_self, own, hello.From, origin) { AreAlone = isAlone && view is { Lineage.IsAlone: true } }
            : null;
        var prevails = check?.IsOwnMisplaced ?? (isAlone ? hello.From < _self : OwnOrigin() is not { HasQuorum: true });
        var hasForked = theirs is not null && view?.Lineage.HasForkedFrom(theirs) == true;
        var hasPeerForked = view is not null && theirs?.HasForkedFrom(view.Lineage) == true;

        if (view is { Lineage.HasPast: true } && theirs is { HasPast: true }
            && !view.Members.Founders.SetEquals(hello.Members))
            return Found(prevails, $"{check?.Finding ?? "the servers are of two ensembles"}. The other server's began "
                + $"with the voters {string.Join(", ", hello.Members)}, and this one's with "
                + string.Join(", ", view.Members.Founders));
        if (check is { } ids && ids.Refuses() && !(prevails ? hasForked : hasPeerForked))
            return Found(prevails, ids.Finding);
        return hasForked || hasPeerForked
            ? Found(hasForked, $"server {(hasForked ? _self : hello.From)} has begun an ensemble of its own")
            : null;

        OtherEnsemble Found(bool isOwnMisplaced, string what) => new(hello.Origin?.Committed?.Value, isAlone,
            isOwnMisplaced, $"{what}. {OriginCheck.AdviceFor(isOwnMisplaced ? _self : hello.From)}");
    }

    /// <summary>Connects back to a peer. Otherwise the server with the lowest id, which only accepts connections, would
    /// never learn that it must stop.</summary>
    [Rule("ZAB-RECONF-13")]
    private void CallBack(NodeId peer)
    {
        if (_view is null || !_members.Contains(peer)) return;
        lock (_gate)
        {
            if (_ended.IsCancellationRequested) return;
            _suspects.Add(peer);
            if (_dialed.Add(peer)) Start(() => DialAsync(peer));
        }
    }
}
