using Reference.Replication.Access;
using Reference.Wire.Protocol;
using static Reference.Replication.Access.AclOperation;
using static Reference.Replication.Access.ResourceType;

namespace Reference.Broker.Access;

/// <summary>The checks of rights that are too long for a row of the table of requests.</summary>
internal static partial class Needs
{
    public static ErrorCode ErrorFor(ResourceType type) => type switch
    {
        ResourceType.Topic => ErrorCode.TopicAuthorizationFailed,
        ResourceType.Group => ErrorCode.GroupAuthorizationFailed,
        ResourceType.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
        _ => ErrorCode.ClusterAuthorizationFailed,
    };

    public static bool MaySee(string topic, Rights rights) => rights.Demand(Describe, Topic, topic);

    private static async Task<TResponse> PassAsync<TResponse>(ValueTask<Message?> pending) where TResponse : Message =>
        (TResponse)(await pending.ConfigureAwait(false))!;
}
