using Reference.Checking;
using Reference.Replication.Access;

namespace Reference.Worlds.Access;

/// <summary>Evaluates <see cref="AccessProperties"/>, and explains a violation.</summary>
internal sealed partial record AclWorld
{
    private AclWorld CheckBroker()
    {
        var (acls, floor, world) = (_broker.Cache.InForce, _broker.Floor, this);
        if (_broker.IsOpen)
        {
            int[] moments = [.. _history.Index().Where(at => at.Item.Acls.Acls.SequenceEqual(acls.Acls))
                .Select(at => at.Index)];
            world = world.Check(AccessProperties.BrokersEnforceRealAcls, moments, () =>
                new("The broker enforces ACLs that never existed.", Enforced(),
                    new("The ensemble has never had exactly these.", $"It has {Text(Latest.Acls)}.", EnsembleNode)));
            if (moments.Length > 0)
                world = world.Check(AccessProperties.RevokedRightsStayRevoked, (moments, floor), () =>
                    new("The broker goes back to old ACLs.", new("The broker had reached later ACLs.",
                        $"They were: {Text(_history[floor].Acls)}.", EnsembleNode), Enforced()));
            world = world with { _broker = _broker with { Floor = moments.FirstOrDefault(at => at >= floor, floor) } };
        }
        List<Move> work = [];
        AddWork(work);
        return work.Count > 0 ? world : world.Check(AccessProperties.BrokersCatchUp,
            (_broker.IsOpen ? acls : null, Latest.Acls), () => new("The broker never learns of a change.",
                new($"The ensemble has {Text(Latest.Acls)}.", "Nothing is left to happen.", EnsembleNode), Enforced()));

        Evidence Enforced() =>
            new(_broker.IsOpen ? $"The broker enforces {Text(acls)}." : "The broker doesn't serve.", "", BrokerNode);
    }

    private AclWorld CheckWrite(int at, AclTable before) =>
        Check(AccessProperties.NoUpdateIsLost, (EditOf(at), before, Latest.Acls), () =>
            new("An edit changes ACLs that it doesn't name.",
                new($"The ensemble had {Text(before)}.", $"Writer {at + 1} wanted to {Text(EditOf(at))}.",
                    NodeOfWriter(at)),
                new($"Yet now it has {Text(Latest.Acls)}.", "", EnsembleNode)));

    private AclWorld CheckEdit(int at, bool isConfirmed) =>
        Check(AccessProperties.EditsTakeEffectOnce, (_writers[at].Changes, isConfirmed, _writers[at].HasHeld), () =>
            new("An edit doesn't take effect exactly once.",
                new($"Writer {at + 1} was asked once to {Text(EditOf(at))}.", "", NodeOfWriter(at)),
                new($"Yet it has changed the ACLs {Words.Count(_writers[at].Changes, "time")}.",
                    $"The ensemble has {Text(Latest.Acls)}.", EnsembleNode)));

    private AclWorld CheckRequest(int request, bool isAdmitted)
    {
        var needed = request == AsFollower ? AclSetup.ToFollow : AclSetup.ToTransact;
        var wasGranted = _history.Any(moment => moment.Acls.Acls.Contains(needed));
        return Check(AccessProperties.NobodyPosesAsAnother, (isAdmitted, wasGranted), () =>
            new("A client acts with a right that it never had.",
                new($"The ensemble has never had the ACL “{Text(needed)}”.", "", EnsembleNode),
                new($"Yet the broker serves Alice when she {Requests[request]}.", "", BrokerNode)));
    }

    private AclWorld Check<T>(Invariant<T> invariant, T facts, Func<Verdict> verdict) =>
        Breach is not null || !(_setup.CheckedIds.IsEmpty || _setup.CheckedIds.Contains(invariant.Rule))
        || invariant.Holds(facts)
            ? this
            : this with { Breach = new(invariant.Rule, invariant.Claim, verdict()) };
}
