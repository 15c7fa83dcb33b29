using Reference.Checking;
using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Compares one step of a real ZAB server with the same step of the specification.</summary>
internal static class ServerComparison
{
    private static readonly Requirement
        Messages = new("ZAB", "a server sends exactly the specified messages on each link, in order"),
        Writes = new("ZAB-DISK", "a server starts exactly the specified writes, in order"),
        Service = new("ZAB-BCAST", "a server applies transactions and serves clients exactly when specified"),
        Alarms = new("ZAB-BEAT", "a server sets exactly the specified alarms"),
        Data = new("ZAB-DISK", "a server's data in memory is the result of its writes and snapshots"),
        Status = new("ZAB", "a server reports the specified status to its operator");

    /// <summary>Compares the effects of a step. Their order matters only within one link, the disk or the
    /// service.</summary>
    public static Broken? OfEffects(ImmutableArray<Effect> specified, ImmutableArray<Effect> actual)
    {
        if (specified.SequenceEqual(actual)) return null;
        var (expected, found) = (specified.ToLookup(ReceiverOf), actual.Select(WithoutReason).ToLookup(ReceiverOf));
        return specified.Concat(actual).Select(ReceiverOf)
            .Select(receiver => receiver.Requirement.SameItems(expected[receiver], found[receiver]))
            .FirstOrDefault(broken => broken is not null);
    }

    /// <summary>Compares the parts of a server's state that other code reads, such as the admin port.</summary>
    public static Broken? OfStatus(ServerModel model, NodeState state) =>
        Data.Check(model.Memory.Matches(state.Durable), () => $"{state.Durable} instead of {model.Memory.ToDurable()}")
        ?? Data.SameItems(model.Unfinished, state.Outstanding.Writes)
        ?? Status.Same(ServerStatus.Of(model), ServerStatus.Of(state))
        ?? Status.SameItems(model.Links, state.Connected.Select(peer => peer.Value))
        ?? Status.SameItems(FollowerStatus.AllOf(model), FollowerStatus.AllOf(state));

    /// <summary>Returns a key that is equal for two effects if they go to the same link, alarm, disk or
    /// service.</summary>
    private static (Requirement Requirement, int Number) ReceiverOf(Effect effect) => effect switch
    {
        Send e => (Messages, e.To.Value),
        SendSnapshot e => (Messages, e.To.Value),
        Disconnect e => (Messages, e.Peer.Value),
        SetAlarm e => (Alarms, (int)e.Alarm),
        Persist => (Writes, 0),
        _ => (Service, 0),
    };

    private static Effect WithoutReason(Effect effect) => effect switch
    {
        Disconnect e => e with { Why = "" },
        Depose e => e with { Why = "" },
        _ => effect,
    };
}
