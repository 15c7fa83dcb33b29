using Reference.Coordination;
using static Reference.Coordination.ErrorCode;

namespace Reference.Specifications.Services;

/// <summary>The coverage goals of the simulation <see cref="SpecifiedService"/>. Each goal is something that must
/// happen in at least one run, such as the expiry of a session.</summary>
internal static class ServiceGoals
{
    public const string LastMoment = "a client renews its session in the last millisecond",
        LostData = "a client has seen data that a restore has lost",
        Extended = "a slow link extends a session";

    private const string
        Expired = "a session expires",
        Moves = "the leader lets a session continue at a follower",
        Refused = "a server refuses a client's session",
        MovedWrite = "a write comes from a server that its session has left",
        Container = "an emptied container is deleted",
        LongMulti = "a multi request with several operations succeeds",
        FailedMulti = "a multi request fails after its first operation",
        Missed = "a client restores a watch and gets an event that it has missed",
        Waited = "a read waits for a write",
        Hidden = "a client reads an ACL whose password hashes are hidden";

    private static readonly ErrorCode[] Errors =
    [
        MarshallingError, Unimplemented, BadArguments, NoNode, NoAuth, BadVersion, NoChildrenForEphemerals, NodeExists,
        NotEmpty, SessionExpired, InvalidAcl, AuthFailed, NoWatcher, NotReadOnly, ReconfigDisabled,
    ];

    public static IReadOnlyList<string> All { get; } =
    [
        Expired, Moves, Refused, MovedWrite, Container, LongMulti, FailedMulti, Missed, Waited, Hidden, LastMoment,
        LostData, Extended, .. Errors.Select(Name), .. Enum.GetValues<WatchEventType>().Select(Name),
    ];

    /// <summary>The random tests must cover certain situations, such as a session that expires. Given a server's input
    /// and its reaction, returns the name of the situation that has occurred. Returns null if it isn't one of these
    /// situations.</summary>
    public static string? ReachedBy(Input input, Effect effect) => (input, effect) switch
    {
        (AlarmFired, Propose { Transaction.Operation: CloseSession }) => Expired,
        (AlarmFired, Propose) => Container,
        (_, SendServer { Message: Revalidated { TimeoutMs: > 0 } }) => Moves,
        (_, AnswerConnect { TimeoutMs: 0 }) => Refused,
        (_, Propose { Transaction.Operation: Fail { Error: SessionMoved } }) => MovedWrite,
        (_, Propose { Transaction.Operation: Fail { At: > 0 } }) => FailedMulti,
        (_, Propose { Transaction.Operation: Multi { Operations.Length: > 1 } }) => LongMulti,
        (Requested, Notify) => Missed,
        (_, Notify e) => Name(e.Type),
        (Delivered, Reply { Result: DataResult }) => Waited,
        (_, Reply { Result: AclResult r }) when r.Acl.Entries.Any(entry => entry.Id is [.., ':', 'x']) => Hidden,
        (_, Reply { Result: ErrorResult r }) => Name(r.Error),
        _ => null,
    };

    private static string Name(ErrorCode error) => $"a client gets the error {error}";

    private static string Name(WatchEventType type) => $"a watch reports {type}";
}
