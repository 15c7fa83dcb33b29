using Reference.Broker.Connections;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Replication.Access;
using Reference.Wire.Protocol;

namespace Reference.Broker.Access;

/// <summary>Stands between the connections and all handlers of a broker that has an authorizer, and lets through only
/// what a request's row allows.</summary>
/// <param name="handler">Gets the allowed requests, or their allowed parts.</param>
/// <param name="rowOf">Looks into the table of requests.</param>
/// <param name="authorizer">Judges each operation.</param>
/// <param name="acls">Returns the ACLs that are in force.</param>
/// <param name="topics">What the gate must know about topics.</param>
/// <param name="audit">Gets the refusals.</param>
internal sealed class AccessGate(IRequestHandler handler, Func<ApiKey, RequestRow?> rowOf, Authorizer authorizer,
    Func<AclTable> acls, TopicFacts topics, AuditLog audit) : IRequestHandler
{
    public IRequestHandler Handler => handler;

    public Authorizer Authorizer => authorizer;

    public AclTable Acls => acls();

    public TopicFacts Topics => topics;

    public AuditLog Audit => audit;

    public RecentGrants Grants { get; } = new();

    /// <inheritdoc/>
    [Rule("SEC-ACL-5")]
    public ValueTask<Message?> Handle(Api api, Message request, Caller caller)
    {
        var rights = new Rights(this, api, caller);
        if (rowOf(api.Key) is { NamesRights: true } row) return row.Guard(request, rights);
        rights.Report($"{api.Key} is open to nobody while ACLs are on");
        return ValueTask.FromException<Message?>(new MalformedRequestException($"{api.Key} isn't allowed"));
    }
}

/// <param name="CreatesMissing">Whether the broker creates the missing topics that clients ask for.</param>
/// <param name="FindAsync">Returns the name of the topic with an id, or the error for a request to delete it.</param>
/// <param name="IsCreator">Returns whether a client id proves that a broker passes on such a creation.</param>
internal sealed record TopicFacts(
    bool CreatesMissing, Func<Guid, Task<(string? Name, ErrorCode Error)>> FindAsync, Func<string?, bool> IsCreator);
